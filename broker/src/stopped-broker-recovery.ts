/**
 * Plans and runs a disaster recovery on the data directory of a stopped broker.
 *
 * The broker is started in this process and connects to the other survivors, but it never serves clients. Access to
 * its files therefore takes the place of authentication.
 */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isStratalogError, messageOf } from '@stratalog/proto'
import { Broker } from './broker.ts'
import { type ConfigInputs, loadConfig } from './config/load-config.ts'
import type { PeerAddress } from './peer/peer-network.ts'
import { createLogger } from './runtime/logger.ts'
import { StartupError } from './runtime/startup-error.ts'
import type {
  ClusterRecovery,
  RecoveryPlan,
  RecoveryReport,
  RecoveryScope,
} from './service/recovery/cluster-recovery.ts'
import { META_PROPERTIES_FILE, parseMetaProperties } from './storage/data-directory.ts'

type StoppedRecoveryOptions = Pick<RecoveryScope, 'ignoresBucket' | 'promotedSite'>

export interface StoppedBrokerRecovery {
  /** @param options those that the run must repeat. */
  plan(options?: StoppedRecoveryOptions): Promise<RecoveryPlan>
  /**
   * Returns those of these brokers whose peer address accepts connections. They may be running, and reject this broker
   * because it was started without its TLS settings.
   */
  listeningBrokers(brokerIds: readonly number[]): Promise<number[]>
  /** Runs the plan with this id, if it still holds. */
  run(planId: string, options?: StoppedRecoveryOptions): Promise<RecoveryReport>
}

const WHOLE_CLUSTER = { includesControllers: true, topic: null, partitions: [] }
/** How long planning is retried while this broker or another survivor opens its metadata log. */
const START_TIMEOUT_MS = 30_000
const RETRY_MS = 200
const CONNECT_TIMEOUT_MS = 2000

/**
 * Calls `use` while the broker runs, and then stops it.
 * @param inputs the broker's usual configuration. Its broker id defaults to that of the data directory.
 * Errors: StartupError, and any error of `use`.
 */
export async function withStoppedBroker<Result>(
  inputs: ConfigInputs,
  use: (recovery: StoppedBrokerRecovery) => Promise<Result>,
): Promise<Result> {
  const given = loadConfig(inputs)
  const brokerId = await storedBrokerId(given.settings['data.dir'])
  const isIdGiven = given.effective.some(({ name, source }) => name === 'broker.id' && source !== 'default')
  const config = isIdGiven
    ? given
    : loadConfig({ ...inputs, flags: { ...inputs.flags, 'broker.id': String(brokerId) } })
  const created = Promise.withResolvers<ClusterRecovery>()
  const stopping = new AbortController()
  const logger = createLogger({ level: 'error', brokerId })
  const started = Broker.start(config, { logger, signal: stopping.signal, onRecoveryAvailable: created.resolve })
  const startFailure = started.then(() => new Promise<never>(() => undefined))
  const used = created.promise.then((recovery) =>
    use({
      plan: (options) => planWithRetries(recovery, { ...WHOLE_CLUSTER, ...options }, stopping.signal),
      listeningBrokers: (brokerIds) => listeningBrokers(recovery, brokerIds),
      run: (planId, options) => recovery.run({ ...WHOLE_CLUSTER, ...options }, planId, null),
    }),
  )
  try {
    return await Promise.race([used, startFailure])
  } finally {
    stopping.abort()
    await (await started.catch(() => null))?.stop()
  }
}

/** Rejects a directory that no broker has used, because starting one there would bootstrap a new cluster. */
async function storedBrokerId(path: string): Promise<number> {
  const text = await readFile(join(path, META_PROPERTIES_FILE), 'utf8').catch((cause: unknown) => {
    const message = `${path} is not a readable data directory: ${messageOf(cause)}`
    throw new StartupError('DATA_DIRECTORY_UNUSABLE', message, {
      cause,
      hint: "Give a surviving broker's data directory.",
    })
  })
  const properties = parseMetaProperties(text)
  if (properties?.clusterId == null) {
    throw new StartupError('DATA_DIRECTORY_UNUSABLE', `${path} has never belonged to a cluster`, {
      hint: "Give a surviving broker's data directory.",
    })
  }
  return properties.brokerId
}

async function planWithRetries(
  recovery: ClusterRecovery,
  scope: RecoveryScope,
  signal: AbortSignal,
): Promise<RecoveryPlan> {
  const deadlineMs = performance.now() + START_TIMEOUT_MS
  for (;;) {
    try {
      return await recovery.plan(scope)
    } catch (error) {
      if (!isStratalogError(error) || !error.retriable || performance.now() > deadlineMs) throw error
    }
    await delay(RETRY_MS, undefined, { signal })
  }
}

async function listeningBrokers(recovery: ClusterRecovery, brokerIds: readonly number[]): Promise<number[]> {
  const results = await Promise.all(brokerIds.map((brokerId) => acceptsConnections(recovery.peerAddressOf(brokerId))))
  return brokerIds.filter((_, index) => results[index])
}

async function acceptsConnections(address: PeerAddress | null): Promise<boolean> {
  if (address === null) return false
  const socket = connect(address.port, address.host)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
