/** `stratalog cluster balance`: shows and controls the balancing of replicas across brokers. */

import type { AdminClient, BalanceDescription, BalancePlan, BalanceStep, BrokerBalance } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { printDocument, printDone } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { type ClusterOptions, withClient } from './connect.ts'

interface BalanceCommandOptions extends ClusterOptions {
  readonly dryRun?: true
  readonly now?: true
  readonly pause?: true
  readonly resume?: true
  readonly wait?: true
}

export async function balanceCluster(options: BalanceCommandOptions): Promise<void> {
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

function renderBalance(description: BalanceDescription): string {
  return `${formatStatus(description)}\n${renderTable(BROKER_COLUMNS, description.brokers)}`
}

const STEP_COLUMNS: readonly Column<BalanceStep>[] = [
  leftColumn('PARTITION', ({ topic, partition }) => `${topic}-${partition}`),
  leftColumn('BROKERS', ({ from }) => from.join(',')),
  leftColumn('TO', ({ to }) => to.join(',')),
  rightColumn('TO COPY', ({ bytes }) => formatBytes(bytes)),
]

function renderPlan({ steps, stepCount, bytes }: BalancePlan, description: BalanceDescription): string {
  if (stepCount === 0) return `the cluster is balanced: there is nothing to move\n`
  const more = stepCount > steps.length ? `and ${pluralize(stepCount - steps.length, 'more step')}\n` : ''
  const head = `${pluralize(stepCount, 'step')}, ${formatBytes(bytes)} to be copied; ${formatStatus(description)}`
  return `${head}\n${renderTable(STEP_COLUMNS, steps)}${more}`
}
