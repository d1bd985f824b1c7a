/**
 * Saves and restores groups of every type: protocol, settings, committed offsets, queue progress and queue controls.
 */

import { type BackupGroup, type BackupQueueControls, newGroup, savedGroupsOf } from '@stratalog/bucket'
import { type Client, StratalogError, sendRequest } from '@stratalog/client'
import { BackupService, mapConcurrently, type stratalog } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type BackupPass, type BackupRun, listChosenTopics, nonFatalError } from '../backup-run.ts'
import { formatNames } from '../backup-summary.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../concurrency.ts'
import { isOriginalTopicStillPresent, type RestoreRun, restoreItem } from '../restore-run.ts'

/**
 * The longest time that one export request waits for open transactions. It only has to be long enough for commit
 * markers to arrive.
 */
const TRANSACTION_WAIT_MS_MAX = 2000

export async function saveGroups(run: BackupRun, pass: BackupPass): Promise<void> {
  try {
    pass.groups = await exportGroups(run, pass)
  } catch (error) {
    const cause = nonFatalError(error)
    // This error is fatal, because it means that a topic named in the options does not exist.
    if (cause.code === 'UNKNOWN_TOPIC_OR_PARTITION') throw cause
    const text = `groups and delayed jobs could not be read: ${cause.message}`
    pass.recordFailure(new StratalogError(cause.code, text, { cause }), null)
  }
}

async function exportGroups(run: BackupRun, pass: BackupPass): Promise<Map<string, BackupGroup>> {
  const { client, options } = run
  const transactionWaitMs = Math.min(options.transactionWaitMs, TRANSACTION_WAIT_MS_MAX)
  const callOptions = { signal: options.signal, timeoutMs: client.options.requestTimeoutMs + transactionWaitMs }
  const entries: stratalog.v1.GroupStateEntry[] = []
  const denied = new Set<string>()
  for (let cursor: stratalog.v1.GroupCursor.$Properties | null | undefined = {}; cursor;) {
    const request: stratalog.v1.ExportGroupsRequest.$Properties = { cursor, transactionWaitMs }
    const page = await sendRequest(client, BackupService.exportGroups, request, callOptions)
    for (const entry of page.entries) entries.push(entry)
    for (const groupId of page.deniedGroups) denied.add(groupId)
    cursor = page.next
  }
  const names = new Map((await listChosenTopics(run)).map(({ name, topicId }) => [topicId.toString('hex'), name]))
  const groups = savedGroupsOf(entries, names)
  for (const groupId of await hiddenGroups(run, groups)) denied.add(groupId)
  if (denied.size === 0) return groups
  pass.omissions.push({
    code: 'NOT_AUTHORIZED',
    topicId: null,
    part: 'groups',
    message: `the state or the settings of these groups were not saved: ${formatNames([...denied])}`,
    hint: 'grant Describe and DescribeConfigs on the groups',
  })
  return withSavedState(run, groups, denied)
}

/**
 * Finds the groups of the previous backup that are missing from this export only because the user lacks permission.
 * They must not count as deleted.
 */
async function hiddenGroups(
  { client, manifest, options }: BackupRun,
  found: ReadonlyMap<string, unknown>,
): Promise<string[]> {
  const hidden: string[] = []
  const missing = manifest.groups.filter(({ groupId }) => !found.has(groupId))
  await mapConcurrently(missing, REQUESTS_IN_FLIGHT_MAX, async ({ groupId }) => {
    await client.admin.describeGroup(groupId, { signal: options.signal }).catch((error: unknown) => {
      if (nonFatalError(error).code === 'GROUP_AUTHORIZATION_FAILED') hidden.push(groupId)
    })
  })
  return hidden
}

function controlsMessage(controls: BackupQueueControls): stratalog.v1.QueueControls.$Properties {
  const { paused, rateLimit, bindings, formerBindings = [] } = controls
  return {
    paused,
    rateLimit,
    bindings: bindingMessages(bindings),
    formerBindings: formerBindings.map((former) => ({
      bindings: bindingMessages(former.bindings),
      startOffsets: [...former.startOffsets],
      endOffsets: [...former.endOffsets],
    })),
  }
}

function bindingMessages(bindings: BackupQueueControls['bindings']): stratalog.v1.Binding.$Properties[] {
  return bindings.map(({ keyPattern, headers }) => ({
    keyPattern,
    headers: headers.map(({ key, valueBase64 }) => {
      return { key, value: valueBase64 === null ? null : Buffer.from(valueBase64, 'base64') }
    }),
  }))
}

/** For groups that could be read only in part, fills in the missing state from the previous run. */
function withSavedState(
  { manifest }: BackupRun,
  found: ReadonlyMap<string, BackupGroup>,
  partiallyReadIds: ReadonlySet<string>,
): Map<string, BackupGroup> {
  const groups = new Map(found)
  for (const saved of manifest.groups.filter(({ groupId }) => partiallyReadIds.has(groupId))) {
    const fresh = found.get(saved.groupId) ?? newGroup(saved.groupId)
    const hasPosition = fresh.offsets.length + fresh.queues.length > 0
    groups.set(saved.groupId, { ...(hasPosition ? fresh : saved), settings: saved.settings })
  }
  return groups
}

export async function restoreGroups(run: RestoreRun): Promise<void> {
  // A topic is "original" if the cluster still has the very topic that was saved (same id). For such a topic, the state
  // of an existing group is newer than the backup, and is not overwritten.
  const originals = new Set(
    run.plan.topics.filter((topic) => isOriginalTopicStillPresent(run, topic)).map(({ name }) => name),
  )
  const existingGroupIds = new Set(originals.size === 0 ? [] : await listGroupIds(run.client, run.options.signal))
  const groups = run.plan.groups.map((group) => {
    const isRestored = ({ topic }: { readonly topic: string }): boolean =>
      !run.skipped.has(topic) && !(originals.has(topic) && existingGroupIds.has(group.groupId))
    return {
      ...group,
      offsets: group.offsets.filter(isRestored),
      queues: group.queues.filter(isRestored),
      controls: group.controls.filter(isRestored),
    }
  })
  // A queue's default group has the queue's name. Once that group is restored, the queue starts to delete finished
  // jobs, so all other groups must be restored first.
  const isDefaultGroup = ({ groupId, queues }: BackupGroup): boolean => queues.some(({ topic }) => topic === groupId)
  for (const round of [groups.filter((group) => !isDefaultGroup(group)), groups.filter(isDefaultGroup)]) {
    await mapConcurrently(round, REQUESTS_IN_FLIGHT_MAX, (group) => {
      return restoreItem(run, `the state of group ${group.groupId}`, () => restoreGroup(run, group))
    })
  }
}

/**
 * Refuses before anything is written if members wait for a topic that the restore creates. They would process all its
 * records again, and their offsets could not be restored. Errors: INCOMPLETE.
 */
export async function checkGroups({ client, plan, options, existingEndOffsets, skipped }: RestoreRun): Promise<void> {
  const isCreated = ({ topic }: { readonly topic: string }): boolean =>
    !existingEndOffsets.has(topic) && !skipped.has(topic)
  const saved = new Set(plan.groups.filter(({ offsets }) => offsets.some(isCreated)).map(({ groupId }) => groupId))
  if (saved.size === 0) return
  const { groups } = await client.admin.listGroups({ signal: options.signal })
  const running = groups.filter(({ groupId, memberCount }) => memberCount > 0 && saved.has(groupId))
  if (running.length === 0) return
  const message = `nothing was restored, because these groups have members: ${formatNames(running.map(({ groupId }) => groupId))}`
  const hint = 'stop their consumers and run the command again, or give --no-groups'
  throw new CommandError('INCOMPLETE', message, hint)
}

async function restoreGroup({ client, targets, options }: RestoreRun, group: BackupGroup): Promise<void> {
  const { groupId, protocol, settings, offsets, queues, controls } = group
  const { signal } = options
  const importState = (state: stratalog.v1.ImportGroupStateRequest.$Properties): Promise<unknown> =>
    sendRequest(client, BackupService.importGroupState, { groupId, ...state }, { signal })
  // Leader epochs are not restored, because they belong to the old cluster.
  const targetOffsets = offsets.map(({ topic, partition, offset, metadata }) => {
    return { topic, partition, offset, metadata, topicId: targets.get(topic)!.topicId }
  })
  // Negative offsets and the empty group id exist only in the Kafka protocol, so they are imported, not committed.
  const isKafkaOnly = ({ offset }: { readonly offset: number }): boolean => offset < 0 || groupId === ''
  const commits = targetOffsets.filter((each) => !isKafkaOnly(each))
  if (commits.length > 0) {
    for (const { error } of await client.groups.commitOffsets(groupId, commits, null, { signal }))
      if (error !== null) throw error
  }
  for (const offset of targetOffsets.filter(isKafkaOnly)) await importState({ offset: { ...offset, leaderEpoch: -1 } })
  if (protocol !== null) await importState({ protocol })
  if (Object.keys(settings).length > 0) await importState({ settings: { settings } })
  for (const { topic, partition, endOffset, openJobs } of queues) {
    const queue = {
      topicId: targets.get(topic)!.topicId,
      partition,
      endOffset,
      openOffsets: openJobs.map(([offset]) => offset),
      attempts: openJobs.map(([, attempts]) => attempts),
      notBeforeMs: openJobs.map(([, , notBeforeMs]) => notBeforeMs),
    }
    await importState({ queue })
  }
  // Controls (pause, rate limit and bindings) are restored after the progress, because a group with bindings (job
  // filters) skips non-matching jobs even without a worker.
  for (const each of controls) {
    await importState({ controls: { topicId: targets.get(each.topic)!.topicId, controls: controlsMessage(each) } })
  }
}

/** Lists all groups. Throws if any coordinator is unavailable, because its groups would be missing from the list. */
async function listGroupIds(client: Client, signal: AbortSignal): Promise<string[]> {
  const { groups, errors } = await client.admin.listGroups({ signal })
  if (errors[0] !== undefined) throw errors[0]
  return groups.map(({ groupId }) => groupId)
}
