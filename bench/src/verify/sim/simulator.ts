/**
 * Defines the variants of the deterministic whole-broker simulation. The recorded client operations (the history) are
 * verified by the same checker as in tests of real clusters.
 */
import {
  BROKER_FAULT_KINDS,
  type BrokerFaultKind,
  type BrokerSimOptions,
  type BrokerSimReport,
  BUCKET_FAULT_KINDS,
  DISK_OUTAGE_KINDS,
  drawBrokerOptions,
  drawIntentOptions,
  drawJournalOptions,
  drawKeyOptions,
  drawSchemaOptions,
  drawSiteFaults,
  drawSiteOptions,
  drawTieringFaults,
  drawTieringOptions,
  FEATURE_LEVEL_MIN,
  InvariantViolation,
  type KeySimOptions,
  type Layout,
  removesRecords,
  type SchemaSimOptions,
  type SimTrace,
  type Simulator,
  type SiteSimOptions,
  simulateBroker,
  type TieringSimOptions,
} from '@stratalog/broker/simulation'
import { HistoryChecker } from '../history/index.ts'
import { MOVE_SEEDS, REGRESSION_SEEDS, SEEDS_WITHOUT_JOURNAL, SITE_SEEDS, TIERING_SEEDS } from './regression-seeds.ts'

/** @param hasJournal default: as the seed draws it. */
type DrawOptions = (seed: number, hasJournal?: boolean) => BrokerSimOptions

export interface BrokerSimulator extends Simulator<BrokerSimReport> {
  /** The command line flags that select this simulator. */
  readonly flags: string
  readonly draw: DrawOptions
  readonly optionsOf: (seed: number) => BrokerSimOptions
}

export const brokerSimulator: BrokerSimulator = simulatorOf('--broker', drawBrokerOptions)

/** Injects only cluster-wide power losses, to expose records that were acknowledged before a majority synced them. */
export const powerLossSimulator: BrokerSimulator = simulatorOf('--broker --power-losses 1', powerLossOptions)

function powerLossOptions(seed: number): BrokerSimOptions {
  const randomOptions = drawBrokerOptions(seed)
  return {
    ...randomOptions,
    faults: ['power-loss-all'],
    // Usually enough time to elect leaders and be under load again.
    faultEveryMs: 4000,
    faultyMs: 60_000,
    produceEveryMs: Math.min(randomOptions.produceEveryMs, 40),
  }
}

/** Number of consecutive seeds of {@link everyFaultSimulator} that cover every kind of fault. */
export const EVERY_FAULT_SEED_COUNT = 4

/** Assigns each seed a subset of the fault kinds, and injects faults often enough that each kind in it occurs. */
export const everyFaultSimulator: BrokerSimulator = simulatorOf('--broker --every-fault', everyFaultOptions)

function everyFaultOptions(seed: number): BrokerSimOptions {
  const kinds = BROKER_FAULT_KINDS.filter(
    (_, index) => index % EVERY_FAULT_SEED_COUNT === seed % EVERY_FAULT_SEED_COUNT,
  )
  return {
    ...drawBrokerOptions(seed, true),
    // These faults take two draws: one to copy the disk or the store, and one to go back to the copy.
    faults: kinds.flatMap((kind) => (kind === 'old-copy' || kind === 'lost-rows' ? [kind, kind] : [kind])),
    faultEveryMs: 1000,
    faultyMs: 60_000,
  }
}

/** The largest partition count that is randomly chosen for a seed without `--partitions`. */
export const DRAWN_PARTITIONS_MAX = 6

/**
 * Limits on the length of the fault phase and on the mean time between faults, in virtual ms. They shorten runs with
 * extra partitions, which are slow to simulate.
 */
const FAULT_PHASE_MS_MAX = 20_000
const FAULT_EVERY_MS_MAX = 1500
const FAULT_PHASE_MS_BEFORE_OUTAGE = 5000

/**
 * Runs the same seeds with `partitionCount` partitions. The partitions that this adds to the seed's random
 * configuration are mostly idle.
 */
export function withPartitions(simulator: BrokerSimulator, partitionCount: number): BrokerSimulator {
  return withChangedOptions(simulator, `--partitions ${partitionCount}`, (options) => {
    const idlePartitionCount = partitionCount - options.topicCount * options.partitionsPerTopic
    const faultyMs = Math.min(options.faultyMs, FAULT_PHASE_MS_MAX)
    const faultEveryMs = Math.min(options.faultEveryMs, FAULT_EVERY_MS_MAX)
    return { ...options, idlePartitionCount, faultyMs, faultEveryMs }
  })
}

const TRANSACTION_EVERY_MS = 100
const COMPACTED_PARTITIONS = 2

/** The same seeds with additional clients that write transactions, some of them to a compacted topic. */
export function withTransactions(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--transactions', (options) => {
    return { ...options, transactionEveryMs: TRANSACTION_EVERY_MS, compactedPartitionCount: COMPACTED_PARTITIONS }
  })
}

/**
 * Runs the same seeds, but a third of the faults are disks that hang and then fail. Each topic gets three partitions,
 * so that several logs share a disk sync.
 */
export function withHangingDisks(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--hanging-disks', (options) => {
    const otherFaults = options.faults.filter((kind) => kind !== 'hanging-disk')
    const hangs = Array.from({ length: Math.ceil(otherFaults.length / 2) || 1 }, () => 'hanging-disk' as const)
    return { ...options, faults: [...otherFaults, ...hangs], partitionsPerTopic: 3 }
  })
}

/** Runs the same seeds, but each has few faults and then an outage of a disk. Consecutive seeds cover every kind. */
export function withDiskOutages(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--disk-outages', (options) => ({
    ...options,
    diskOutage: DISK_OUTAGE_KINDS[options.seed % DISK_OUTAGE_KINDS.length],
    partitionsPerTopic: 3,
    faultyMs: FAULT_PHASE_MS_BEFORE_OUTAGE,
  }))
}

const JOURNAL_FAULTS: readonly BrokerFaultKind[] = ['deleted-journal', 'corrupt-journal']

/** Runs the same seeds, but all have a journal, and about half of the faults delete or corrupt it. */
export function withLostJournals(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--lost-journals', (options) => ({
    ...options,
    journal: drawJournalOptions(options.seed),
    faults: [...options.faults, ...options.faults.map((_, index) => JOURNAL_FAULTS[index % 2]!)],
    faultEveryMs: Math.min(options.faultEveryMs, FAULT_EVERY_MS_MAX),
    faultyMs: FAULT_PHASE_MS_MAX,
  }))
}

/** Faults that destroy data on one broker. A disaster would turn them into the loss of the only good copy. */
const DATA_LOSSES: ReadonlySet<BrokerFaultKind> = new Set([
  'wipe',
  'old-copy',
  'bit-flip',
  'cut-file',
  'lost-rows',
  ...JOURNAL_FAULTS,
])

/** Faults that destroy or remove a whole replica, which may be the only one with an intact copy of a batch. */
const REPLICA_LOSSES: ReadonlySet<BrokerFaultKind> = new Set([...DATA_LOSSES, 'move', 'balance'])

/** Runs the same seeds, but half of the faults corrupt different batches on several replicas of a partition. */
export function withRepairs(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--repairs', (options) => {
    const otherFaults = options.faults.filter((kind) => !REPLICA_LOSSES.has(kind))
    const flips = Array.from({ length: otherFaults.length || 1 }, () => 'scattered-flips' as const)
    return { ...options, faults: [...otherFaults, ...flips], balance: { ...options.balance, lostBrokerMs: 0 } }
  })
}

const FAULTS_BEFORE_DISASTER_MS = 10_000

/** Runs the same seeds on 3 to 5 brokers, and ends a short fault phase with the loss of a majority and its recovery. */
export function withDisasters(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--disasters', (options) => ({
    ...beforeLostLogs(options),
    hasDisaster: true,
    brokerCount: [3, 5, 4, 5][options.seed % 4]!,
    faultyMs: FAULTS_BEFORE_DISASTER_MS,
  }))
}

/** Runs the same seeds on 5 or 6 brokers, and half of the faults interrupt a move. Half begin at the previous feature level. */
export function withInterruptedMoves(simulator: BrokerSimulator): BrokerSimulator {
  return {
    ...withChangedOptions(simulator, '--moves', interruptedMoveOptions),
    regressionSeeds: [...MOVE_SEEDS.keys()],
  }
}

function interruptedMoveOptions(options: BrokerSimOptions): BrokerSimOptions {
  const { seed } = options
  const faults: BrokerFaultKind[] = [...options.faults, 'old-copy', 'old-copy', 'restart', 'transfer']
  return {
    ...options,
    brokerCount: 5 + (seed % 2),
    initialFeatureLevel: Math.floor(seed / 2) % 2 === 0 ? undefined : FEATURE_LEVEL_MIN,
    topicCount: 1,
    produceEveryMs: Math.max(options.produceEveryMs, 100),
    faults: [...faults, ...faults.map(() => 'interrupted-move' as const)],
    faultEveryMs: Math.min(options.faultEveryMs / 2, 1000),
    faultyMs: FAULT_PHASE_MS_MAX,
  }
}

const FAULTS_BEFORE_ROLLBACK_MS = 20_000

/** Ends the fault phase of tiered seeds with the restore of all brokers from snapshots, while the bucket stays. */
export function withRollbacks(simulator: BrokerSimulator): BrokerSimulator {
  return withChangedOptions(simulator, '--rollbacks', (options) => ({
    ...beforeLostLogs(options),
    hasRollback: true,
    faultyMs: FAULTS_BEFORE_ROLLBACK_MS,
  }))
}

/** Changes of topics that the model of tiered storage cannot undo when the metadata goes back in time. */
const TOPIC_CHANGES: ReadonlySet<BrokerFaultKind> = new Set(['topics', 'fork', 'pause-uploads', 'disable-tiering'])

/** Removes the faults and workloads that the checks cannot follow through the loss of the logs' ends. */
export function beforeLostLogs(options: BrokerSimOptions): BrokerSimOptions {
  const faults: BrokerFaultKind[] = [...options.faults.filter((kind) => !DATA_LOSSES.has(kind)), 'isolate']
  if (options.tiering === undefined) return { ...options, faults }
  const kept = faults.filter((kind) => !TOPIC_CHANGES.has(kind))
  return { ...options, faults: kept, compactedPartitionCount: 0, transactionEveryMs: 0 }
}

const TIERED_FAULT_PHASE_MS_MAX = 30_000
const TIERED_TRANSACTION_EVERY_MS = 400

/** Runs the same seeds with tiered topics and faults of the bucket. Half have transactions, and half a compacted topic. */
export function withTiering(simulator: BrokerSimulator): BrokerSimulator {
  return { ...withChangedOptions(simulator, '--tiering', tieredOptions), regressionSeeds: [...TIERING_SEEDS.keys()] }
}

/** Injects the faults of the bucket and frequent moves into a small cluster, so that a few seeds reach every state. */
export const everyBucketFaultSimulator: BrokerSimulator = simulatorOf('--broker --every-bucket-fault', (seed) => ({
  ...tieredOptions(drawBrokerOptions(seed), {
    copiesOnlyTail: true,
    retentionMs: -1,
    retentionBytes: -1,
    // Too little for a manifest and a page together.
    memoryBytes: 256 * 1024,
  }),
  brokerCount: 4,
  topicCount: 1,
  faults: [...BUCKET_FAULT_KINDS, 'bucket-late-writes', 'move', 'move', 'move', 'transfer', 'power-loss', 'fork'],
  compactedPartitionCount: 1,
  faultEveryMs: 700,
  faultyMs: 20_000,
}))

/** @param changes override the tiering options that the seed draws. */
export function tieredOptions(options: BrokerSimOptions, changes: Partial<TieringSimOptions> = {}): BrokerSimOptions {
  const { seed } = options
  const tiering = { ...drawTieringOptions(seed), ...changes }
  // Skew can affect a majority of the clocks. They then expire records early, which the checks cannot tell from their loss.
  const faults = options.faults.filter((kind) => kind !== 'skew' || tiering.retentionMs < 0)
  return {
    ...options,
    tiering,
    faults: [...faults, 'move', 'transfer', 'wipe', ...drawTieringFaults(seed)],
    faultEveryMs: options.faultEveryMs / 2,
    faultyMs: Math.min(options.faultyMs, TIERED_FAULT_PHASE_MS_MAX),
    segmentMs: [300, 1000, 3000][seed % 3]!,
    partitionsPerTopic: Math.min(options.partitionsPerTopic, 2),
    compactedPartitionCount: options.compactedPartitionCount || (seed % 4 < 2 ? 1 : 0),
    valueBytesMax: Math.min(options.valueBytesMax, 300),
    transactionEveryMs: options.transactionEveryMs || (seed % 2) * TIERED_TRANSACTION_EVERY_MS,
  }
}

const SCHEMA_FAULT_PHASE_MS_MAX = 15_000

/** Runs the same seeds with clients of the schema registry instead of producers. */
export function withSchemas(simulator: BrokerSimulator): BrokerSimulator {
  return { ...withChangedOptions(simulator, '--schemas', schemaOptions), regressionSeeds: [] }
}

/** @param changes override the registry options that the seed draws. */
export function schemaOptions(options: BrokerSimOptions, changes: Partial<SchemaSimOptions> = {}): BrokerSimOptions {
  return {
    ...options,
    schemas: { ...drawSchemaOptions(options.seed), ...changes },
    // Days pass during the run, which would expire the ids of producers.
    producerCount: 0,
    topicCount: 1,
    partitionsPerTopic: 1,
    readEveryMs: 5000,
    faults: [...options.faults, 'kill', 'isolate', 'transfer', 'move'],
    faultEveryMs: Math.min(options.faultEveryMs, FAULT_EVERY_MS_MAX),
    faultyMs: Math.min(options.faultyMs, SCHEMA_FAULT_PHASE_MS_MAX),
  }
}

/** Runs the same seeds with clients that read and append by key. Every third seed also has transactions. */
export function withKeys(simulator: BrokerSimulator): BrokerSimulator {
  return { ...withChangedOptions(simulator, '--keys', keyOptions), regressionSeeds: [] }
}

/** @param changes override the key options that the seed draws. */
export function keyOptions(options: BrokerSimOptions, changes: Partial<KeySimOptions> = {}): BrokerSimOptions {
  return {
    ...options,
    keys: { ...drawKeyOptions(options.seed), ...changes },
    compactedPartitionCount: 1 + (options.seed % 2),
    transactionEveryMs: options.seed % 3 === 0 ? 2000 : 0,
    producerCount: 1,
    produceEveryMs: 400,
    recordsMax: 2,
    topicCount: 1,
    partitionsPerTopic: 1,
    readEveryMs: 5000,
    faults: [...options.faults, 'kill', 'isolate', 'transfer', 'move', 'stall'],
    faultyMs: Math.min(options.faultyMs, FAULT_PHASE_MS_MAX),
  }
}

const SITE_FAULT_PHASE_MS = 15_000
const SITE_LOSS_FAULT_PHASE_MS = 10_000

/** Runs the same seeds in two sites. Every third ends with a promotion, and every sixth has tiered topics. */
export function withSites(simulator: BrokerSimulator): BrokerSimulator {
  const change = (options: BrokerSimOptions): BrokerSimOptions => {
    if (options.seed % 6 === 4) return siteOptions(tieredOptions(options), { retentionBytes: -1 })
    return siteOptions({ ...options, hasDisaster: options.seed % 3 === 0 })
  }
  return { ...withChangedOptions(simulator, '--sites', change), regressionSeeds: [...SITE_SEEDS.keys()] }
}

/** @param changes override the site options that the seed draws. */
export function siteOptions(options: BrokerSimOptions, changes: Partial<SiteSimOptions> = {}): BrokerSimOptions {
  const { seed, hasDisaster, replicationFactor } = options
  const drawn = { ...drawSiteOptions(seed), ...changes }
  const brokerCounts = hasDisaster ? { ...drawn.brokerCounts, B: replicationFactor } : drawn.brokerCounts
  const { faults } = hasDisaster ? beforeLostLogs(options) : options
  return {
    ...options,
    sites: { ...drawn, brokerCounts },
    brokerCount: brokerCounts.A + brokerCounts.B,
    topicCount: 1,
    partitionsPerTopic: Math.min(options.partitionsPerTopic, 2),
    compactedPartitionCount: seed % 4 < 2 ? 1 : 0,
    transactionEveryMs: seed % 5 === 0 ? 1500 : 0,
    segmentMs: drawn.retentionBytes < 0 ? options.segmentMs : 1000,
    producerCount: Math.min(options.producerCount, 2),
    produceEveryMs: Math.max(options.produceEveryMs, 100),
    valueBytesMax: Math.min(options.valueBytesMax, 300),
    faults: [...faults, 'move', 'transfer', ...drawSiteFaults(seed)],
    faultEveryMs: Math.min(options.faultEveryMs, FAULT_EVERY_MS_MAX),
    faultyMs: SITE_FAULT_PHASE_MS,
  }
}

/** Runs the same seeds in two sites. Even ones end with a rollback of the active site, odd ones with a promotion and a bucket. */
export function withSiteLosses(simulator: BrokerSimulator): BrokerSimulator {
  const change = (options: BrokerSimOptions): BrokerSimOptions =>
    siteLossOptions({ ...options, [options.seed % 2 === 0 ? 'hasRollback' : 'hasDisaster']: true })
  return { ...withChangedOptions(simulator, '--site-losses', change), regressionSeeds: [] }
}

/** @param options with either `hasRollback` or `hasDisaster`. */
export function siteLossOptions(options: BrokerSimOptions, changes: Partial<SiteSimOptions> = {}): BrokerSimOptions {
  const faultyMs = SITE_LOSS_FAULT_PHASE_MS
  if (options.hasDisaster) {
    const drawn = siteOptions(tieredOptions(options), { retentionBytes: -1, hasEmptyRestart: true, ...changes })
    return { ...beforeLostLogs(drawn), faultyMs }
  }
  const drawn = siteOptions({ ...options, hasDisaster: true }, changes)
  const faults = drawn.faults.filter((kind) => kind !== 'site-switch')
  // The simulated clients are their own transaction coordinators, so none would end the restored transactions.
  return { ...drawn, hasDisaster: false, faults, transactionEveryMs: 0, faultyMs }
}

/** Faults that keep all data, because these runs have partitions and controllers with a single replica. */
const CONVERGENCE_FAULTS: readonly BrokerFaultKind[] = [
  'kill',
  'restart',
  'power-loss',
  'stall',
  'isolate',
  'halves',
  'drain',
  'drain',
  'full-disk',
]
const CONVERGENCE_FAULT_PHASE_MS = 14_000

/** Runs the same seeds on brokers that start late and with differing files, and checks that the cluster converges. */
export function withConvergence(simulator: BrokerSimulator): BrokerSimulator {
  return { ...withChangedOptions(simulator, '--convergence', convergenceOptions), regressionSeeds: [] }
}

/** @param layout default: the one that the seed draws. */
export function convergenceOptions(options: BrokerSimOptions, layout?: Layout): BrokerSimOptions {
  const intent = drawIntentOptions(options.seed, layout)
  const standby = {
    brokerCounts: { A: 3, B: 3 },
    linkDelayMs: 5,
    retentionBytes: -1,
    hasGroup: false,
    hasStandbyOutage: false,
  }
  const hasSites = intent.layout === 'two-sites'
  return {
    ...options,
    intent,
    ...(hasSites && { sites: standby }),
    brokerCount: intent.brokers.length,
    controllerCount: intent.founderCount,
    topicCount: 1,
    partitionsPerTopic: Math.min(options.partitionsPerTopic, 2),
    tracksMetadataAge: false,
    segmentMs: 1000,
    producerCount: 1,
    produceEveryMs: 500,
    recordsMax: 1,
    valueBytesMax: 24,
    readEveryMs: 2000,
    faults: [...CONVERGENCE_FAULTS, ...(hasSites ? (['site-switch', 'site-switch', 'site-link-cut'] as const) : [])],
    faultEveryMs: Math.min(options.faultEveryMs, 2000),
    faultyMs: CONVERGENCE_FAULT_PHASE_MS,
  }
}

function withChangedOptions(
  simulator: BrokerSimulator,
  flags: string,
  change: (options: BrokerSimOptions) => BrokerSimOptions,
): BrokerSimulator {
  const draw: DrawOptions = (seed, hasJournal) => change(simulator.draw(seed, hasJournal))
  return { ...simulatorOf(`${simulator.flags} ${flags}`, draw), regressionSeeds: simulator.regressionSeeds }
}

function simulatorOf(flags: string, draw: DrawOptions): BrokerSimulator {
  const optionsOf = (seed: number): BrokerSimOptions =>
    SEEDS_WITHOUT_JOURNAL.get(flags)?.includes(seed) ? draw(seed, false) : draw(seed)
  return {
    flags,
    draw,
    command: `npm run sim -- ${flags}`,
    run: (seed, log) => simulateAndCheck(optionsOf(seed), log),
    optionsOf,
    regressionSeeds: [...REGRESSION_SEEDS.keys()],
  }
}

/** Runs a simulation and reports anomalies of the history as violations. */
export async function simulateAndCheck(
  options: BrokerSimOptions,
  log: ((line: string) => void) | null = null,
): Promise<BrokerSimReport> {
  const checker = new HistoryChecker('fsynced')
  const trace: SimTrace | null =
    log === null
      ? null
      : (timeMs, source, text) =>
          log(`${(timeMs / 1000).toFixed(3).padStart(8)}s ${source === null ? '' : `${source} `}${text}`)
  const report = await simulateBroker(options, { trace, history: (event) => checker.add(event) })
  // A disaster loses acknowledged records, so the simulation checks the recovery's promises instead of the history.
  // If records are removed, it compares each read with the committed batches.
  if (report.violation !== null || options.hasDisaster || options.hasRollback || removesRecords(options)) return report
  const { valid, anomalies } = checker.finish()
  if (valid) return report
  const found = anomalies
    .filter(({ illegal }) => illegal)
    .map(({ kind, count, examples }) => `${kind} ${count} times: ${examples[0]}`)
  return { ...report, violation: new InvariantViolation('history', found.join('; ')) }
}
