/** The subcommands of `stratalog cluster`. */

import type {
  AdminClient,
  BalanceDescription,
  BalancePlan,
  BalanceStep,
  BrokerBalance,
  ClusterDescription,
  FeatureLevelChange,
  PartitionCounts,
  QuorumDescription,
} from '@stratalog/client'
import { pluralize, StratalogError } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { REPLICA_COLUMNS } from '../partition/replica-table.ts'
import { brokerColumns, brokersUpText, stateOf } from './broker-table.ts'
import { type ClusterOptions, withClient } from './connect.ts'
import { incidentsAndCauses, readerAreaOf, renderProblems } from './health-text.ts'
import { problemText } from './problem-text.ts'

const UNKNOWN = '-'

const BROKER_COLUMNS: readonly Column<BrokerBalance>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('RACK', ({ rack }) => rack || UNKNOWN),
  rightColumn('REPLICAS', ({ replicaCount }) => replicaCount),
  rightColumn('LEADS', ({ leaderCount }) => leaderCount),
  rightColumn('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  rightColumn('WRITTEN', ({ writtenBytesPerSecond }) => `${formatBytes(writtenBytesPerSecond)}/s`),
  rightColumn('FREE', ({ diskBytes, diskFreeBytes }) =>
    diskBytes === null || diskFreeBytes === null
      ? UNKNOWN
      : `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`,
  ),
]

const STEP_COLUMNS: readonly Column<BalanceStep>[] = [
  leftColumn('PARTITION', ({ topic, partition }) => `${topic}-${partition}`),
  leftColumn('BROKERS', ({ from }) => from.join(',')),
  leftColumn('TO', ({ to }) => to.join(',')),
  rightColumn('TO COPY', ({ bytes }) => formatBytes(bytes)),
]

export async function showCluster(options: ClusterOptions): Promise<void> {
  const cluster = await withClient(options, ({ admin }) => admin.describeCluster())
  printDocument(cluster, () => renderCluster(cluster), options.output)
}

/**
 * Prints the root causes of all problems. Errors: `UNHEALTHY` (exit status 6) if the cluster itself has a problem.
 * Incidents and the problems of consumers, tables and the standby site are printed but do not fail the check, so that
 * they do not block a broker restart.
 */
export async function checkHealth(options: ClusterOptions): Promise<void> {
  const cluster = await withClient(options, ({ admin }) => admin.describeCluster({ checksBucket: true }))
  // `causes` has one entry per root cause, and `problems` describes the symptoms.
  const { causes, problems, brokers, clusterId, partitions, notices, incidents, tolerance } = cluster
  const listed = incidentsAndCauses(cluster)
  const unreachable = brokers
    .filter(({ state, standby }) => state === 'unreachable' && !standby)
    .map(({ brokerId }) => brokerId)
  const isUnhealthy =
    problems.length > 0 || unreachable.length > 0 || causes.some((each) => readerAreaOf(each) === null)
  const summary = {
    healthy: !isUnhealthy,
    clusterId,
    brokerCount: brokers.length,
    partitions,
    ...(tolerance && { tolerance }),
    notices,
    problems: causes,
    incidents,
  }
  if (isUnhealthy) {
    if (options.output !== 'table') printDone('', summary, options.output)
    else writeOutput(`${listed.length > 0 ? `${renderProblems(listed, Date.now())}\n` : ''}${renderRemarks(cluster)}`)
    throw unhealthyError(cluster, unreachable)
  }
  const notRunning = brokers.filter(({ state }) => state !== 'running')
  const states = notRunning.map(
    (each) => `${each.standby ? 'standby broker ' : ''}${each.brokerId} is ${stateOf(each)}`,
  )
  const counts = `${brokersUpText(brokers)}, ${pluralize(partitions.total, 'partition')}`
  printDone(`healthy: ${counts}${states.length === 0 ? '' : `; ${states.join(', ')}`}`, summary, options.output)
  if (options.output !== 'table') return
  writeOutput(renderRemarks(cluster))
  if (listed.length > 0) writeOutput(`\n${renderProblems(listed, Date.now())}`)
}

function renderRemarks({ tolerance, notices }: ClusterDescription): string {
  const lines = [...(tolerance ? [toleranceText(tolerance)] : []), ...notices.map((notice) => `notice: ${notice}`)]
  return lines.map((line) => `${escapeLine(line)}\n`).join('')
}

function toleranceText({ brokers, hosts, zones }: NonNullable<ClusterDescription['tolerance']>): string {
  const counts = [
    pluralize(brokers, 'broker'),
    pluralize(hosts, 'host'),
    ...(zones === null ? [] : [pluralize(zones, 'zone')]),
  ]
  return `tolerates the failure of: ${counts.join(', ')}`
}

function unhealthyError(cluster: ClusterDescription, unreachable: readonly number[]): CommandError {
  const { causes, problems, untoldProblemCount, partitions } = cluster
  const clusterProblems = causes.filter((each) => readerAreaOf(each) === null)
  const clusterProblemTitles = clusterProblems.map(({ title }) => title)
  const [worst] = clusterProblems
  const symptoms = problems.length > 0 ? problems : unreachable.map((id) => `broker ${id} cannot be reached`)
  // A caller without Describe on the cluster receives no causes.
  const text =
    clusterProblemTitles.length > 0 ? problemText(clusterProblemTitles) : problemText(symptoms, untoldProblemCount)
  return new CommandError(
    'UNHEALTHY',
    `${text} (partitions: ${partitionText(partitions)})`,
    worst?.command && (worst.kind === 'intent-unmet' || partitions.leaderless + partitions.underReplicated === 0)
      ? `run \`${worst.command}\``
      : 'see `stratalog partition list --problems` and the logs of the brokers named',
    EXIT_STATUS.unhealthy,
    {
      unreachableBrokers: unreachable.join(','),
      leaderlessPartitions: String(partitions.leaderless),
      underReplicatedPartitions: String(partitions.underReplicated),
    },
  )
}

/**
 * Raises the feature level. The default target is the highest level that any broker supports. If some brokers do not
 * support it, the error names them.
 */
export async function upgradeCluster(options: ClusterOptions<'dryRun'> & { readonly level?: number }): Promise<void> {
  const { dryRun: validateOnly = false, output } = options
  await withClient(options, async ({ admin }) => {
    const cluster = await admin.describeCluster()
    const featureLevel = options.level ?? Math.max(...cluster.brokers.map((broker) => broker.featureLevelMax))
    // A controller that does not know the level cannot name the other brokers.
    const older = cluster.brokers
      .filter((broker) => broker.featureLevelMax < featureLevel)
      .map(({ brokerId }) => brokerId)
    if (older.includes(cluster.controllerId!)) {
      const message = `the cluster stays at feature level ${cluster.featureLevel}, because these brokers do not support level ${featureLevel}: ${older.join(', ')}`
      throw new StratalogError('FEATURE_UPDATE_FAILED', message)
    }
    const preview = await admin.upgradeCluster({ featureLevel, validateOnly: true })
    if (output === 'table') for (const sentence of preview.changes ?? []) writeOutput(`${escapeLine(sentence)}\n`)
    const change = validateOnly ? preview : await admin.upgradeCluster({ featureLevel })
    printDone(upgradeSentence(change, validateOnly), { ...change, validateOnly }, output)
  })
}

function upgradeSentence({ featureLevel, previousFeatureLevel }: FeatureLevelChange, validateOnly: boolean): string {
  if (featureLevel === previousFeatureLevel) return `the cluster is already at feature level ${featureLevel}`
  if (validateOnly) return `the cluster can be upgraded from feature level ${previousFeatureLevel} to ${featureLevel}`
  return `the cluster was upgraded from feature level ${previousFeatureLevel} to ${featureLevel}; this cannot be undone`
}

export async function showQuorum(options: ClusterOptions): Promise<void> {
  const quorum = await withClient(options, ({ admin }) => admin.describeQuorum())
  printDocument(quorum, () => renderQuorum(quorum), options.output)
}

function renderCluster(cluster: ClusterDescription): string {
  const head = renderPairs([
    ['cluster', cluster.clusterId],
    ['founding id', cluster.foundingId ?? `not reported by broker ${cluster.brokerId}`],
    ['controller', cluster.controllerId === null ? 'none known' : `broker ${cluster.controllerId}`],
    ['served by', `broker ${cluster.brokerId}, version ${cluster.version}`],
    ['feature level', levelText(cluster)],
    ['partitions', partitionText(cluster.partitions)],
    ['health', healthText(cluster)],
    ...cluster.incidents.map(({ problem }): [string, string] => ['incident', problem.title]),
    ...cluster.notices.map((notice): [string, string] => ['note', notice]),
  ])
  return `${head}\n${renderTable(brokerColumns(cluster.brokers), cluster.brokers)}`
}

function healthText({ causes, problems, untoldProblemCount }: ClusterDescription): string {
  if (causes.length > 0) return problemText(causes.map(({ title }) => title))
  return problems.length === 0 ? 'no known problems' : problemText(problems, untoldProblemCount)
}

function levelText({ featureLevel, brokers }: ClusterDescription): string {
  const supportedByAll = Math.min(...brokers.map(({ featureLevelMax }) => featureLevelMax))
  return supportedByAll > featureLevel
    ? `${featureLevel}; every broker supports ${supportedByAll}: see \`stratalog cluster upgrade\``
    : String(featureLevel)
}

function partitionText({ total, leaderless, underReplicated, moving }: PartitionCounts): string {
  return `${total}, of which ${leaderless} without a leader, ${underReplicated} under-replicated, ${moving} moving`
}

function renderQuorum({ leaderId, leaderEpoch, highWatermark, voters, observers }: QuorumDescription): string {
  const head = renderPairs([
    ['leader', leaderId === null ? 'none known' : `broker ${leaderId}`],
    ['leader epoch', String(leaderEpoch)],
    ['high watermark', String(highWatermark)],
  ])
  return `${head}\n${renderTable(REPLICA_COLUMNS, [...voters, ...observers])}`
}

/** `stratalog cluster balance`: shows and controls the balancing of replicas across brokers. */
export async function balanceCluster(
  options: ClusterOptions<'dryRun' | 'now' | 'pause' | 'resume' | 'wait'>,
): Promise<void> {
  const { dryRun, now, pause, resume, wait, output } = options
  await withClient(options, async ({ admin: { balance } }) => {
    if (pause) await balance.pause()
    if (resume) await balance.resume()
    if (now) await balance.start()
    if (wait) await waitUntilDone(pendingBalance(balance))
    const description = await balance.describe({ withPlan: dryRun })
    const { plan } = description
    if (plan !== null) printDocument(description, () => renderPlan(plan, description), output)
    else if (wait) printDone('the cluster is balanced', description, output)
    else if (pause || resume || now) printDone(formatStatus(description), description, output)
    else printDocument(description, () => renderBalance(description), output)
  })
}

/** The wait condition that is met when no balancing round is in progress. */
function pendingBalance(balance: AdminClient['balance']): PendingChange<BalanceDescription> {
  return {
    poll: async () => {
      const description = await balance.describe()
      return description.state === 'idle' && description.movingCount === 0 ? description : null
    },
    explain: async () => {
      const { state, obstacle, movingCount } = await balance.describe()
      if (state === 'paused') {
        return { reason: 'balancing is paused', hint: 'resume it with `stratalog cluster balance --resume`' }
      }
      if (obstacle !== null) return { reason: obstacle, hint: null }
      return { reason: `${pluralize(movingCount, 'partition')} being moved`, hint: null }
    },
  }
}

function formatStatus({ state, obstacle, movingCount }: BalanceDescription): string {
  const moving = movingCount === 0 ? '' : `; ${pluralize(movingCount, 'partition')} being moved`
  switch (state) {
    case 'idle':
      return `automatic balancing starts when a broker joins or leaves${moving}`
    case 'balancing':
      return `the cluster is being balanced${moving}`
    case 'waiting':
      return `balancing is waiting: ${obstacle}${moving}`
    case 'paused':
      return `balancing is paused${moving}`
  }
}

function renderBalance(description: BalanceDescription): string {
  return `${formatStatus(description)}\n${renderTable(BROKER_COLUMNS, description.brokers)}`
}

function renderPlan({ steps, stepCount, bytes }: BalancePlan, description: BalanceDescription): string {
  if (stepCount === 0) return `the cluster is balanced: there is nothing to move\n`
  const more = stepCount > steps.length ? `and ${pluralize(stepCount - steps.length, 'more step')}\n` : ''
  const head = `${pluralize(stepCount, 'step')}, ${formatBytes(bytes)} to be copied; ${formatStatus(description)}`
  return `${head}\n${renderTable(STEP_COLUMNS, steps)}${more}`
}
