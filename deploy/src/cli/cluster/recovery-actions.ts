/** `stratalog cluster recover` and `stratalog partition recover`: print the plan, confirm it, and run it. */
import type { RecoveryPlan, RecoveryReport, RecoveryScope } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { type ConfigOptions, configInputs } from '../broker/config-inputs.ts'
import { usageError } from '../command-error.ts'
import { confirm } from '../confirm.ts'
import { printDocument, printDone } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { formatNameList } from '../output/waiting.ts'
import { type ClusterOptions, withClient } from './connect.ts'
import { renderPlan, renderReport, restartsEmpty } from './recovery-text.ts'

interface RecoverOptions extends ClusterOptions {
  readonly dryRun?: true
  readonly yes?: true
  readonly allowEmpty?: true
  /** The brokers that the operator expects to be lost. */
  readonly lost?: readonly number[]
}

/** A recovery through a running broker, or through a stopped broker's data directory. */
interface Recovery {
  plan(): Promise<RecoveryPlan>
  run(planId: string): Promise<RecoveryReport>
}

const NEXT_STEPS =
  'Replicas and controllers are restored as brokers join; `stratalog cluster health` shows the progress.'

export async function recoverCluster(options: RecoverOptions & ConfigOptions): Promise<void> {
  if (options.data === undefined && options.config === undefined && options.set === undefined) {
    await recoverThroughClient({ includesControllers: true }, options)
    return
  }
  const { withStoppedBroker } = await import('@stratalog/broker')
  await withStoppedBroker(configInputs(options), (recovery) =>
    recover(recovery, options, `Start the broker again. ${NEXT_STEPS}`),
  )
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
    await admin.listTopics()
    const recovery: Recovery = {
      plan: () => admin.recovery.plan(scope, callOptions),
      run: (planId) => admin.recovery.run(scope, planId, callOptions),
    }
    await recover(recovery, options, NEXT_STEPS)
  })
}

async function recover(recovery: Recovery, options: RecoverOptions, nextSteps: string): Promise<void> {
  const { output, dryRun } = options
  const plan = await recovery.plan()
  if (plan.controllers === null && plan.partitions.length === 0 && plan.resumedCount === 0) {
    const sentence = `nothing to recover: the controllers and ${pluralize(plan.unaffectedCount, 'partition')} have a majority`
    printDone(sentence, { recovered: false, plan }, output)
    return
  }
  if (output === 'table') writeOutput(renderPlan(plan))
  checkLostBrokers(plan, options.lost)
  if (dryRun) {
    printDocument({ recovered: false, plan }, () => '\nnothing was changed (--dry-run)\n', output)
    return
  }
  if (options.allowEmpty !== true) checkNoneRestartsEmpty(plan)
  await confirm(confirmationOf(plan), options.yes === true)
  const report = await recovery.run(plan.planId)
  printDocument(
    { recovered: true, plan, ...report },
    () => `${renderReport(report)}The recovery is complete. ${nextSteps}\n`,
    output,
  )
}

function checkLostBrokers({ lostBrokerIds }: RecoveryPlan, expectedIds: readonly number[] | undefined): void {
  // A resumed recovery no longer lists the brokers that it has fenced, so expected brokers may be missing.
  const unexpectedIds = lostBrokerIds.filter((id) => expectedIds !== undefined && !expectedIds.includes(id))
  if (unexpectedIds.length === 0) return
  const text = `${unexpectedIds.length === 1 ? 'broker' : 'brokers'} ${unexpectedIds.join(', ')} cannot be reached, but --lost does not name ${unexpectedIds.length === 1 ? 'it' : 'them'}`
  throw usageError(text, 'start every surviving broker, even if it only waits for the controllers')
}

function checkNoneRestartsEmpty({ partitions }: RecoveryPlan): void {
  const names = partitions.filter(restartsEmpty).map(({ topic, partition }) => `${topic}-${partition}`)
  if (names.length === 0) return
  const hint = 'start a broker that has a replica, or add --allow-empty to accept the loss'
  throw usageError(`${formatNameList(names)} would lose all records, so nothing was changed`, hint)
}

function confirmationOf({ lostBrokerIds }: RecoveryPlan): Parameters<typeof confirm>[0] {
  const precondition =
    lostBrokerIds.length === 0 ? '' : ` Make sure that no lost broker (${lostBrokerIds.join(', ')}) is still running.`
  return {
    warning: `\nThis can lose acknowledged records, and cannot be undone.${precondition}`,
    name: 'recover',
    declinedMessage: 'nothing was recovered',
  }
}
