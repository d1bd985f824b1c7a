/**
 * Serves the connections of Kafka clients.
 *
 * On shutdown, received requests are completed and the connections close. By then other brokers lead the partitions, so
 * clients find the new leaders immediately.
 */
import type { Socket } from 'node:net'
import type { InvariantError } from '@stratalog/proto'
import { createErrorConverter } from '../../runtime/client-error.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Live } from '../../runtime/live.ts'
import type { Logger } from '../../runtime/logger.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { AuthenticationApi } from '../../service/security/authentication-api.ts'
import { endsWithin, type ProtocolServer } from '../broker-server.ts'
import { HandlerMemory } from '../handler-memory.ts'
import type { ClientPort, ConnectionServer } from '../port/client-port.ts'
import { RequestMemory } from '../request-memory.ts'
import type { KafkaHandler } from './handler.ts'
import { ApiTable } from './handler.ts'
import { KafkaConnection, type KafkaConnectionOptions, type KafkaLimits } from './kafka-connection.ts'

export interface KafkaProtocolOptions {
  /** The source of connections. */
  readonly port: ClientPort
  readonly handlers: readonly KafkaHandler[]
  readonly authentication: AuthenticationApi
  readonly limits: KafkaLimits & { readonly arrivingBytesMax: Live<number> }
  /** Shared by all protocols. Default: a private one. */
  readonly handlerMemory?: HandlerMemory
  readonly clock: Clock
  readonly logger: Logger
  readonly onInvariantBroken: (error: InvariantError) => void
}

export class KafkaProtocol implements ProtocolServer, ConnectionServer {
  readonly #requestMemory: RequestMemory
  readonly #options: KafkaConnectionOptions
  readonly #connections = new Set<KafkaConnection>()
  #rejectedRequestCount = 0
  #isDraining = false

  constructor(options: KafkaProtocolOptions) {
    const { port, handlers, authentication, limits, clock, logger, onInvariantBroken } = options
    this.#requestMemory = new RequestMemory(limits.arrivingBytesMax, clock)
    const toClientError = createErrorConverter(logger, onInvariantBroken)
    const onRefused: KafkaConnectionOptions['onRefused'] = (details) => {
      this.#rejectedRequestCount++
      // Log only when the count is a power of two, because clients retry without limit.
      if (!Number.isInteger(Math.log2(this.#rejectedRequestCount))) return
      logger.warn({ ...details, refusedCount: this.#rejectedRequestCount }, 'rejected a request from a Kafka client')
    }
    this.#options = {
      apis: new ApiTable(handlers),
      authentication,
      clock,
      limits,
      logger,
      toClientError,
      onRefused,
      requestMemory: this.#requestMemory,
      handlerMemory: options.handlerMemory ?? new HandlerMemory(),
    }
    port.serve('kafka', this)
  }

  accept(socket: Socket, connection: ClientConnection): void {
    if (this.#isDraining) {
      socket.destroy()
      return
    }
    const accepted = new KafkaConnection(socket, connection, this.#options)
    this.#connections.add(accepted)
    socket.once('close', () => this.#connections.delete(accepted))
  }

  async drain(graceMs: number): Promise<boolean> {
    this.#isDraining = true
    const drained = Promise.all([...this.#connections].map((connection) => connection.drain()))
    return await endsWithin(drained, graceMs)
  }

  endConnections(): void {
    void this.drain(0)
  }

  close(): void {
    this.#requestMemory.close()
  }
}
