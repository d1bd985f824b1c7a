/**
 * Adjusts a group to partitions whose logs were truncated by a recovery, so that it skips no record that reuses an
 * offset. Must run while those partitions accept no writes. Every request is safe to repeat.
 */

import { removeClassicReaders } from '../classic-groups/classic-membership.ts'
import type { ControlsRecord, OffsetValue, StagedValue } from './group-records.ts'
import type { GroupTable } from './group-table.ts'
import type { Result } from './group-types.ts'
import { removeMembers } from './membership.ts'
import type { PartitionMap } from './partition-map.ts'
import type { PendingRecords } from './pending-records.ts'

/** The end offset of each truncated partition. */
export type LogEnds = PartitionMap<number>
type EndLookup = Pick<LogEnds, 'get'>

/** A group's position that was beyond the end of a truncated partition. */
export interface LoweredPosition {
  readonly groupId: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly from: number
  readonly to: number
}

const REMOVAL_REASON = 'a partition that it reads was truncated by a recovery'

export class TruncationRequests {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  /**
   * Removes the members that read a truncated partition, and does the work of {@link lower}. Their positions may be beyond its
   * end, and they would commit them again. They rejoin and resume at the committed offsets, also if their client ignores
   * leader epochs. Both happen in one step, so that no member can rejoin and fetch an offset before it is lowered.
   */
  removeReaders(groupId: string, ends: LogEnds, nowMs: number): Result<readonly LoweredPosition[]> {
    return this.#change(groupId, nowMs, (pending) => {
      const { group, context } = pending
      if (group.classic !== null) {
        const topics = [...ends.topicIds()].flatMap((topicId) => context.topics.byId.get(topicId)?.name ?? [])
        removeClassicReaders({ effects: pending, classic: group.classic }, topics, REMOVAL_REASON)
      } else if (group.members.size > 0) {
        const owners = [...ends].flatMap(([topicId, partition]) => group.ownerOf(topicId, partition) ?? [])
        removeMembers(pending, [...new Set(owners)], REMOVAL_REASON)
      }
      return lowerAll(pending, ends)
    })
  }

  /** Lowers committed offsets, offsets and jobs that transactions have staged, and queue progress. */
  lower(groupId: string, ends: LogEnds, nowMs: number): Result<readonly LoweredPosition[]> {
    return this.#change(groupId, nowMs, (pending) => lowerAll(pending, ends))
  }

  #change(
    groupId: string,
    nowMs: number,
    change: (pending: PendingRecords) => readonly LoweredPosition[],
  ): Result<readonly LoweredPosition[]> {
    const group = this.#table.groups.get(groupId)
    if (group === undefined) return { records: [], response: [], wakes: [], events: [] }
    const pending = this.#table.createPendingRecords(group, nowMs)
    const lowered = change(pending)
    for (const { topicId, partition, from, to } of lowered) {
      const topic = pending.context.topics.byId.get(topicId)?.name ?? topicId
      pending.events.push(`the offset of group ${groupId} in ${topic}-${partition} was lowered from ${from} to ${to}`)
    }
    return this.#table.finish(pending, lowered)
  }
}

function lowerAll(pending: PendingRecords, truncated: LogEnds): LoweredPosition[] {
  const ends = withLostPartitions(pending, truncated)
  lowerTopicsVersion(pending)
  return [...lowerStaged(pending, ends), ...lowerCommitted(pending, ends), ...lowerQueues(pending, ends)]
}

/** A partition whose addition was lost with the metadata starts at offset 0 if it is added again. */
function withLostPartitions({ context }: PendingRecords, ends: LogEnds): EndLookup {
  const isLost = (topicId: string, partition: number): boolean =>
    ends.get(topicId, 0) !== undefined && partition >= (context.topics.byId.get(topicId)?.partitionCount ?? Infinity)
  return { get: (topicId, partition) => ends.get(topicId, partition) ?? (isLost(topicId, partition) ? 0 : undefined) }
}

/** A group that has seen lost metadata would get no assignment until the metadata log has grown to that offset again. */
function lowerTopicsVersion(pending: PendingRecords): void {
  const { groupId, value } = pending.group
  const topicsVersion = pending.context.topics.version
  if (value.topicsVersion > topicsVersion) pending.put({ type: 'group', groupId, value: { ...value, topicsVersion } })
}

function lowerCommitted(pending: PendingRecords, ends: EndLookup): LoweredPosition[] {
  const { groupId, offsets } = pending.group
  const lowered: LoweredPosition[] = []
  for (const [topicId, partition, before] of [...offsets]) {
    const after = offsetWithin(before, ends.get(topicId, partition))
    if (after !== before) pending.putOffset(topicId, partition, after)
    if (after.offset < before.offset)
      lowered.push({ groupId, topicId, partition, from: before.offset, to: after.offset })
  }
  return lowered
}

/** Returns `value` itself if it refers to no record at or beyond `endOffset`. */
function offsetWithin(value: OffsetValue, endOffset: number | undefined): OffsetValue {
  if (endOffset === undefined) return value
  const { offset, metadata, committedAtMs, interruption } = value
  // The leader epoch described a lost record, and the epoch of the last surviving one is not known here.
  if (offset > endOffset) return { offset: endOffset, leaderEpoch: -1, metadata, committedAtMs }
  // New records must not be suspected of the crashes that lost records have caused.
  if (interruption === undefined) return value
  if (offset === endOffset) return { offset, leaderEpoch: value.leaderEpoch, metadata, committedAtMs }
  return interruption.endOffset > endOffset ? { ...value, interruption: { ...interruption, endOffset } } : value
}

function lowerStaged(pending: PendingRecords, ends: EndLookup): LoweredPosition[] {
  const { groupId, staged } = pending.group
  const lowered: LoweredPosition[] = []
  for (const { producerId, producerEpoch, ...before } of [...(staged ?? [])]) {
    let isChanged = false
    const offsets = before.offsets.map((each) => {
      const { topicId, partition } = each
      const from = each.value.offset
      const value = offsetWithin(each.value, ends.get(topicId, partition))
      isChanged ||= value !== each.value
      if (value.offset < from) lowered.push({ groupId, topicId, partition, from, to: value.offset })
      return { ...each, value }
    })
    const jobs = (before.jobs ?? []).flatMap((each) => {
      const endOffset = ends.get(each.topicId, each.partition) ?? Number.POSITIVE_INFINITY
      const surviving = each.offsets.filter((offset) => offset < endOffset)
      isChanged ||= surviving.length < each.offsets.length
      return surviving.length === 0 ? [] : [{ ...each, offsets: surviving }]
    })
    if (!isChanged) continue
    const after: StagedValue = { offsets, memberId: before.memberId, ...(jobs.length > 0 && { jobs }) }
    const value = offsets.length + jobs.length === 0 ? null : after
    pending.put({ type: 'staged-offsets', groupId, producerId, producerEpoch, value })
  }
  return lowered
}

function lowerFormerBindings(pending: PendingRecords, record: ControlsRecord, ends: EndLookup): void {
  const { topicId, value } = record
  const lower = (offsets: readonly number[]): readonly number[] =>
    offsets.map((offset, partition) => Math.min(offset, ends.get(topicId, partition) ?? offset))
  if (!value?.formerBindings?.some(({ endOffsets }) => String(lower(endOffsets)) !== String(endOffsets))) return
  const formerBindings = value.formerBindings.map(({ bindings, startOffsets, endOffsets }) => ({
    bindings,
    startOffsets: lower(startOffsets),
    endOffsets: lower(endOffsets),
  }))
  pending.put({ ...record, value: { ...value, formerBindings } })
}

function lowerQueues(pending: PendingRecords, ends: EndLookup): LoweredPosition[] {
  const { groupId, queues } = pending.group
  const lowered: LoweredPosition[] = []
  for (const record of [...queues.records()]) {
    if (record.type === 'queue-controls') lowerFormerBindings(pending, record, ends)
    if (record.type === 'queue-controls' || record.value === null) continue
    const { topicId, partition } = record
    const endOffset = ends.get(topicId, partition)
    if (endOffset === undefined) continue
    if (record.type === 'queue-page') {
      // A page also lists jobs that were finished ahead of the cursor, so it may reach beyond the stored end offset.
      const jobs = record.value.jobs.filter(({ offset }) => offset < endOffset)
      if (jobs.length < record.value.jobs.length) pending.put({ ...record, value: jobs.length === 0 ? null : { jobs } })
    } else if (record.value.endOffset > endOffset) {
      pending.put({ ...record, value: { endOffset } })
      lowered.push({ groupId, topicId, partition, from: record.value.endOffset, to: endOffset })
    }
  }
  return lowered
}
