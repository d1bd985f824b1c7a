/** An in-memory broker with a real port, on a manual clock. Both Kafka and gRPC clients can connect. */
import type { TestContext } from 'node:test'
import { type ChannelCredentials, credentials } from '@grpc/grpc-js'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { loadConfig } from '../config/load-config.ts'
import { createLogger } from '../runtime/logger.ts'
import { DataConnections } from '../server/data-connection/data-connections.ts'
import { GrpcProtocol } from '../server/grpc/grpc-protocol.ts'
import { GrpcServer } from '../server/grpc/grpc-server.ts'
import { kafkaHandlers } from '../server/kafka/kafka-handlers.ts'
import { KafkaProtocol } from '../server/kafka/kafka-protocol.ts'
import { ClientPort } from '../server/port/client-port.ts'
import { PreAuthConnections } from '../server/port/pre-auth-connections.ts'
import type { ClientTls } from '../server/port/tls-handshakes.ts'
import type { ClientSettings } from '../service/client-services.ts'
import { BrokerCore } from './broker-core.ts'
import { KafkaWireClient } from './clients/kafka-wire-client.ts'
import { WireClient } from './clients/wire-client.ts'
import { FakeFileSystem } from './disk/fake-file-system.ts'
import { MemoryStore } from './disk/memory-store.ts'

export interface ServedCoreOptions {
  readonly clients?: Partial<ClientSettings>
  /**
   * Requires authentication, and limits the unauthenticated connections to this number. Null = authentication is not
   * required.
   */
  readonly unauthenticatedMax?: number | null
  readonly tls?: ClientTls | null
}

export interface ServedCore {
  readonly clock: ManualClock
  readonly core: BrokerCore
  readonly port: ClientPort
  readonly address: { readonly host: string; readonly port: number }
  connectKafka(clientId: string): Promise<KafkaWireClient>
  connectGrpc(clientId: string, security?: ChannelCredentials): WireClient
}

const MIB = 1024 * 1024

/** Starts the broker. It and its clients are closed when the test ends. */
export async function startServedCore(
  t: TestContext,
  { clients = {}, unauthenticatedMax = null, tls = null }: ServedCoreOptions = {},
): Promise<ServedCore> {
  const clock = new ManualClock()
  const fakes = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock }
  const core = await BrokerCore.start({ ...fakes, clients })
  const logger = createLogger({ level: 'silent', brokerId: 1 })
  const budgets = { produceInFlightBytes: 16 * MIB, fetchOutstandingBytes: 16 * MIB }
  const port = new ClientPort({ connectionsMax: 100, ...budgets }, logger, tls)
  if (unauthenticatedMax !== null) port.requireAuthentication(new PreAuthConnections(clock, unauthenticatedMax))
  const services = core.clients
  const onInvariantBroken = (error: Error): never => {
    throw error
  }
  const shared = { port, clock, logger, onInvariantBroken }
  const server = new GrpcServer({
    ...shared,
    logins: services.login,
    limits: { streamsPerConnectionMax: 100, messageBytesMax: 64 * MIB },
  })
  const config = loadConfig({ flags: { 'data.dir': '/data', 'reflection.enabled': false } })
  const dataConnections = new DataConnections(port, clock)
  const grpc = new GrpcProtocol({ services, dataConnections, config, server, logger, nowMs: () => clock.nowMs() })
  const kafka = new KafkaProtocol({
    ...shared,
    authentication: services.login,
    handlers: kafkaHandlers({ services, identity: { clusterId: 'test', brokerId: 1 } }),
    limits: {
      produceBytesMax: 100 * MIB,
      otherBytesMax: MIB,
      responseBytesMax: 2 ** 30,
      arrivingBytesMax: 16 * MIB,
      idleMs: 600_000,
      stallMs: 60_000,
      produceGatherMs: 5,
    },
  })
  const address = await port.listen({ host: '127.0.0.1', port: 0 })
  // Start serving client connections.
  grpc.startServing()
  port.admit()
  t.after(async () => {
    await port.stop(0)
    grpc.close()
    kafka.close()
    await core.stop()
  })
  const bootstrap = `${address.host}:${address.port}`
  return {
    clock,
    core,
    port,
    address,
    async connectKafka(clientId) {
      const client = await KafkaWireClient.connect(bootstrap, null, clientId)
      t.after(() => client[Symbol.dispose]())
      return client
    },
    connectGrpc(clientId, security = credentials.createInsecure()) {
      const client = new WireClient(bootstrap, { 'grpc.primary_user_agent': clientId }, security)
      t.after(() => client[Symbol.dispose]())
      return client
    },
  }
}
