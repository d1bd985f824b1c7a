/** `stratalog cluster recover`, `partition recover` and `site promote`: print the plan, confirm it, and run it. */
import type { RecoveryPlan, RecoveryReport, RecoveryScope } from '@stratalog/client'
import { isStratalogError, pluralize, StratalogError } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import type { ConfigOptions } from '../broker/config-inputs.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { formatNameList } from '../output/waiting.ts'
import { type ClusterOptions, withClient } from './connect.ts'
import { renderPlan, renderReport, restartsEmpty } from './recovery-text.ts'

interface RecoverOptions extends ClusterOptions<'dryRun' | 'yes' | 'allowEmpty' | 'ignoreBucket'> {
  /** The brokers that the operator expects to be lost. */
  readonly lost?: readonly number[]
  readonly promotedSite?: string
}

type Choices = Pick<RecoveryScope, 'ignoresBucket' | 'promotedSite'>

/** A recovery through a running broker, or through a stopped broker's data directory. */
interface Recovery {
  plan(choices: Choices): Promise<RecoveryPlan>
  /** Absent for a running broker, whose settings are known to be right. */
  listeningBrokers?(brokerIds: readonly number[]): Promise<number[]>
  run(planId: string, choices: Choices): Promise<RecoveryReport>
}

const NEXT_STEPS =
  'Replicas and controllers are restored as brokers join; `stratalog cluster health` shows the progress.'

const PROMOTION_BEGINS =
  'The promotion is starting. Interrupting this command does not cancel it; run the command again.'
const LOGGED_REPORT =
  'If an earlier promotion printed no report, search the logs of its brokers for "a recovery has" to find the lowered offsets and incomplete transactions.'

export async function recoverCluster(options: RecoverOptions & ConfigOptions): Promise<void> {
  if (options.data === undefined && options.config === undefined && options.set === undefined) {
    return await recoverThroughClient({ includesControllers: true }, options)
  }
  const { withStoppedHost } = await import('./stopped-host-recovery.ts')
  await withStoppedHost(options, (recovery) => recover(recovery, options, `Start the broker again. ${NEXT_STEPS}`))
}

export async function promoteSite(site: string, options: RecoverOptions & ConfigOptions): Promise<void> {
  await recoverCluster({ ...options, promotedSite: site })
}

export async function recoverPartitions(
  topic: string | undefined,
  partitions: readonly number[] | undefined,
  options: RecoverOptions,
): Promise<void> {
  await recoverThroughClient({ topic, partitions }, options)
}

function recoverThroughClient(scope: RecoveryScope, options: RecoverOptions): Promise<void> {
  const callOptions = { timeoutMs: options.timeout }
  return withClient(options, async ({ admin }) => {
    // This fails within the usual timeout if no broker serves clients. The recovery's own calls wait much longer.
    await admin.listTopics().catch((error: unknown) => {
      throw scope.includesControllers ? withStoppedBrokerHint(error) : error
    })
    const recovery: Recovery = {
      plan: (choices) => admin.recovery.plan({ ...scope, ...choices }, callOptions),
      run: (planId, choices) => admin.recovery.run({ ...scope, ...choices }, planId, callOptions),
    }
    await recover(recovery, options, NEXT_STEPS)
  })
}

function withStoppedBrokerHint(error: unknown): unknown {
  if (!isStratalogError(error) || !error.retriable) return error
  const hint = `A broker that has restarted without the controllers, or has stale metadata, serves no clients. Stop one, and run this command on its host with --config and --data. ${error.hint}`
  return new StratalogError(error.code, error.message, { cause: error, hint })
}

async function recover(recovery: Recovery, options: RecoverOptions, nextSteps: string): Promise<void> {
  const { output, dryRun, promotedSite } = options
  const choices = { ignoresBucket: options.ignoreBucket === true, promotedSite }
  const siteText = promotedSite === undefined ? '' : `Site ${promotedSite} is active. `
  const isPromotionText = promotedSite !== undefined && output === 'table'
  const plan = await recovery.plan(choices)
  const keepsMetadata = plan.controllers === null && plan.promotion === undefined
  if (keepsMetadata && plan.partitions.length === 0 && plan.resumedCount === 0) {
    const sentence = `nothing to recover: the controllers and ${pluralize(plan.unaffectedCount, 'partition')} have a majority`
    printDone(sentence, { recovered: false, plan }, output)
    if (isPromotionText) writeOutput(`${siteText}${LOGGED_REPORT}\n`)
    return
  }
  checkNoneListens((await recovery.listeningBrokers?.(plan.lostBrokerIds)) ?? [], options.lost)
  if (output === 'table') writeOutput(renderPlan(plan))
  checkLostBrokers(plan, options.lost)
  if (dryRun) {
    printDocument({ recovered: false, plan }, () => '\nnothing was changed (--dry-run)\n', output)
    return
  }
  if (options.allowEmpty !== true) checkNoneRestartsEmpty(plan)
  await confirm(confirmationOf(plan), options.yes === true)
  if (isPromotionText) writeOutput(`\n${PROMOTION_BEGINS}\n`)
  const report = await recovery.run(plan.planId, choices)
  printDocument(
    { recovered: true, plan, ...report },
    () => `${renderReport(report, plan)}The recovery is complete. ${siteText}${nextSteps}\n`,
    output,
  )
}

/** A proxy may accept connections for a broker that is lost, so `--lost` overrides this check. */
function checkNoneListens(listeningIds: readonly number[], expectedIds: readonly number[] = []): void {
  const ids = listeningIds.filter((id) => !expectedIds.includes(id))
  if (ids.length === 0) return
  throw usageError(
    `no response from ${brokersText(ids)}, whose peer port accepts connections`,
    "give this broker's usual settings with --config, including those for TLS; if they are right, name the lost brokers with --lost",
  )
}

function brokersText(ids: readonly number[]): string {
  return `${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')}`
}

function checkLostBrokers(
  { lostBrokerIds, survivorIds }: RecoveryPlan,
  expectedIds: readonly number[] | undefined,
): void {
  const runningIds = survivorIds.filter((id) => expectedIds?.includes(id))
  if (runningIds.length > 0)
    throw usageError(`--lost names the surviving ${brokersText(runningIds)}`, 'stop a broker that must count as lost')
  // A resumed recovery no longer lists the brokers that it has fenced, so expected brokers may be missing.
  const unexpectedIds = lostBrokerIds.filter((id) => expectedIds !== undefined && !expectedIds.includes(id))
  if (unexpectedIds.length === 0) return
  const text = `${brokersText(unexpectedIds)} cannot be reached, but --lost does not name ${unexpectedIds.length === 1 ? 'it' : 'them'}`
  throw usageError(text, 'start every surviving broker, even if it only waits for the controllers')
}

function checkNoneRestartsEmpty({ partitions }: RecoveryPlan): void {
  const names = partitions.filter(restartsEmpty).map(({ topic, partition }) => `${topic}-${partition}`)
  if (names.length === 0) return
  const hint = 'start a broker that has a replica, or add --allow-empty to accept the loss'
  throw usageError(`${formatNameList(names)} would lose all records, so nothing was changed`, hint)
}

function confirmationOf({ lostBrokerIds, promotion }: RecoveryPlan): Parameters<typeof confirm>[0] {
  const precondition =
    lostBrokerIds.length === 0 ? '' : ` Make sure that no lost broker (${lostBrokerIds.join(', ')}) is still running.`
  return {
    warning: `\nThis can lose acknowledged records, and cannot be undone.${precondition}`,
    name: promotion === undefined ? 'recover' : 'promote',
    declinedMessage: 'nothing was recovered',
  }
}
