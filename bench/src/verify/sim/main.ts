/**
 * `npm run sim -- --broker`: runs seeds of the whole-broker simulation, prints their statistics, and exits with 1 if an
 * invariant was violated.
 *
 * - `--power-losses R`: all brokers lose power simultaneously under load, R times in total.
 * - `--every-fault`: any four consecutive seeds cover every kind of fault.
 * - `--partitions N`: uses N partitions.
 * - `--transactions`: clients also write transactions.
 * - `--hanging-disks`: every seed has disks that hang and then fail.
 * - `--repairs`: different batches are corrupted on several replicas of a partition.
 * - `--moves`: moves are cancelled and replaced, and their brokers decommissioned, while the controllers are cut off.
 * - `--disasters`: a majority of the controllers or of some partitions is lost, and the cluster is recovered.
 * - `--tiering`: topics keep their history in a bucket, which has faults too.
 * - `--rollbacks`: with `--tiering`, all brokers are restored from snapshots, while the bucket stays.
 * - `--every-bucket-fault`: like `--tiering`, on a small cluster with frequent moves and every fault of the bucket.
 * - `--schemas`: clients use the schema registry instead of producing records.
 * - `--keys`: clients also read and append by key.
 * - `--convergence`: brokers start late and with differing files, and the cluster must reach its desired state.
 * - `--sites`: the cluster has a standby site, which is cut off, lost, switched to and promoted.
 * - `--site-losses`: the active site is restored from snapshots, or replaced by a promotion while both have a bucket.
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
  withHangingDisks,
  withInterruptedMoves,
  withKeys,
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
  const withFlips = values.repairs ? withRepairs(withDisks) : withDisks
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
