/**
 * `npm run chaos`: runs a fault-injection scenario on real processes, prints a report, and exits with 1 on a violation.
 */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { smallDiskSkipReason, spawnWithSmallDisks } from '@stratalog/broker/testing'
import { Command, InvalidArgumentError, Option } from 'commander'
import { ADMIN_FAULTS } from './admin/admin-faults.ts'
import { ADMIN_BROKER_COUNT, renderAdminReport, runAdmin } from './admin/run-admin.ts'
import { runFailover } from './failover.ts'
import type { FaultRunOptions, FaultRunReport } from './fault-run.ts'
import { groupFaults } from './groups/group-faults.ts'
import { renderGroupReport } from './groups/groups-report.ts'
import { runGroups } from './groups/run-groups.ts'
import { HOST_FAULTS, runHosts } from './hosts/run-hosts.ts'
import { LIBRARY_NAMES, type LibraryName } from './libraries/client-library.ts'
import { DEFAULT_FAULTS } from './nemesis/faults.ts'
import { PROCESS_FAULTS } from './nemesis/process-faults.ts'
import { queueFaults } from './queues/queue-faults.ts'
import { renderQueueReport } from './queues/queues-report.ts'
import { runQueues } from './queues/run-queues.ts'
import { runLargeRepair } from './recovery/large-repair.ts'
import { DISASTERS, runRecovery } from './recovery/run-recovery.ts'
import { renderReport } from './report.ts'
import { runChaos } from './run-chaos.ts'
import { runServices } from './services/run-services.ts'
import { renderServiceReport } from './services/services-report.ts'
import { runTransactions } from './transactions/run-transactions.ts'
import { transactionFaults } from './transactions/transaction-faults.ts'
import { renderTransactionReport } from './transactions/transactions-report.ts'

interface Flags {
  readonly minutes: number
  readonly seed?: number
  readonly faults?: string
  readonly brokers: number
  readonly clients: readonly LibraryName[]
  readonly rounds?: number
  readonly rate: number
  readonly lossy?: number
  readonly scenario: (typeof SCENARIOS)[number]
  readonly idlePartitions?: number
  readonly members: number
  readonly partitions: number
  readonly records: number
  readonly sessionTimeout: number
  readonly input?: string
  readonly gib: number
  readonly out: string
  readonly keep: boolean
}

const SCENARIOS = [
  'chaos',
  'failover',
  'power-loss',
  'full-disk',
  'partitions',
  'admin',
  'hosts',
  'groups',
  'queues',
  'transactions',
  'services',
  'recovery',
  'large-repair',
] as const
/** Default number of idle partitions in the scenario `partitions`. */
const IDLE_PARTITION_COUNT = 10_000
/**
 * The default faults of the scenario `partitions`. `power-loss` is left out, because the disks in that scenario keep
 * unsynced data by default, which makes a power loss the same as killing all brokers.
 */
const DEFAULT_PARTITIONS_FAULTS = Object.keys(PROCESS_FAULTS).filter((name) => name !== 'power-loss')
/** The scenario `admin` copies its partitions all the time, so it writes little. */
const ADMIN_DEFAULTS = { brokers: ADMIN_BROKER_COUNT, rate: 16 }
const POWER_LOSS_ROUNDS = 50
const FAILOVER_ROUNDS = 30
/** Maximum time for a cluster to recover from any fault, ms. */
const HEALTH_TIMEOUT_MS = 180_000
const GROUPS_HEALTH_TIMEOUT_MS = 60_000
const SESSION_TIMEOUT_MS = 6000
/** Maximum time for a consumer group to become stable and make progress after the last fault. */
const GROUP_STABLE_TARGET_MS = 5000
const QUEUE_OPTIONS = { workerCount: 4, partitionCount: 2, lockMs: 3000, waitMsMax: 1000, rate: 40 }
const TRANSACTION_OPTIONS = {
  writerCount: 2,
  // The number of concurrent transactions per writer.
  laneCount: 4,
  pauseMs: 100,
  copierCount: 2,
  sessionTimeoutMs: SESSION_TIMEOUT_MS,
}
/** The scenario `services` runs three processes concurrently, so that rebalances move partitions between them. */
const SERVICE_OPTIONS = { serviceCount: 3, sessionTimeoutMs: 1000, rate: 200 }
const SERVICE_KILLS = 200
/** Approximate disk usage per written value, including its share of batch headers, indexes and history files. */
const DISK_BYTES_PER_VALUE = 700
const DISK_BYTES_MIN = 128 * 1024 * 1024
/** Set in the environment of a process that may mount disks. */
const MOUNT_NAMESPACE_VARIABLE = 'CHAOS_OWN_MOUNTS'
/** How long the producer of the `groups` scenario keeps writing after the last fault. */
const WRITE_AFTER_FAULTS_MS = 20_000

const program = new Command('chaos')
  .description('Runs a cluster of broker processes through faults under load, and checks its guarantees.')
  .option('--minutes <n>', 'duration of the fault phase', parsePositiveNumber, 2)
  .option('--seed <n>', 'seed of the fault plan; random by default', parseNonNegativeInteger)
  .option(
    '--faults <list>',
    `comma-separated, out of: ${joinNames(DEFAULT_FAULTS)}; admin: ${joinNames(ADMIN_FAULTS)}; hosts: ${joinNames(HOST_FAULTS)}; groups: ${joinNames(groupFaults(SESSION_TIMEOUT_MS))}; queues: ${joinNames(queueFaults(QUEUE_OPTIONS.lockMs))}; transactions: ${joinNames(transactionFaults(SESSION_TIMEOUT_MS))}; recovery: ${joinNames(DISASTERS)}`,
  )
  .option('--brokers <n>', `number of brokers; admin: ${ADMIN_DEFAULTS.brokers} by default`, parsePositiveNumber, 3)
  .option(
    '--clients <list>',
    `comma-separated client libraries, assigned to client processes in rotation: ${LIBRARY_NAMES.join(', ')}`,
    parseLibraryNames,
    ['stratalog'],
  )
  .option(
    '--rounds <n>',
    'number of faults to inject; services: number of kills; recovery: runs of each disaster',
    parsePositiveNumber,
  )
  .option(
    '--rate <n>',
    `values written per second; admin: ${ADMIN_DEFAULTS.rate} by default`,
    parsePositiveNumber,
    2000,
  )
  .option('--lossy <chance>', 'probability that a broker loses unsynced data at a power cut, 0..1', parseFraction)
  .addOption(
    new Option(
      '--scenario <name>',
      'chaos: all faults; failover: write gaps after leader failures and planned transfers; hosts: three hosts with two processes each; full-disk: disks fill up and empty, and all brokers restart; partitions: brokers with thousands of idle partitions are killed, paused and restarted; admin: moves and decommissions are cancelled and replaced while links are cut; groups: a consumer group under faults; queues: a work queue under faults; transactions: transactions over several partitions under faults; services: processes that read and write in transactions, killed 200 times; recovery: disasters that are resolved by following the runbook; large-repair: one flipped bit in a large partition',
    )
      .choices(SCENARIOS)
      .default('chaos'),
  )
  .option(
    '--idle-partitions <n>',
    `additional partitions that are written only occasionally; default: ${IDLE_PARTITION_COUNT} with --scenario partitions, else none`,
    parseNonNegativeInteger,
  )
  .option('--members <n>', 'groups: number of member processes', parsePositiveNumber, 8)
  .option('--partitions <n>', 'groups: partitions of the topic', parsePositiveNumber, 64)
  .option('--records <n>', 'groups: number of records to write', parsePositiveNumber, 1_000_000)
  .option('--session-timeout <ms>', 'groups: session timeout of the members', parsePositiveNumber, SESSION_TIMEOUT_MS)
  .option(
    '--input <dir>',
    'groups: directory of .log files whose lines are the records; default: the flights of the demo',
  )
  .option('--gib <n>', 'large-repair: size of the partition in GiB', parsePositiveNumber, 10)
  .option('--out <dir>', 'directory for data, logs and histories', join(import.meta.dirname, '../../../out/chaos'))
  .option('--keep', 'keep the output directory even without a violation', false)

process.exitCode = await main()

async function main(): Promise<number> {
  const flags = parseFlags()
  const { scenario, brokers: brokerCount, rounds } = flags
  const directory = resolve(flags.out)
  const log = (line: string): void => console.log(line)
  if (scenario === 'failover') return runFailover({ rounds: rounds ?? FAILOVER_ROUNDS, brokerCount, directory, log })
  if (scenario === 'recovery')
    return runRecovery(flags.faults?.split(',') ?? Object.keys(DISASTERS), rounds ?? 1, { directory, log })
  if (scenario === 'large-repair') return runLargeRepair(flags.gib * 2 ** 30, { directory, log }).then(() => 0)
  if (scenario === 'full-disk' && !hasMountNamespace()) {
    const reason = smallDiskSkipReason()
    if (reason === null) return await rerunInMountNamespace()
    log(`NO REAL DISKS: none can be mounted here (${reason}). The brokers' disks only simulate being full.`)
  }
  const seed = flags.seed ?? randomInt(2 ** 31)
  const replayHint = `to run it again: ${replayCommand(flags, seed)}`
  log(`seed ${seed}; ${replayHint}`)
  const common: FaultRunOptions = {
    seed,
    brokerCount,
    faultCount: rounds ?? Number.POSITIVE_INFINITY,
    durationMs: flags.minutes * 60_000,
    faults: flags.faults?.split(',') ?? null,
    isFixedOrder: false,
    healthTimeoutMs: HEALTH_TIMEOUT_MS,
    directory,
    log,
  }
  const scenarioRunners = { admin, hosts, groups, queues, transactions, services }
  const run = scenario in scenarioRunners ? scenarioRunners[scenario as keyof typeof scenarioRunners] : chaos
  const report = await run(flags, common)
  if (!report.valid) log(replayHint)
  else if (!flags.keep) await rm(directory, { recursive: true, force: true })
  return report.valid ? 0 : 1
}

function parseFlags(): Flags {
  if (program.parse().opts<Flags>().scenario === 'admin') {
    for (const [name, value] of Object.entries(ADMIN_DEFAULTS)) {
      if (program.getOptionValueSource(name) === 'default') program.setOptionValue(name, value)
    }
  }
  return program.opts<Flags>()
}

function hasMountNamespace(): boolean {
  return process.env[MOUNT_NAMESPACE_VARIABLE] === '1'
}

/** Reruns the same command with permission to mount disks that no other process sees. */
async function rerunInMountNamespace(): Promise<number> {
  const env = { ...process.env, [MOUNT_NAMESPACE_VARIABLE]: '1' }
  const child = spawnWithSmallDisks([...process.execArgv, ...process.argv.slice(1)], { stdio: 'inherit', env })
  const [status] = await once(child, 'exit')
  return status ?? 1
}

async function admin({ rate, clients: libraries }: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const report = await runAdmin({ ...options, rate, libraries })
  console.log(renderAdminReport(report))
  return report
}

async function hosts({ rate, clients: libraries }: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const report = await runHosts({ ...options, rate, libraries })
  console.log(renderReport(report, HOST_FAULTS))
  return report
}

async function groups(flags: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const { members, partitions, records, sessionTimeout, input, clients } = flags
  const report = await runGroups({
    ...options,
    healthTimeoutMs: GROUPS_HEALTH_TIMEOUT_MS,
    memberCount: members,
    libraries: clients,
    partitionCount: partitions,
    recordCount: records,
    rate: (records * 1000) / (options.durationMs + WRITE_AFTER_FAULTS_MS),
    sessionTimeoutMs: sessionTimeout,
    settleTargetMs: GROUP_STABLE_TARGET_MS,
    input: input === undefined ? null : resolve(input),
  })
  console.log(renderGroupReport(report))
  return report
}

async function queues(_: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const report = await runQueues({ ...options, ...QUEUE_OPTIONS, healthTimeoutMs: GROUPS_HEALTH_TIMEOUT_MS })
  console.log(renderQueueReport(report))
  return report
}

async function transactions({ clients: libraries }: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const healthTimeoutMs = GROUPS_HEALTH_TIMEOUT_MS
  const report = await runTransactions({ ...options, ...TRANSACTION_OPTIONS, libraries, healthTimeoutMs })
  console.log(renderTransactionReport(report))
  return report
}

async function services({ rounds = SERVICE_KILLS }: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const report = await runServices({ ...options, ...SERVICE_OPTIONS, killCount: rounds })
  console.log(renderServiceReport(report))
  return report
}

/**
 * The scenarios `chaos`, `power-loss`, `full-disk` and `partitions`, which differ in their faults, disks and idle
 * partitions.
 */
async function chaos(flags: Flags, options: FaultRunOptions): Promise<FaultRunReport> {
  const { scenario, lossy, rate, clients: libraries, rounds = POWER_LOSS_ROUNDS, idlePartitions = 0 } = flags
  const scenarioOptions = {
    chaos: { lossyChance: lossy ?? 0.3 },
    'power-loss': {
      faults: ['power-loss'],
      lossyChance: lossy ?? 1,
      faultCount: rounds,
      durationMs: Number.POSITIVE_INFINITY,
    },
    'full-disk': {
      faults: ['disks-fill'],
      lossyChance: 0,
      diskBytes: hasMountNamespace() ? diskBytesFor(flags) : null,
    },
    partitions: {
      faults: options.faults ?? DEFAULT_PARTITIONS_FAULTS,
      lossyChance: lossy ?? 0,
      idlePartitionCount: flags.idlePartitions ?? IDLE_PARTITION_COUNT,
    },
  }[scenario as 'chaos' | 'power-loss' | 'full-disk' | 'partitions']
  const report = await runChaos({ ...options, rate, libraries, idlePartitionCount: idlePartitions, ...scenarioOptions })
  console.log(renderReport(report))
  return report
}

/** Returns enough disk space for everything a run writes, plus the broker's low-space warning threshold. */
function diskBytesFor({ rate, minutes }: Flags): number {
  return Math.ceil(rate * (minutes + 1) * 60 * DISK_BYTES_PER_VALUE + DISK_BYTES_MIN)
}

function replayCommand(flags: Flags, seed: number): string {
  const { scenario, minutes, brokers, clients, rate, faults, rounds, lossy } = flags
  const { members, partitions, records, sessionTimeout, input, idlePartitions } = flags
  const groupFlags = { members, partitions, records, 'session-timeout': sessionTimeout, input }
  const commonFlags = { scenario, seed, minutes, brokers, clients, rate, faults, rounds, lossy }
  const scenarioFlags = scenario === 'groups' ? groupFlags : { 'idle-partitions': idlePartitions }
  const all = Object.entries({ ...commonFlags, ...scenarioFlags })
  return [
    'npm run chaos --',
    ...all.flatMap(([name, value]) => (value === undefined ? [] : [`--${name} ${value}`])),
  ].join(' ')
}

function joinNames(kinds: object): string {
  return Object.keys(kinds).join(', ')
}

function parseLibraryNames(text: string): readonly LibraryName[] {
  return text.split(',').map((name) => {
    const known = LIBRARY_NAMES.find((each) => each === name)
    if (known === undefined) throw new InvalidArgumentError(`valid clients are ${LIBRARY_NAMES.join(', ')}`)
    return known
  })
}

function parseNonNegativeInteger(text: string): number {
  const value = Number(text)
  if (!Number.isInteger(value) || value < 0) throw new InvalidArgumentError('must be a non-negative integer')
  return value
}

function parsePositiveNumber(text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new InvalidArgumentError('must be a positive number')
  return value
}

function parseFraction(text: string): number {
  const value = Number(text)
  if (!(value >= 0 && value <= 1)) throw new InvalidArgumentError('must be a number from 0 to 1')
  return value
}
