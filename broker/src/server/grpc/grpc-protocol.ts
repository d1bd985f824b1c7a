/**
 * The broker's gRPC services, their limits and their open streams.
 *
 * Shutdown order: health reports NOT_SERVING, produce streams acknowledge pending batches, then all streams end with
 * SHUTTING_DOWN.
 */

import { FetchService, ProduceService, StratalogError } from '@stratalog/proto'
import type { BrokerConfig } from '../../config/load-config.ts'
import { Listeners } from '../../runtime/listeners.ts'
import type { Logger } from '../../runtime/logger.ts'
import type { ClientServices } from '../../service/client-services.ts'
import { endsWithin, type ProtocolServer } from '../broker-server.ts'
import type { DataConnections } from '../data-connection/data-connections.ts'
import { FetchCall } from '../data-connection/fetch-call.ts'
import { ProduceCall } from '../data-connection/produce-call.ts'
import { bindAdmin } from './admin.ts'
import { bindBackup } from './backup.ts'
import { bindFetchCalls } from './fetch-calls.ts'
import { FetchStreamHandler } from './fetch-stream-handler.ts'
import { bindGroups } from './groups.ts'
import type { GrpcServer } from './grpc-server.ts'
import { Health } from './health.ts'
import { bindKeys, type KeyStreamHandler } from './keys.ts'
import type { TopicWatches } from './metadata.ts'
import { bindMetadata } from './metadata.ts'
import { bindProduceCalls } from './produce-calls.ts'
import { ProduceStreamHandler } from './produce-stream-handler.ts'
import { bindQueueAdmin } from './queue-admin.ts'
import { bindQueues } from './queues.ts'
import { bindRecovery } from './recovery.ts'
import { addReflection } from './reflection.ts'
import { bindSchemas } from './schemas.ts'
import { bindSecurity } from './security.ts'
import { bindTables } from './tables.ts'
import { bindTransactions } from './transactions.ts'

export interface GrpcProtocolOptions {
  readonly config: BrokerConfig
  readonly server: GrpcServer
  readonly services: ClientServices
  readonly dataConnections: Pick<DataConnections, 'issueTicket' | 'pool' | 'clock'>
  readonly logger: Logger
  /** Monotonic clock. */
  readonly nowMs: () => number
}

/** Service names that the health check accepts. */
const SERVICE_NAMES: readonly string[] = [
  'stratalog.v1.Produce',
  'stratalog.v1.Fetch',
  'stratalog.v1.Metadata',
  'stratalog.v1.Admin',
  'stratalog.v1.Groups',
  'stratalog.v1.Queues',
  'stratalog.v1.QueueAdmin',
  'stratalog.v1.Transactions',
  'stratalog.v1.Backup',
  'stratalog.v1.Schemas',
  'stratalog.v1.Tables',
  'stratalog.v1.Keys',
]

/** Maximum number of batches in one message of a produce stream. */
const BATCHES_PER_MESSAGE_MAX = 100_000
/** Number of fetch stream checks per heartbeat interval. */
const TICKS_PER_HEARTBEAT = 3

export class GrpcProtocol implements ProtocolServer {
  readonly #options: GrpcProtocolOptions
  readonly #health = new Health(SERVICE_NAMES)
  /** Streams that finish their requests before they end. */
  readonly #drainedStreams = new StreamSet<ProduceStreamHandler | KeyStreamHandler>()
  readonly #fetchStreams = new StreamSet<FetchStreamHandler>()
  readonly #watches: TopicWatches
  readonly #ticker: NodeJS.Timeout
  #isDraining = false

  constructor(options: GrpcProtocolOptions) {
    this.#options = options
    const { server, config, services, logger } = options
    const { settings } = config
    const assertServing = (): void => {
      if (this.#isDraining) throw new StratalogError('SHUTTING_DOWN')
    }
    this.#health.bind(server)
    this.#bindStreams(assertServing)
    bindProduceCalls(server, services, settings['limits.message.bytes.max'], assertServing)
    bindFetchCalls(server, services.fetch, assertServing)
    bindGroups(server, services)
    bindQueues(server, services.queues, assertServing)
    bindQueueAdmin(server, services)
    bindTransactions(server, services.transactions.api)
    bindAdmin(server, services)
    bindBackup(server, services.backup, settings['limits.message.bytes.max'])
    bindRecovery(server, services.recovery.api)
    bindSchemas(server, services)
    bindTables(server, services, settings['broker.id'])
    bindSecurity(server, services.security)
    this.#watches = bindMetadata(server, services)
    this.#ticker = setInterval(
      () => {
        for (const stream of this.#fetchStreams.all()) stream.tick()
      },
      Math.ceil(settings['fetch.heartbeat.ms'] / TICKS_PER_HEARTBEAT),
    )
    this.#ticker.unref()
    if (settings['reflection.enabled']) {
      addReflection(server, (error) => logger.warn({ error }, 'reflection is not available'))
    }
  }

  /** Starts to report SERVING to health checks, except while draining, with stale metadata or a disk fault. */
  startServing(): void {
    const { login, cluster } = this.#options.services
    const isReady = (): boolean => login.staleGate.stalenessError === null && cluster.diskFaultText === null
    const update = (): void => this.#health.setServing(!this.#isDraining && isReady())
    login.staleGate.onChange(update)
    cluster.onChange(update)
    update()
  }

  async drain(graceMs: number): Promise<boolean> {
    this.#isDraining = true
    this.#health.setServing(false)
    for (const stream of this.#drainedStreams.all()) stream.drain()
    const shutdownError = new StratalogError('SHUTTING_DOWN')
    for (const stream of this.#fetchStreams.all()) stream.fail(shutdownError)
    this.#watches.fail(shutdownError)
    this.#options.services.queues.disconnectWorkers()
    this.#health.endWatches()
    const idle = Promise.all([this.#drainedStreams.whenIdle(), this.#fetchStreams.whenIdle()])
    return await endsWithin(idle, graceMs)
  }

  close(): void {
    clearInterval(this.#ticker)
    this.#options.server.memory.close()
  }

  #bindStreams(assertServing: () => void): void {
    const { server, config, services, dataConnections, nowMs } = this.#options
    const { produce, fetch } = services
    const { settings } = config
    const bytesMax = settings['limits.message.bytes.max']
    bindKeys(server, services.keys, bytesMax, assertServing, (call, handler) => this.#drainedStreams.add(call, handler))
    server.bidirectional(
      ProduceService.produceStream,
      (call) => {
        assertServing()
        const streamCall = new ProduceCall(call, dataConnections, bytesMax, server.memory.requests)
        this.#drainedStreams.add(call, new ProduceStreamHandler(streamCall, produce))
      },
      { bytesMax, entriesMax: BATCHES_PER_MESSAGE_MAX },
    )
    const options = {
      creditBytesMax: settings['limits.fetch.credit.bytes.max'],
      handlesMax: settings['limits.fetch.handles.max'],
      heartbeatMs: settings['fetch.heartbeat.ms'],
      stallMs: settings['limits.write.stall.ms'],
      nowMs,
    }
    server.bidirectional(FetchService.fetchStream, (call) => {
      assertServing()
      const streamCall = new FetchCall(call, dataConnections, bytesMax)
      this.#fetchStreams.add(call, new FetchStreamHandler(streamCall, fetch, options))
    })
  }
}

/** The open streams of one kind. */
class StreamSet<Handler> {
  readonly #handlers = new Set<Handler>()
  readonly #becameIdle = new Listeners()

  add(call: { onClose(listener: () => void): void }, handler: Handler): void {
    this.#handlers.add(handler)
    call.onClose(() => {
      this.#handlers.delete(handler)
      if (this.#handlers.size === 0) this.#becameIdle.notify()
    })
  }

  /** Returns a copy, because streams can end during iteration. */
  all(): Handler[] {
    return [...this.#handlers]
  }

  /** Resolves when no stream is open. */
  whenIdle(): Promise<void> {
    return this.#handlers.size === 0 ? Promise.resolve() : this.#becameIdle.next()
  }
}
