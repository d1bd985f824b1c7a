/**
 * Runs the simulation for one seed, from empty disks to a recovered cluster.
 *
 * First the cluster bootstraps and its topics are created. Then faults are injected under load. Finally all faults end
 * and the cluster must recover. The invariants are checked after every event.
 */

import { Clients } from './clients.ts'
import { Disaster } from './disaster.ts'
import type { DiskOutageCoverage } from './disk-outage-options.ts'
import { Healing } from './healing.ts'
import type { ClientHistory } from './history.ts'
import type { IntentCoverage } from './intent/intent-options.ts'
import { IntentRun } from './intent/intent-run.ts'
import type { JournalCoverage } from './journal/journal-options.ts'
import type { KeyCoverage } from './keys/key-options.ts'
import { KeyRun } from './keys/key-run.ts'
import type { MoveCoverage } from './move-interrupter.ts'
import { Nemesis } from './nemesis.ts'
import { Observer } from './observer.ts'
import { Operator } from './operator.ts'
import { type BrokerFaultKind, type BrokerSimOptions, drawBrokerOptions } from './options.ts'
import type { SchemaCoverage } from './schemas/schema-options.ts'
import { SchemaRun } from './schemas/schema-run.ts'
import { SimCluster } from './sim-cluster.ts'
import { Promotion } from './sites/promotion.ts'
import type { SiteCoverage } from './sites/site-options.ts'
import { SiteRollback } from './sites/site-rollback.ts'
import { SiteRun } from './sites/site-run.ts'
import { Rollback } from './tiering/rollback.ts'
import { TieredRun } from './tiering/tiered-run.ts'
import type { TieringCoverage } from './tiering/tiering-observer.ts'
import type { InvariantViolation } from './violation.ts'
import { type SimTrace, World } from './world.ts'

/** The results of a run. */
export interface BrokerSimReport {
  readonly seed: number
  /** Hash of everything that happened: the same for every run of the seed. */
  readonly hash: string
  /** Number of simulation events that ran. */
  readonly events: number
  /** Number of Raft messages that were sent. */
  readonly messages: number
  readonly simulatedMs: number
  readonly faults: ReadonlyMap<BrokerFaultKind, number>
  /** Number of records and schemas that were acknowledged as durable. */
  readonly acknowledged: number
  /** Number of records and schemas that consumers received. */
  readonly read: number
  readonly elections: number
  /** Number of shared syncs (`syncfs`) that reported an error. */
  readonly failedSharedSyncs: number
  /** Number of errors that clients received, by code. */
  readonly errors: ReadonlyMap<string, number>
  /** Null unless the brokers have a journal. */
  readonly journal: JournalCoverage | null
  /** Null unless the healed cluster had an outage of a disk. */
  readonly diskOutage: DiskOutageCoverage | null
  /** Null unless topics are tiered. */
  readonly tiering: TieringCoverage | null
  /** Null unless clients use the schema registry. */
  readonly schemas: SchemaCoverage | null
  /** Null unless clients use keys. */
  readonly keys: KeyCoverage | null
  /** Null unless the cluster has sites. */
  readonly sites: SiteCoverage | null
  /** Null unless the run checks convergence. */
  readonly intent: IntentCoverage | null
  /** Null unless moves are interrupted. */
  readonly moves: MoveCoverage | null
  /** The time that the healed cluster took to recover. */
  readonly recoveryMs: number | null
  /** The violation that ended the run, if any. */
  readonly violation: InvariantViolation | null
}

/** Optional recorders for a run: the trace of its events, and the history of its client operations. */
export interface BrokerSimRun {
  readonly trace?: SimTrace | null
  readonly history?: ClientHistory | null
}

const BOOTSTRAP_TIMEOUT_MS = 60_000
const STANDBY_START_MS = 1000
const WRITES_AFTER_DISASTER_MS = 3000

/** Runs one seed, or one set of options. Violations are not thrown: see {@link BrokerSimReport.violation}. */
export async function simulateBroker(
  seedOrOptions: number | BrokerSimOptions,
  run: BrokerSimRun = {},
): Promise<BrokerSimReport> {
  // The tail cache counts the memory that batches share. With Node's pool, that would depend on earlier runs.
  const { poolSize } = Buffer
  Buffer.poolSize = 0
  try {
    return await simulate(typeof seedOrOptions === 'number' ? drawBrokerOptions(seedOrOptions) : seedOrOptions, run)
  } finally {
    Buffer.poolSize = poolSize
  }
}

async function simulate(
  options: BrokerSimOptions,
  { trace = null, history = null }: BrokerSimRun,
): Promise<BrokerSimReport> {
  const world = new World(options.seed, trace)
  const observer = new Observer(world)
  const cluster = new SimCluster(world, options, observer)
  const clients = new Clients(cluster, observer, history)
  const operator = new Operator(cluster, clients)
  const tiered = options.tiering === undefined ? null : new TieredRun(cluster, clients, observer)
  const schemas = options.schemas === undefined ? null : await SchemaRun.create(cluster, observer, options.schemas)
  const keys = options.keys === undefined ? null : new KeyRun(cluster, clients, operator, options.keys)
  const sites = options.sites === undefined ? null : new SiteRun(cluster, clients, operator, options.sites)
  const intent = options.intent === undefined ? null : new IntentRun(cluster, observer, operator, options.intent)
  const nemesis = new Nemesis(cluster, operator, tiered, sites)
  const disaster = newDisaster(cluster, clients, tiered, sites)
  const rollback = options.hasRollback && sites === null ? new Rollback(cluster, observer, tiered!) : null
  let recoveryMs: number | null = null
  await bootstrap(cluster, operator)
  if (world.violation === null) {
    clients.start()
    for (const run of [tiered, schemas, keys]) run?.start()
    sites?.start(clients)
    for (const run of [intent, nemesis.moves, disaster, rollback, nemesis]) run?.start()
    const untilMs = world.now + options.faultyMs
    await world.run(() => world.now >= untilMs)
    clients.stopProducing()
    schemas?.stop()
    keys?.stop()
    sites?.stop()
    if (disaster === null) sites?.heal()
    nemesis.stop()
    await tiered?.heal()
  }
  if (world.violation === null && rollback !== null) recoveryMs = await rollback.run(clients)
  else if (world.violation === null) {
    recoveryMs = disaster
      ? await recoverFromDisaster(disaster, cluster, clients, tiered, sites)
      : await new Healing(cluster, operator, clients, observer).run(sites, intent)
  }
  if (world.violation === null && rollback === null) await tiered?.finish()
  if (world.violation === null) await schemas?.finish()
  if (world.violation === null) await keys?.finish()
  return {
    seed: options.seed,
    hash: world.hash.digest(),
    events: world.timeline.eventCount,
    messages: cluster.network.sentCount,
    simulatedMs: world.now,
    faults: nemesis.counts,
    acknowledged: clients.acknowledgedCount + (schemas?.coverage.registrations ?? 0) + (keys?.coverage.appends ?? 0),
    read: clients.readCount + (schemas?.coverage.reads ?? 0) + (keys?.coverage.reads ?? 0),
    elections: observer.electionCount,
    failedSharedSyncs: [...cluster.brokers.values()].reduce((sum, broker) => sum + broker.failedSharedSyncCount, 0),
    errors: clients.errors,
    journal: options.journal === undefined ? null : cluster.journalCoverage,
    diskOutage: cluster.diskOutageCoverage,
    tiering: tiered?.coverage ?? null,
    schemas: schemas?.coverage ?? null,
    keys: keys?.coverage ?? null,
    sites: sites?.coverage ?? null,
    intent: intent?.coverage ?? null,
    moves: nemesis.moves?.coverage ?? null,
    recoveryMs: world.violation === null ? recoveryMs : null,
    violation: world.violation,
  }
}

function newDisaster(
  cluster: SimCluster,
  clients: Clients,
  tiered: TieredRun | null,
  sites: SiteRun | null,
): Disaster | Promotion | SiteRollback | null {
  const { hasDisaster, hasRollback } = cluster.options
  if (hasRollback && sites !== null) return new SiteRollback(cluster, clients, sites)
  if (!hasDisaster) return null
  return sites === null
    ? new Disaster(cluster, clients.observer, tiered?.observer ?? null)
    : new Promotion(cluster, clients.observer, sites, tiered?.observer ?? null)
}

/** Starts the brokers, and runs until the topics exist. */
async function bootstrap(cluster: SimCluster, operator: Operator): Promise<void> {
  const { world, options } = cluster
  for (const broker of cluster.brokers.values()) world.after(broker.id, () => broker.start())
  operator.createTopics()
  await world.run(() => {
    if (world.now > BOOTSTRAP_TIMEOUT_MS) world.violate('progress-after-healing', 'the cluster does not bootstrap')
    // A broker that has never joined the cluster could not survive a disaster.
    const isWaitingForJoins =
      (options.hasDisaster || options.hasRollback) && [...cluster.brokers.values()].some(({ core }) => core === null)
    return operator.hasTopics && !isWaitingForJoins
  })
  // The standby site must have learned of the topics.
  if (options.sites && (options.hasDisaster || options.hasRollback)) await world.runFor(STANDBY_START_MS)
}

/**
 * Runs a disaster, and then the healing phase with new clients, because the old ones have lost acknowledged records.
 * @returns how long the healing took, ms.
 */
async function recoverFromDisaster(
  disaster: Disaster | Promotion | SiteRollback,
  cluster: SimCluster,
  oldClients: Clients,
  tiered: TieredRun | null,
  sites: SiteRun | null,
): Promise<number> {
  const { world } = cluster
  const { observer } = oldClients
  cluster.isHealed = true
  oldClients.link.lossRate = 1
  await disaster.run()
  const clients = new Clients(cluster, observer, null)
  clients.addExistingTopics()
  clients.start()
  tiered?.useClients(clients)
  sites?.startGroup(clients)
  world.after(WRITES_AFTER_DISASTER_MS, () => clients.stopProducing())
  const tookMs = await new Healing(cluster, new Operator(cluster, clients), clients, observer).run(sites)
  if (disaster instanceof Disaster) world.check(() => disaster.checkPromises())
  return tookMs
}
