/**
 * Completes an import while Kafka is idle. Each step can be repeated, so the same command continues after a failure.
 * Invariant: a topic counts as imported only if Kafka was idle from before its last copy until after its verification.
 */
import { delay } from '@stratalog/client'
import { mapConcurrently } from '@stratalog/proto'
import { summarizeProblems } from '../backup/backup-summary.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { CommandError } from '../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../diagnostics/exit-status.ts'
import type { TopicCopier } from './copy-topics.ts'
import { type AllBounds, endsOf, findActivity, listed, readBounds } from './import-checks.ts'
import { findTopic, type ImportContext, selectSource, type TargetTopic } from './import-plan.ts'
import type { SourceAccess, SourceGroup } from './source-state.ts'
import { verifyPartition } from './verify-topic.ts'
import { missingOffsets, writeAccess, writeGroups } from './write-state.ts'
import { removeStaged, type WriteOptions, writeTopics } from './write-topics.ts'
import { WrittenState } from './written-state.ts'

export interface ImportPlan {
  readonly topics: readonly TargetTopic[]
  readonly groups: readonly SourceGroup[]
  readonly access: SourceAccess
  readonly bounds: AllBounds
  /** The `performance.now()` time of `bounds`. */
  readonly boundsMs: number
}

export interface CutoverOptions extends WriteOptions {
  readonly copier: TopicCopier
  /** Copies the schemas. */
  readonly beforeWrite: () => Promise<void>
}

/** End offsets must stay unchanged for this long before the target is changed. */
const IDLE_MS = 1000

/** Returns what is left to do. Errors: BLOCKED; INCOMPLETE; those of Kafka, the stage and the target. */
export async function cutOver(context: ImportContext, plan: ImportPlan, options: CutoverOptions): Promise<string[]> {
  const { client, kafka, stage } = context
  const { signal } = kafka
  const topics = plan.topics.filter(({ isImported }) => !isImported)
  await assertIdle(context, plan, 'nothing was changed in the target')
  const earlier = await WrittenState.read(context, plan.topics)
  await assertNoMembers(context, earlier.newOffsets(plan.groups))
  for (const failure of (await options.copier.copy(topics, true)).values()) throw failure
  await delay(Math.max(0, plan.boundsMs + IDLE_MS - performance.now()), signal)
  await assertIdle(context, plan, 'nothing was changed in the target')
  await options.beforeWrite()
  if (topics.length > 0) await writeTopics(context, topics, options)
  const partitions = topics.flatMap((topic) =>
    plan.bounds.get(topic.source.name)!.map((bounds, partition) => ({ topic, partition, bounds })),
  )
  const differences = await mapConcurrently(partitions, REQUESTS_IN_FLIGHT_MAX, ({ topic, partition, bounds }) =>
    verifyPartition(context, topic, partition, bounds),
  )
  const groups = await assertIdle(context, plan, 'keep the clients away from the target')
  assertVerified(differences.filter((each) => each !== null))
  for (const { source } of topics) {
    const topicId = (await findTopic(client, source.name, signal))!.topicId.toString('hex')
    const imported = { topicId, endOffsets: endsOf(plan.bounds.get(source.name)!) }
    await stage.writeNote(source.name, { ...(await stage.readNote(source.name))!, imported })
  }
  const written = await WrittenState.read(context, plan.topics)
  assertVerified(listed('these groups lack offsets:', await writeGroups(context, written.newOffsets(groups))))
  await written.addOffsets(groups)
  const rejected = await writeAccess(context, written.newAccess(plan.access))
  await written.addAccess(plan.access)
  const borrowed: string[] = []
  for (const topic of plan.topics) if (!(await removeStaged(context, topic))) borrowed.push(topic.source.name)
  return [
    ...rejected,
    ...listed(
      'run this command again later, while Kafka still runs, to remove the staged records once the brokers have their own copy of',
      borrowed,
    ),
  ]
}

/** Returns the groups as they are now. */
async function assertIdle(context: ImportContext, plan: ImportPlan, consequence: string): Promise<SourceGroup[]> {
  const { topics, groups } = await selectSource(context)
  const planned = new Set(plan.topics.map(({ source }) => source.topicId))
  const activity = [
    ...findActivity(plan.bounds, await readBounds(context, topics), groups),
    ...listed(
      'these topics are new:',
      topics.flatMap(({ source }) => (planned.has(source.topicId) ? [] : source.name)),
    ),
  ]
  if (activity.length === 0) return groups
  const hint = `${consequence}; stop those clients, and run the command again. --follow copies while Kafka is in use`
  throw new CommandError('BLOCKED', `Kafka is in use: ${activity.join('; ')}`, hint, EXIT_STATUS.unhealthy)
}

/** Members in the target would start at its first or last record, and keep the offsets from being set. */
async function assertNoMembers({ client, kafka }: ImportContext, groups: readonly SourceGroup[]): Promise<void> {
  const listing = await client.admin.listGroups({ signal: kafka.signal })
  const running = new Set(listing.groups.flatMap(({ groupId, memberCount }) => (memberCount > 0 ? groupId : [])))
  for (const group of groups.filter(({ groupId }) => running.has(groupId))) {
    if ((await missingOffsets(client, group, kafka.signal)).length === 0) continue
    const message = `group ${group.groupId} has members in the target, so it cannot get its offsets`
    throw new CommandError('BLOCKED', message, 'stop them, and run the command again', EXIT_STATUS.unhealthy)
  }
}

function assertVerified(differences: readonly string[]): void {
  if (differences.length === 0) return
  const hint = 'keep the clients on Kafka, delete these topics in the target, and run the command again'
  throw new CommandError(
    'INCOMPLETE',
    `the verification has failed: ${summarizeProblems(differences)}`,
    hint,
    EXIT_STATUS.unhealthy,
  )
}
