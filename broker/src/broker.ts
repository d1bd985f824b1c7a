/**
 * A complete broker: data directory, peer network, core and client API, started in order and stopped in reverse.
 *
 * ```
 *  data directory -> listening -> core (peers, metadata, registered, partitions recovered) -> serving -> ready
 * ```
 * A broker is ready when it has joined its cluster, each partition is recovered or known to be corrupt, and it serves
 * connections. A decommissioned broker stops itself. The CLI, not this class, handles signals and exit codes.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { type InvariantError, invariant, isStratalogError, type StratalogError, VERSION } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { BrokerCore } from './broker-core.ts'
import {
  type ClientAddresses,
  type ClientServer,
  createBrokerServer,
  createClientPort,
  listenForClients,
} from './client-server.ts'
import type { ProcessInfo } from './cluster/broker-report.ts'
import { DynamicSettings } from './config/dynamic-settings.ts'
import { FEATURE_LEVEL_MAX } from './config/feature-levels.ts'
import { type HostPort, parseAdvertised, parseHostPort } from './config/host-port.ts'
import type { BrokerConfig } from './config/load-config.ts'
import { MEMORY_LIMIT_BYTES_MIN, MEMORY_LIMIT_SOURCE } from './config/memory-limit.ts'
import { unsecuredPortNotice } from './config/open-ports.ts'
import { assertOneProcess } from './config/process-settings.ts'
import { REVOKED_CERTIFICATES, RevokedCertificates } from './config/revoked-certificates.ts'
import { peerTlsNotices } from './config/security-settings.ts'
import type { Settings } from './config/settings.ts'
import type { SecurityRecord } from './metadata/security-image.ts'
import { ListenerAddresses } from './peer/listener-addresses.ts'
import type { PeerIdentity } from './peer/peer-network.ts'
import type { CertificateFiles } from './runtime/certificate-files.ts'
import { SYSTEM_CLOCK } from './runtime/clock.ts'
import { failStop } from './runtime/fail-stop.ts'
import { auditLoggerOf, createLogger, type Logger } from './runtime/logger.ts'
import { Teardown } from './runtime/teardown.ts'
import type { LocalChannel } from './server/grpc/local-channel.ts'
import type { ClientPort } from './server/port/client-port.ts'
import { unmigratedClientNotices } from './server/port/unmigrated-clients.ts'
import type { ClientSettings } from './service/client-services.ts'
import type { HostProbes } from './service/metrics/host-probes.ts'
import { prepareAuthentication } from './startup/authentication-rules.ts'
import type { BrokerCoreOptions } from './startup/broker-core-options.ts'
import type { BrokerDependencies, Embedding, StartupDependencies } from './startup/broker-dependencies.ts'
import { watchCapacities } from './startup/capacity-notices.ts'
import { openClientTls } from './startup/client-tls.ts'
import { clientSettings, coreSettings, profileOf } from './startup/core-settings.ts'
import { checkDefaultTableLocation } from './startup/default-table-location.ts'
import { createInitialTopics, type InitialTopic } from './startup/initial-topics.ts'
import {
  openDataDirectory,
  openFileSystem,
  openStoreOf,
  warnIfThreadPoolIsSmall,
  watchDiskWait,
} from './startup/local-storage.ts'
import { openCompactionEngine } from './startup/log-maintenance.ts'
import type { OpenedStore } from './startup/open-store.ts'
import { certificateProblems, initialContacts, metadataAgeLimit, startNetwork } from './startup/peer-network.ts'
import { toStartupError } from './startup/registration-error.ts'
import { watchSetAside } from './startup/set-aside-notice.ts'
import { loadTiering } from './startup/tiered-storage.ts'
import { EXPOSED_WARNING } from './storage/data-directory.ts'
import type { BrokerStorage } from './storage/memory-directory.ts'

export type { BrokerDependencies, Embedding }

type StartedComponents = ClientAddresses & ClientServer & { readonly clusterId: string; readonly core: BrokerCore }

/** Options of {@link Broker.stop}. */
export interface StopOptions {
  /** Time allowed for in-flight requests. Default: `shutdown.grace.ms`. */
  readonly graceMs?: number
}

/** Placeholder address for a broker that does not listen. */
const UNREACHABLE_ADDRESS: HostPort = { host: 'in-process', port: 1 }

/** How long a stopping broker waits for other brokers to take over the partitions that it leads. */
const LEADERSHIP_TRANSFER_TIMEOUT_MS = 3000

/** Shutdown grace period once the cluster has removed this broker. It is short, as requests cannot reach peers. */
const REMOVAL_GRACE_MS = 1000

/** A started broker. */
export class Broker {
  /** The configuration, with the effective settings. */
  readonly config: BrokerConfig
  /** The bound client address. */
  readonly address: HostPort
  /** The advertised addresses of the additional listeners, by name. */
  readonly listeners: ReadonlyMap<string, HostPort>
  readonly clusterId: string
  readonly logger: Logger
  /** Resolves with BROKER_DECOMMISSIONED when the cluster has removed this broker, which then stops by itself. */
  readonly removed: Promise<StratalogError>
  readonly #server: ClientServer['server']
  readonly #metrics: ClientServer['metrics']
  readonly #core: BrokerCore
  readonly #certificates: readonly CertificateFiles[]
  /** Cleanup steps, run in reverse order. */
  readonly #teardown: Teardown
  #stopping: Promise<void> | null = null

  private constructor(
    config: BrokerConfig,
    { address, listeners, clusterId, server, metrics, core }: StartedComponents,
    { logger, certificates, removal }: StartupDependencies,
    teardown: Teardown,
  ) {
    this.config = config
    this.address = address
    this.listeners = listeners
    this.clusterId = clusterId
    this.logger = logger
    this.#server = server
    this.#metrics = metrics
    this.#core = core
    this.#certificates = certificates
    this.#teardown = teardown
    this.removed = removal.signal.aborted ? Promise.resolve(removal.signal.reason) : waitForRemoval(removal.signal)
    void this.removed.then((error) => this.#stopAfterRemoval(error))
  }

  /**
   * Starts a broker and resolves when it is ready.
   *
   * Errors: StartupError; StoreError for an unreadable metadata store. A failed start stops whatever it had started.
   */
  static async start(startupConfig: BrokerConfig, dependencies: BrokerDependencies = {}): Promise<Broker> {
    assertOneProcess(startupConfig.settings)
    await checkDefaultTableLocation(startupConfig.topicDefaults)
    const dynamicSettings = new DynamicSettings(startupConfig)
    const { settings } = dynamicSettings
    const config = { ...startupConfig, settings }
    const logger =
      dependencies.logger ?? createLogger({ level: settings['log.level'], brokerId: settings['broker.id'] })
    const teardown = new Teardown(logger)
    const certificates: CertificateFiles[] = []
    dynamicSettings.onChange(logLevelUpdater(logger, settings['log.level']))
    const revoked = new RevokedCertificates(
      startupConfig.settings[REVOKED_CERTIFICATES],
      () => settings[REVOKED_CERTIFICATES],
    )
    for (const notice of config.notices ?? []) logger.warn(notice)
    const startupDependencies = {
      ...dependencies,
      logger,
      auditLogger: dependencies.logger ?? auditLoggerOf(logger),
      certificates,
      dynamicSettings,
      revoked,
      removal: new AbortController(),
      createTiering: await loadTiering(settings, dependencies.aroundBucket),
    }
    try {
      const components = await startComponents(config, startupDependencies, teardown)
      return new Broker(config, components, startupDependencies, teardown)
    } catch (error) {
      await teardown.run()
      throw error
    }
  }

  /**
   * Opens a channel for an in-process client, without a socket; see the client's LocalTransport.
   * @param clientId identifies the client.
   */
  openLocalChannel(clientId: string): LocalChannel {
    return this.#server.openLocalChannel(clientId)
  }

  /** Creates topics for the program that runs the broker; see {@link createInitialTopics}. */
  async createTopics(topics: readonly InitialTopic[]): Promise<void> {
    await createInitialTopics(this.#core.clients.topics, this.#server.localConnection(), topics)
  }

  /** The memory reserved for records that are being read or sent, and the number of reads waiting for memory. */
  get fetchMemory(): { readonly usedBytes: number; readonly waitingCount: number } {
    const { usedBytes, waitingCount } = this.#core.clients.fetch.memory
    return { usedBytes, waitingCount }
  }

  /** Number of calls, streams and Kafka connections that are re-authorized when credentials or ACLs change. */
  get watchedCallCount(): number {
    return this.#core.clients.login.reauthorizer.openCount
  }

  /** Number of open client connections. */
  get connectionCount(): number {
    return this.#server.connectionCount
  }

  /** Probes of this broker alone, without authorization, for the process that supervises it. */
  get probes(): HostProbes {
    return {
      readMetrics: (format) => this.#metrics.readOwn(format),
      notReadyReason: async () =>
        this.#stopping === null
          ? (this.#core.clients.login.staleGate.stalenessError?.message ?? this.#core.clients.cluster.diskFaultText)
          : 'it is stopping',
    }
  }

  /** Reloads the certificate files immediately. Invalid new files are ignored and reported as health problems. */
  async reloadCertificates(): Promise<void> {
    await Promise.all(this.#certificates.map((files) => files.reload()))
  }

  /** Drops the read caches. Intended for an idle broker. */
  releaseCaches(): void {
    this.#core.releaseCaches()
  }

  /**
   * Notifies the other brokers that this process is about to pause, such as for a long garbage collection, so that they
   * do not consider it failed.
   * @param forMs maximum length of the pause, 1..5,000.
   */
  announcePause(forMs: number): void {
    this.#core.announcePause(forMs)
  }

  /**
   * Stops cleanly: acknowledged records are on disk, the logs are closed and the data directory is unlocked. Further
   * calls wait for the first one.
   * Errors: STORAGE_ERROR if the disk hangs. The shutdown then continues whenever the disk does.
   */
  stop(options: StopOptions = {}): Promise<void> {
    this.#stopping ??= this.#stop(options.graceMs ?? this.config.settings['shutdown.grace.ms'], true)
    return this.#stopping
  }

  #stopAfterRemoval(error: StratalogError): void {
    this.logger.error({ code: error.code, hint: error.hint }, `${error.message}; it stops serving`)
    const graceMs = Math.min(REMOVAL_GRACE_MS, this.config.settings['shutdown.grace.ms'])
    this.#stopping ??= this.#stop(graceMs, false)
    this.#stopping.catch((err: unknown) => this.logger.error({ err }, 'the broker did not stop cleanly'))
  }

  async #stop(graceMs: number, isClusterMember: boolean): Promise<void> {
    const startedMs = performance.now()
    this.logger.info({ graceMs }, 'stopping')
    if (isClusterMember) await this.#core.transferLeaderships(Math.min(graceMs / 2, LEADERSHIP_TRANSFER_TIMEOUT_MS))
    const hasDrained = await this.#server.drain(Math.max(0, graceMs - (performance.now() - startedMs)))
    if (!hasDrained) this.logger.warn({ graceMs }, 'streams did not finish within the grace period; closing them')
    await this.#server.stop(Math.max(0, graceMs - (performance.now() - startedMs)))
    await this.#core.unlessDiskHangs(this.#teardown.run())
    this.logger.info({ tookMs: Math.round(performance.now() - startedMs) }, 'stopped')
  }
}

function waitForRemoval(signal: AbortSignal): Promise<StratalogError> {
  return new Promise((resolve) => whenAborted(signal, () => resolve(signal.reason)))
}

/**
 * Returns a settings listener that updates the logger's level. It does so only when the setting changes, because an
 * injected logger may have its own level.
 */
function logLevelUpdater(logger: Logger, level: Settings['log.level']): (settings: Settings) => void {
  let previousLevel = level
  return ({ 'log.level': next }) => {
    if (next !== previousLevel) logger.level = next
    previousLevel = next
  }
}

async function startComponents(
  config: BrokerConfig,
  dependencies: StartupDependencies,
  teardown: Teardown,
): Promise<StartedComponents> {
  const { settings } = config
  const { logger, clock = SYSTEM_CLOCK, certificates, embedding, consoleDirectory = null } = dependencies
  const startedMs = performance.now()
  const directory = await openDataDirectory(config, embedding)
  teardown.add('data directory', () => directory.close())
  const opened = await openStoreOf(directory, logger, teardown)
  logStart(logger, directory, opened.runs, unsecuredPortNotice(settings))
  logMemoryLimit(logger, config)

  const onInvariantBroken = dependencies.failStop ?? ((error: InvariantError) => failStop(logger, error))
  const clientLimits = clientSettings(dependencies.dynamicSettings)
  const port = await openClientPort(config, dependencies, teardown, clientLimits)
  const listenerAddresses = new ListenerAddresses()
  const addresses =
    embedding?.isListening === false
      ? { address: UNREACHABLE_ADDRESS, listeners: new Map() }
      : await listenForClients(port, config, (id, name) => listenerAddresses.find(id, name))
  const { address } = addresses
  let isStopping: () => boolean = () => false
  let storageNotices = (): readonly string[] => []
  const startedAtMs = clock.nowMs()
  const core = await startCore(config, dependencies, teardown, {
    directory,
    opened,
    clients: clientLimits,
    onInvariantBroken,
    addresses,
    listenerAddresses,
    clientAddress: parseAdvertised(settings.advertised) ?? address,
    process: () => {
      const notices = [...securityNotices(settings, port), ...opened.notices, ...storageNotices()]
      return { isStopping: isStopping(), pid: process.pid, version: VERSION, startedAtMs, notices }
    },
  })
  const diskWait = watchDiskWait(core.environment.flusher.times!, clock, logger, teardown)
  const setAside = watchSetAside(core.environment.fileSystem, directory.path, clock, teardown)
  const capacities = watchCapacities(clock, logger, teardown)
  storageNotices = () => [...diskWait.notices, ...setAside(), ...capacities()]
  const { clusterId } = core.image
  invariant(clusterId !== null, 'a registered broker must know its cluster id')
  const change = (records: readonly SecurityRecord[]) => core.controller.changeSecurity(records)
  await prepareAuthentication(settings, { ...core.image, change })
  const clientServer = createBrokerServer({
    config,
    port,
    address,
    core,
    clients: clientLimits,
    clusterId,
    consoleDirectory,
    hostProbes: dependencies.hostProbes,
    certificates,
    clock,
    logger,
    onInvariantBroken,
  })
  const { server } = clientServer
  isStopping = () => !server.isServing
  teardown.add('server', () => server.stop(0))
  if (dependencies.onRecoveryAvailable === undefined) server.startServing()
  const { foundingId } = directory.properties
  logger.info({ ...address, clusterId, foundingId, tookMs: Math.round(performance.now() - startedMs) }, 'ready')
  return { ...addresses, ...clientServer, clusterId, core }
}

function securityNotices(settings: Settings, port: ClientPort): string[] {
  const openPortWarning = unsecuredPortNotice(settings)
  return [
    ...(openPortWarning === null ? [] : [openPortWarning]),
    ...unmigratedClientNotices(settings, port.identified),
    ...peerTlsNotices(settings),
  ]
}

function logStart(
  logger: Logger,
  directory: BrokerStorage,
  runs: readonly string[],
  openPortWarning: string | null,
): void {
  warnIfThreadPoolIsSmall(logger)
  if (openPortWarning !== null) logger.warn(openPortWarning)
  const { path: dataDir, properties, exposedEntries = [] } = directory
  if (exposedEntries.length > 0) logger.warn({ dataDir, entries: exposedEntries }, EXPOSED_WARNING)
  const { directoryId } = properties
  logger.info({ version: VERSION, pid: process.pid, dataDir, directoryId, run: runs.at(-1) }, 'starting')
}

function logMemoryLimit(logger: Logger, { memoryLimitBytes, effective }: BrokerConfig): void {
  if (memoryLimitBytes === undefined) return
  const lowered = effective.filter(({ source }) => source === MEMORY_LIMIT_SOURCE)
  const budgets = Object.fromEntries(lowered.map(({ name, value }) => [name, value]))
  logger.info({ memoryLimitBytes, budgets }, 'sized the memory budgets for the memory limit')
  if (memoryLimitBytes < MEMORY_LIMIT_BYTES_MIN) {
    logger.warn({ memoryLimitBytes }, 'the memory limit is below 512 MiB, so this broker may be killed under load')
  }
}

/** Loads the certificates and creates the client port, which does not listen yet. */
async function openClientPort(
  config: BrokerConfig,
  { logger, clock = SYSTEM_CLOCK, certificates, revoked, dynamicSettings }: StartupDependencies,
  teardown: Teardown,
  clients: ClientSettings,
): Promise<ClientPort> {
  const tls = await openClientTls(config, clock, logger)
  if (tls !== null) certificates.push(tls.files)
  teardown.add('certificates', () => {
    for (const files of certificates) files.close()
  })
  const onAuthenticationFailed = (): void => clients.authenticationFailures.record('tls', 'certificate')
  const port = createClientPort(config, clients, logger, tls && { ...tls, revoked, onAuthenticationFailed })
  dynamicSettings.onChange(() => port.closeRevoked())
  teardown.add('listening socket', () => port.stop(0))
  return port
}

/** What the broker core needs in addition to the configuration. */
interface CoreParts {
  readonly directory: BrokerStorage
  readonly opened: OpenedStore
  readonly clientAddress: HostPort
  readonly addresses: ClientAddresses
  readonly listenerAddresses: ListenerAddresses
  readonly clients: ClientSettings
  readonly onInvariantBroken: (error: InvariantError) => void
  /** Describes this process for the broker's status report. */
  readonly process: () => ProcessInfo
}

/** Returns the identity that this broker presents to its peers. */
function peerIdentityOf(
  { settings }: BrokerConfig,
  { featureLevelMax = FEATURE_LEVEL_MAX }: BrokerDependencies,
  parts: CoreParts,
  registrationOffset: number | null,
): PeerIdentity {
  const { clusterId, foundingId, directoryId } = parts.directory.properties
  return {
    // After a failed start, the data directory may not have a cluster id yet.
    clusterId: clusterId ?? (settings['cluster.id'] || null),
    foundingId,
    brokerId: settings['broker.id'],
    directoryId,
    runs: parts.opened.runs,
    registeredAt: registrationOffset,
    listeners: parts.addresses.listeners,
    version: VERSION,
    featureLevelMax,
  }
}

function directoryOptions(
  directory: BrokerStorage,
): Pick<BrokerCoreOptions, 'dataDirectory' | 'allowJournal' | 'ignoresCase' | 'topicsDirectory' | 'metadataDirectory'> {
  return {
    dataDirectory: directory.fileSystem === undefined ? directory.path : null,
    allowJournal: directory.allowJournal?.bind(directory),
    ignoresCase: directory.ignoresCase ?? false,
    topicsDirectory: directory.topicsPath,
    metadataDirectory: directory.metadataPath,
  }
}

async function startCore(
  config: BrokerConfig,
  dependencies: StartupDependencies,
  teardown: Teardown,
  parts: CoreParts,
): Promise<BrokerCore> {
  const { directory } = parts
  const { settings } = config
  const { clock = SYSTEM_CLOCK, random = Math.random, logger, certificates, dynamicSettings, removal } = dependencies
  /** The metadata log offset at which this broker's registration was applied. */
  let registrationOffset: number | null = null
  const identity = (): PeerIdentity => peerIdentityOf(config, dependencies, parts, registrationOffset)
  const { network, peerCertificate } = await startNetwork(config, dependencies, {
    identity,
    logger,
    clock,
    random,
    onAuthenticationFailed: () => parts.clients.authenticationFailures.record('peer', 'certificate'),
  })
  teardown.add('peers', () => network.close())
  const peerAddress = settings['peer.advertised'] === '' ? network.address : parseHostPort(settings['peer.advertised'])
  const options: BrokerCoreOptions = {
    identity,
    rack: settings['broker.rack'],
    site: settings['broker.site'] || undefined,
    standbyReplicaCount: () => settings['standby.replicas'],
    hostName: settings['broker.host'],
    profile: profileOf(config),
    ...initialContacts(settings, peerAddress, directory.properties),
    clientAddress: parts.clientAddress,
    listeners: parts.listenerAddresses,
    peerAddress,
    network,
    ...directoryOptions(directory),
    topicDefaults: dynamicSettings.topicDefaults,
    dynamicSettings,
    fileSystem: dependencies.fileSystem ?? directory.fileSystem ?? openFileSystem(directory.path, config, dependencies),
    store: parts.opened.store,
    keyIndex: { storage: directory.keyIndexStorage, cacheBytes: settings['key.index.cache.bytes'] },
    clock,
    random,
    randomBytes,
    newClusterId: randomUUID,
    onRegistered: async (clusterId, metadataOffset) => {
      await directory.storeClusterId(clusterId)
      registrationOffset = metadataOffset
    },
    storeFoundingId: (foundingId) => directory.storeFoundingId(foundingId),
    onFatal: dependencies.onFatal ?? ((error) => failStop(logger, error)),
    auditLogger: dependencies.auditLogger,
    onRemoved: (error) => fenceAndStop(error, parts, dependencies),
    process: parts.process,
    problems: () => certificateProblems(peerCertificate(), dependencies),
    peerCertificate,
    certificates: () => certificates.map(({ expiry }) => expiry),
    hasExpiredCertificate: certificates.length === 0 ? undefined : () => certificates.some(({ isValid }) => !isValid),
    metadataAgeMsMax: metadataAgeLimit(settings, peerCertificate, dependencies),
    compactionEngine: openCompactionEngine(teardown),
    createTiering: dependencies.createTiering,
    ...coreSettings(dynamicSettings, config.memoryLimitBytes),
    clients: parts.clients,
    onInvariantBroken: parts.onInvariantBroken,
    logger,
    signal: AbortSignal.any([removal.signal, ...(dependencies.signal === undefined ? [] : [dependencies.signal])]),
  }
  const core = await startOrExplain(options, dependencies, settings['broker.id'])
  teardown.add('core', () => core.close())
  return core
}

/** Starts the core, and converts a failure into a StartupError. */
async function startOrExplain(
  options: BrokerCoreOptions,
  { onRecoveryAvailable, removal }: StartupDependencies,
  brokerId: number,
): Promise<BrokerCore> {
  try {
    return await BrokerCore.start({ ...options, defer: setImmediate }, ({ clients }) =>
      onRecoveryAvailable?.(clients.recovery.cluster),
    )
  } catch (error) {
    if (isStratalogError(error, 'BROKER_DECOMMISSIONED')) options.onRemoved?.(error)
    throw toStartupError(removal.signal.reason ?? error, brokerId)
  }
}

/** Stops a broker that the cluster has removed, and prevents later starts on its data directory. */
function fenceAndStop(reason: Error, { directory }: CoreParts, { logger, removal }: StartupDependencies): void {
  directory
    .fence?.(reason.message)
    .catch((err: unknown) => logger.error({ err }, 'the data directory could not be fenced'))
  removal.abort(reason)
}
