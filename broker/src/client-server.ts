/** Creates the broker's client-facing side: the port that accepts connections, and the server for each protocol. */

import type { InvariantError } from '@stratalog/proto'
import type { BrokerCore } from './broker-core.ts'
import { type HostPort, parseHostPort, parseListeners } from './config/host-port.ts'
import { parseOrigins } from './config/http-settings.ts'
import { clientListeners } from './config/listener-security.ts'
import type { BrokerConfig } from './config/load-config.ts'
import { memoryShare } from './config/memory-limit.ts'
import { requiresAuthentication } from './config/open-ports.ts'
import type { CertificateFiles } from './runtime/certificate-files.ts'
import type { Clock } from './runtime/clock.ts'
import type { Logger } from './runtime/logger.ts'
import { BrokerServer } from './server/broker-server.ts'
import { DataConnections } from './server/data-connection/data-connections.ts'
import { GrpcProtocol } from './server/grpc/grpc-protocol.ts'
import { GrpcServer } from './server/grpc/grpc-server.ts'
import { HandlerMemory } from './server/handler-memory.ts'
import type { BrowserRules } from './server/http/browser-guard.ts'
import { HttpProtocol } from './server/http/http-protocol.ts'
import { kafkaHandlers } from './server/kafka/kafka-handlers.ts'
import { KafkaProtocol, type KafkaProtocolOptions } from './server/kafka/kafka-protocol.ts'
import { meteredHandlers } from './server/kafka/metered-handlers.ts'
import { ClientPort } from './server/port/client-port.ts'
import { PreAuthConnections } from './server/port/pre-auth-connections.ts'
import type { ClientTls } from './server/port/tls-handshakes.ts'
import type { ClientSettings } from './service/client-services.ts'
import type { HostProbes } from './service/metrics/host-probes.ts'
import { MetricsApi } from './service/metrics/metrics-api.ts'
import { defaultListener } from './service/request-context.ts'
import { openFilesLimit } from './storage/open-files-limit.ts'

/** A broker's client addresses. */
export interface ClientAddresses {
  /** The address bound for the setting `listen`. */
  readonly address: HostPort
  /** Advertised addresses of the additional listeners, by name. */
  readonly listeners: ReadonlyMap<string, HostPort>
}

/**
 * Binds all configured client addresses. Errors: StartupError PORT_IN_USE, LISTEN_FAILED.
 *
 * @param addressOf returns another broker's address on the named listener, or null to use that broker's registered
 * address.
 */
export async function listenForClients(
  port: ClientPort,
  { settings }: BrokerConfig,
  addressOf: (brokerId: number, listener: string) => HostPort | null,
): Promise<ClientAddresses> {
  const [main, ...additional] = clientListeners(settings)
  const address = await port.listen(main!.listen, { ...defaultListener(main!.advertised), security: main!.security })
  const listeners = new Map<string, HostPort>()
  for (const { name, listen, advertised, security } of additional) {
    const listener = { name, advertised: advertised!, security, addressOf: (id: number) => addressOf(id, name) }
    const bound = await port.listen(listen, listener)
    listener.advertised = { ...listener.advertised, port: listener.advertised.port || bound.port }
    listeners.set(name, listener.advertised)
  }
  return { address, listeners }
}

/** Logs use up to half of the file descriptors, and an eighth remains for the store, peers and loading code. */
const CONNECTION_DESCRIPTOR_SHARE = 3 / 8

/** Creates the client port. Accepted connections wait until the server from {@link createBrokerServer} starts. */
export function createClientPort(
  { settings }: BrokerConfig,
  { produceBudget, fetchMemory }: Pick<ClientSettings, 'produceBudget' | 'fetchMemory'>,
  logger: Logger,
  tls: ClientTls | null,
): ClientPort {
  const descriptorsMax = Math.floor(openFilesLimit() * CONNECTION_DESCRIPTOR_SHARE)
  const limits = {
    get connectionsMax() {
      return Math.min(descriptorsMax, settings['limits.connections.max'])
    },
    get addressConnectionsMax() {
      return settings['limits.address.connections.max']
    },
    produceInFlightBytes: () => settings['limits.produce.connection.in.flight.bytes'],
    fetchOutstandingBytes: () => settings['limits.fetch.connection.outstanding.bytes'],
    produceBudget,
    fetchMemory,
  }
  return new ClientPort(limits, logger, tls)
}

export interface ClientServerOptions {
  /** The memory budgets for produce and fetch requests. */
  readonly clients: Pick<ClientSettings, 'produceBudget' | 'fetchMemory' | 'authenticationFailures'>
  /** Certificate files of all TLS endpoints. */
  readonly certificates: readonly CertificateFiles[]
  readonly config: BrokerConfig
  readonly port: ClientPort
  /** The address advertised to in-process clients. */
  readonly address: HostPort
  readonly core: BrokerCore
  readonly clusterId: string
  /** Directory of the built console; null for none. */
  readonly consoleDirectory: string | null
  readonly hostProbes?: HostProbes | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly onInvariantBroken: (error: InvariantError) => void
}

export interface ClientServer {
  readonly server: BrokerServer
  readonly metrics: MetricsApi
}

/** Creates the server for all client protocols. It handles connections once its `startServing()` is called. */
export function createBrokerServer(options: ClientServerOptions): ClientServer {
  const { config, port, core, clusterId, clock, logger, onInvariantBroken } = options
  const { settings } = config
  const services = core.clients
  const limits = {
    streamsPerConnectionMax: settings['limits.connection.streams.max'],
    messageBytesMax: settings['limits.message.bytes.max'],
    arrivingBytesMax: () => settings['limits.produce.in.flight.bytes'],
  }
  const metrics = brokerMetrics(options)
  const { calls } = metrics
  port.limitRate((address) => services.quotas.connectionWaitMs(address))
  if (requiresAuthentication(settings))
    port.requireAuthentication(new PreAuthConnections(clock, () => Math.ceil(settings['limits.connections.max'] / 4)))
  const handlerMemory = new HandlerMemory(memoryShare('largeRequests', config.memoryLimitBytes))
  const commonOptions = { port, handlerMemory, clock, logger, onInvariantBroken }
  const server = new GrpcServer({ ...commonOptions, logins: services.login, limits, calls })
  const dataConnections = new DataConnections(port, clock, settings['limits.fetch.outstanding.bytes'])
  const grpc = new GrpcProtocol({ services, dataConnections, config, server, logger, nowMs: () => clock.monotonicMs() })
  const identity = { clusterId, brokerId: settings['broker.id'] }
  const handlers = meteredHandlers(kafkaHandlers({ services, identity }), calls, clock)
  const kafka = new KafkaProtocol({
    ...commonOptions,
    authentication: services.login,
    handlers,
    limits: kafkaLimits(config),
  })
  const browsers = browserRules(options)
  const http = new HttpProtocol(port, { ...options, settings, services, metrics, browsers, handlerMemory })
  /** Completes the requests that are waiting, such as long polls, when the broker stops. */
  const endWaits = (): void => {
    services.fetch.endWaits()
    core.groups.endWaits()
  }
  const local = { address: options.address, grpc: server }
  return { server: new BrokerServer(port, [grpc, kafka, http, dataConnections], endWaits, local), metrics }
}

function brokerMetrics(options: ClientServerOptions): MetricsApi {
  const { config, port, core, certificates, clock } = options
  const { produceBudget, fetchMemory, authenticationFailures } = options.clients
  const { settings } = config
  const { environment, registry, status, clients } = core
  return new MetricsApi({
    brokerId: settings['broker.id'],
    settings: {
      get allowsAnonymousAccess() {
        return settings['metrics.open']
      },
      topicsMax: settings['metrics.topics.max'],
      groupsMax: settings['metrics.groups.max'],
      rack: settings['broker.rack'],
      diskReserveBytes: settings['disk.reserve.bytes'] === -1 ? null : settings['disk.reserve.bytes'],
    },
    hostProbes: options.hostProbes,
    environment,
    registry,
    clock,
    expiryDelayMs: () => core.clock.expiryDelayMs,
    cluster: status,
    access: clients.access,
    quotas: clients.quotas,
    schemas: clients.schemas,
    keys: clients.keys,
    keyIndexes: core.keyIndexes,
    tables: clients.tables,
    produce: clients.produce,
    fetchSessions: clients.fetchSessions.counts,
    groups: clients.groups,
    queues: clients.queueAdmin.backlogs,
    image: () => core.image,
    freshness: core.freshness,
    budgets: { produce: produceBudget, fetch: fetchMemory },
    authenticationFailures,
    transactions: clients.transactions,
    tiering: core.tiering,
    connections: () => port.statistics,
    certificates: () => certificates.map(({ expiry }) => expiry),
  })
}

/** Size limit for Kafka requests other than Produce. Such requests consist mostly of names; 100,000 of them fit. */
const OTHER_REQUEST_BYTES_MAX = 8 * 1024 * 1024
/** With its records, a response must stay below the 2 GiB that its size prefix can express. */
const RESPONSE_BYTES_MAX = 1024 * 1024 * 1024

function kafkaLimits({ settings, memoryLimitBytes }: BrokerConfig): KafkaProtocolOptions['limits'] {
  const produceBytesMax = settings['socket.request.max.bytes']
  return {
    produceBytesMax,
    otherBytesMax: Math.min(produceBytesMax, OTHER_REQUEST_BYTES_MAX),
    responseBytesMax: Math.min(RESPONSE_BYTES_MAX, memoryShare('response', memoryLimitBytes)),
    arrivingBytesMax: () => settings['limits.produce.in.flight.bytes'],
    idleMs: settings['connections.max.idle.ms'],
    stallMs: settings['limits.write.stall.ms'],
    produceGatherMs: settings['produce.gather.ms'],
  }
}

function browserRules({ config: { settings }, certificates }: ClientServerOptions): BrowserRules {
  const origins = parseOrigins(settings['http.origins'])
  const advertised = [
    parseHostPort(settings.advertised),
    ...parseListeners(settings.listeners).map((each) => each.advertised),
  ]
  const hosts = [...advertised.map(({ host }) => host), ...origins.map((origin) => new URL(origin).hostname)]
  return {
    hosts: new Set(hosts.map((host) => host.toLowerCase())),
    origins: new Set(origins),
    hasCertificateFor: (name) =>
      certificates.some(({ current }) => current.leaf.checkHost(name, { subject: 'never' }) !== undefined),
  }
}
