/** Converts the group state that coordinators export to its saved form. */
import { stratalog } from '@stratalog/proto'
import {
  type BackupGroup,
  type BackupOffset,
  type BackupQueueControls,
  type BackupQueueProgress,
  newGroup,
} from './saved-state.ts'

export type GroupEntryMessage = stratalog.v1.GroupStateEntry.$Properties

type GroupDraft = { -readonly [Field in keyof BackupGroup]: BackupGroup[Field] } & {
  offsets: BackupOffset[]
  queues: BackupQueueProgress[]
  controls: BackupQueueControls[]
}

/**
 * Returns the groups by id.
 * @param names the names of the topics being saved, by id. State in other topics is ignored.
 */
export function savedGroupsOf(
  entries: Iterable<GroupEntryMessage>,
  names: ReadonlyMap<string, string>,
): Map<string, BackupGroup> {
  const groups = new Map<string, GroupDraft>()
  for (const message of entries) {
    const entry = stratalog.v1.GroupStateEntry.create(message)
    const { groupId } = entry
    const group = groups.get(groupId) ?? { ...newGroup(groupId), offsets: [], queues: [], controls: [] }
    groups.set(groupId, group)
    addEntry(group, entry, names)
  }
  return groups
}

function addEntry(
  group: GroupDraft,
  { protocol, settings, offset, queue, controls }: stratalog.v1.GroupStateEntry,
  names: ReadonlyMap<string, string>,
): void {
  if (protocol) group.protocol = protocol
  if (settings) group.settings = { ...settings.settings }
  const topicId = Buffer.from((offset ?? queue ?? controls)?.topicId ?? []).toString('hex')
  const topic = names.get(topicId)
  if (topic === undefined) return
  if (offset) {
    const { partition, offset: committed, leaderEpoch, metadata } = offset
    const epoch = leaderEpoch < 0 ? null : leaderEpoch
    group.offsets.push({ topic, topicId, partition, offset: committed, leaderEpoch: epoch, metadata })
  }
  if (queue) {
    const { partition, endOffset, openOffsets, attempts, notBeforeMs } = queue
    const openJobs = openOffsets.map((each, index) => [each, attempts[index]!, notBeforeMs[index]!] as const)
    group.queues.push({ topic, topicId, partition, endOffset, openJobs })
  }
  if (controls) group.controls.push({ topic, topicId, ...savedControls(controls.controls) })
}

function savedControls(message: stratalog.v1.QueueControls | null): Omit<BackupQueueControls, 'topic' | 'topicId'> {
  const { paused, rateLimit, bindings, formerBindings } = message ?? stratalog.v1.QueueControls.create()
  const savedFormer = formerBindings.map((former) => ({
    bindings: savedBindings(former.bindings),
    startOffsets: former.startOffsets,
    endOffsets: former.endOffsets,
  }))
  return {
    paused,
    rateLimit,
    bindings: savedBindings(bindings),
    ...(savedFormer.length > 0 && { formerBindings: savedFormer }),
  }
}

function savedBindings(bindings: readonly stratalog.v1.Binding[]): BackupQueueControls['bindings'] {
  return bindings.map(({ keyPattern, headers }) => ({
    keyPattern,
    headers: headers.map(({ key, value }) => {
      return { key, valueBase64: value ? Buffer.from(value).toString('base64') : null }
    }),
  }))
}
