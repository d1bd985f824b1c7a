/**
 * `npm run sim -- --broker`: runs seeds of the whole-broker simulation, prints their statistics, and exits with 1 if an
 * invariant was violated.
 *
 * - `--power-losses R`: all brokers lose power simultaneously under load, R times in total.
 * - `--every-fault`: any four consecutive seeds cover every kind of fault.
 * - `--partitions N`: N mostly idle partitions, instead of one to six busy ones. Faults last at most 20 virtual
 *   seconds, and recovery gets one more second per idle partition.
 * - `--transactions`: six more clients write transactions, three of them to a compacted topic. Each is its own
 *   coordinator; some give up, and some repeat batches and markers late.
 * - `--hanging-disks`: a third of the faults are disks that hang, then fail.
 * - `--disk-outages`: after five seconds of faults, every seed has a disk that hangs, crawls or refuses writes.
 * - `--lost-journals`: half of the faults delete or corrupt the journal of one broker, while it runs or after a power
 *   loss.
 * - `--moves`: on five or six brokers, half of the faults start a move, cut brokers off from the controllers at one of
 *   its steps, and then cancel or replace it, or decommission one of its brokers. Half of the seeds begin at the
 *   previous feature level. Not with `--repairs` or `--disasters`.
 * - `--repairs`: half of the faults corrupt a different batch on several or all replicas of a partition. No disk is
 *   lost.
 * - `--disasters`: after the faults, a majority of the controllers or of some partitions is lost. The recovery runs
 *   while survivors crash, and then the lost brokers return.
 * - `--tiering`: topics are tiered, with objects of a few KiB and a delete delay of seconds. Records are deleted,
 *   expire and are compacted, topics are forked, and consumers keep rereading from the start. With `--disasters`, the
 *   bucket counts as a survivor.
 * - `--rollbacks`: with `--tiering`: all brokers are restored from snapshots while the bucket stays, and write other
 *   records at the same offsets. An operator then overwrites the histories that are reported as diverged. Like
 *   `--tiering --disasters`, it has no transactions, compaction or forks.
 * - `--every-bucket-fault`: like `--tiering`, on a small cluster with frequent moves and every fault of the bucket.
 * - `--keys`: clients also read, append conditionally and delete a few keys, which producers and transactions write
 *   too. Requests and responses are lost, and requests arrive after their retries. The index is briefly disabled, and
 *   its store is slow, fails, and loses rows.
 * - `--convergence`: two to six brokers in several layouts of racks, hosts, disks and sites start late, and one has a
 *   shorter retention. Topics, replication factors, assignments, controllers and members change during the faults. The
 *   cluster must then match a model of its desired state and stop moving, and never claim a tolerance that the model
 *   denies. Not with other options.
 * - `--sites`: four to seven brokers in two sites. Not with other options.
 * - `--site-losses`: two sites lose the end of their history: by a rollback of the active site, or a promotion with a
 *   bucket. Not with other options.
 * - `--schemas`: instead of producers, clients register, read and delete schemas through random brokers, for 15 virtual
 *   seconds. Responses of the registry's leader are lost, its pages are small, and days pass so that its topic is
 *   compacted. Not with `--tiering` or `--transactions`.
 */
import { parseArgs } from 'node:util'
import { runSimCommand } from '@stratalog/broker/simulation'
import {
  type BrokerSimulator,
  brokerSimulator,
  DRAWN_PARTITIONS_MAX,
  everyBucketFaultSimulator,
  everyFaultSimulator,
  powerLossSimulator,
  withConvergence,
  withDisasters,
  withDiskOutages,
  withHangingDisks,
  withInterruptedMoves,
  withKeys,
  withLostJournals,
  withPartitions,
  withRepairs,
  withRollbacks,
  withSchemas,
  withSiteLosses,
  withSites,
  withTiering,
  withTransactions,
} from './simulator.ts'

const OPTIONS = {
  'power-losses': { type: 'string' },
  'every-fault': { type: 'boolean' },
  partitions: { type: 'string' },
  transactions: { type: 'boolean' },
  'hanging-disks': { type: 'boolean' },
  'disk-outages': { type: 'boolean' },
  'lost-journals': { type: 'boolean' },
  repairs: { type: 'boolean' },
  moves: { type: 'boolean' },
  disasters: { type: 'boolean' },
  rollbacks: { type: 'boolean' },
  tiering: { type: 'boolean' },
  'every-bucket-fault': { type: 'boolean' },
  schemas: { type: 'boolean' },
  keys: { type: 'boolean' },
  sites: { type: 'boolean' },
  'site-losses': { type: 'boolean' },
  convergence: { type: 'boolean' },
} as const

/** Separates this command's options from the remaining arguments. */
function parse(args: string[]) {
  const { values, tokens } = parseArgs({ args, options: OPTIONS, strict: false, tokens: true })
  const optionIndexes = tokens.flatMap((token) => {
    if (token.kind !== 'option' || !(token.name in OPTIONS)) return []
    return token.value === undefined || token.inlineValue ? [token.index] : [token.index, token.index + 1]
  })
  return { values, rest: args.filter((_, index) => !optionIndexes.includes(index)) }
}

function integerOption(name: keyof typeof OPTIONS, value: unknown, min: number): number {
  const number = /^\d+$/.test(String(value)) ? Number(value) : Number.NaN
  if (Number.isSafeInteger(number) && number >= min) return number
  console.error(`--${name} must be an integer of at least ${min}`)
  process.exit(2)
}

const { values, rest: remainingArgs } = parse(process.argv.slice(2).filter((each) => each !== '--'))
const { partitions, transactions, 'power-losses': powerLosses, 'every-fault': everyFault } = values
const isTiered = values.tiering || values['every-bucket-fault']
if (values.rollbacks && (!isTiered || values.disasters)) {
  console.error('--rollbacks needs --tiering, and cannot be combined with --disasters')
  process.exit(2)
}
if (values.moves && (values.disasters || values.repairs || values.rollbacks)) {
  console.error('--moves cannot be combined with --disasters, --repairs or --rollbacks')
  process.exit(2)
}
if (values['lost-journals'] && (values.disasters || values.repairs || values.rollbacks)) {
  console.error('--lost-journals cannot be combined with --disasters, --repairs or --rollbacks')
  process.exit(2)
}
if (isTiered && transactions && (values.disasters || values.rollbacks)) {
  console.error('with --tiering, --transactions cannot be combined with --disasters or --rollbacks')
  process.exit(2)
}
if (values.schemas && (isTiered || transactions)) {
  console.error('--schemas cannot be combined with --tiering or --transactions')
  process.exit(2)
}
if (values.keys && (isTiered || values.schemas || values.disasters || transactions)) {
  console.error('--keys cannot be combined with --tiering, --schemas, --disasters or --transactions')
  process.exit(2)
}
for (const own of ['sites', 'site-losses', 'convergence'] as const) {
  if (!values[own] || Object.keys(OPTIONS).every((name) => name === own || !(name in values))) continue
  console.error(`--${own} draws its own workloads and faults, and cannot be combined with options that select them`)
  process.exit(2)
}
const withCommandLineOptions = (base: BrokerSimulator): BrokerSimulator => {
  if (values.sites) return withSites(base)
  if (values['site-losses']) return withSiteLosses(base)
  if (values.convergence) return withConvergence(base)
  const withMoves = values.moves ? withInterruptedMoves(base) : base
  const keyed = values.keys ? withKeys(withMoves) : withMoves
  const withWorkload = values.schemas ? withSchemas(keyed) : keyed
  const tiered = values.tiering ? withTiering(withWorkload) : withWorkload
  const withDisks = values['hanging-disks'] ? withHangingDisks(tiered) : tiered
  const withOutages = values['disk-outages'] ? withDiskOutages(withDisks) : withDisks
  const withJournals = values['lost-journals'] ? withLostJournals(withOutages) : withOutages
  const withFlips = values.repairs ? withRepairs(withJournals) : withJournals
  const restored = values.rollbacks ? withRollbacks(withFlips) : withFlips
  const simulator = values.disasters ? withDisasters(restored) : restored
  const withPartitionCount =
    partitions === undefined
      ? simulator
      : withPartitions(simulator, integerOption('partitions', partitions, DRAWN_PARTITIONS_MAX))
  return transactions ? withTransactions(withPartitionCount) : withPartitionCount
}
if (values['every-bucket-fault']) await runSimCommand(withCommandLineOptions(everyBucketFaultSimulator), remainingArgs)
else if (powerLosses === undefined)
  await runSimCommand(withCommandLineOptions(everyFault ? everyFaultSimulator : brokerSimulator), remainingArgs)
else {
  const count = integerOption('power-losses', powerLosses, 1)
  const isEnough = ({ faults }: { readonly faults: ReadonlyMap<string, number> }): boolean =>
    (faults.get('power-loss-all') ?? 0) >= count
  await runSimCommand({ ...withCommandLineOptions(powerLossSimulator), isEnough }, [
    '--minutes',
    'Infinity',
    ...remainingArgs,
  ])
}
