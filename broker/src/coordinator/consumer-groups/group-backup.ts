/** Exports and imports the durable state of groups for backups. Members and open transactions are excluded. */

import { StratalogError } from '@stratalog/proto'
import { ClassicGroup } from '../classic-groups/classic-group.ts'
import { CONSUMER_PROTOCOL } from '../classic-groups/consumer-protocol.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import { isFinishedAheadOfCursor } from '../queues/stored-job.ts'
import { changeControls } from './control-requests.ts'
import type { Group } from './group.ts'
import { controlsBytes, hasCustomControls } from './group-controls.ts'
import { checkOffsetCount } from './group-limits.ts'
import { type GroupRecord, pageOf, type UnfinishedJob } from './group-records.ts'
import { checkNotQueueGroup, type GroupTable } from './group-table.ts'
import type { Result } from './group-types.ts'
import { setKafkaOffsets } from './kafka-offsets.ts'
import { checkEmpty } from './offsets.ts'
import type { PendingRecords } from './pending-records.ts'
import { checkNotConsumerGroup } from './queue-requests.ts'
import { checkPartition } from './topic-catalog.ts'

export interface ProtocolState {
  readonly kind: 'protocol'
  readonly isClassic: boolean
  readonly protocolType: string
}

export interface SettingsState {
  readonly kind: 'settings'
  readonly settings: Readonly<Record<string, string>>
}

export interface OffsetState {
  readonly kind: 'offset'
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  /** -1 = unknown. */
  readonly leaderEpoch: number
  readonly metadata: string
}

export interface QueueState {
  readonly kind: 'queue'
  readonly topicId: string
  readonly partition: number
  readonly endOffset: number
  /**
   * The unfinished jobs below `endOffset`, in offset order. Entries at or beyond `endOffset` instead mark jobs that are
   * already finished; see stored-job.ts.
   */
  readonly openJobs: readonly UnfinishedJob[]
}

export interface ControlsState {
  readonly kind: 'controls'
  readonly topicId: string
  readonly controls: GroupControls
}

/**
 * The state that can be imported. An offset is imported this way only if a regular commit would reject it: if it is
 * negative, or if the group id is empty.
 */
export type GroupBackupState = ProtocolState | SettingsState | OffsetState | QueueState | ControlsState

export interface GroupStateEntry {
  readonly groupId: string
  readonly state: GroupBackupState
}

export interface GroupStatePage {
  readonly entries: readonly GroupStateEntry[]
  /** The cursor for the next page; null on the last page. */
  readonly after: string | null
}

/** A page ends with the first entry that reaches this total size. */
const PAGE_BYTES = 1024 * 1024
/** Estimated sizes of an entry and of each of its open jobs, for limiting the size of a page. */
const ENTRY_BYTES = 64
const OPEN_JOB_BYTES = 16

export class GroupBackup {
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
  }

  /**
   * Exports one page of entries. They are ordered by a key that never changes, so an entry that exists throughout the
   * export appears exactly once.
   * @param after the cursor from the previous page; empty for the first page.
   */
  export(after: string, pageBytes: number = PAGE_BYTES): GroupStatePage {
    const entries: GroupStateEntry[] = []
    const [firstGroupKey = ''] = after.split('\0')
    let bytes = 0
    for (const groupId of [...this.#table.groups.keys()].filter((id) => groupKey(id) >= firstGroupKey).sort()) {
      const keyed = statesOf(this.#table.groups.get(groupId)!).map((state) => ({
        key: exportSortKey({ groupId, state }),
        state,
      }))
      for (const { key, state } of keyed.sort((a, b) => (a.key < b.key ? -1 : 1))) {
        if (key <= after) continue
        entries.push({ groupId, state })
        bytes += groupId.length + estimateBytes(state)
        if (bytes >= pageBytes) return { entries, after: key }
      }
    }
    return { entries, after: null }
  }

  /**
   * Imports one entry. Idempotent: state that the group already has is kept.
   * @returns whether anything was written. Errors: INVALID_GROUP_ID, UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION;
   * INCONSISTENT_GROUP_PROTOCOL if the group is of another type.
   */
  import(groupId: string, state: GroupBackupState, nowMs: number): Result<boolean> {
    const group = this.#table.getOrCreate(groupId, state.kind === 'offset')
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    return this.#table.finish(pending, importState(pending, state) ?? pending.records.length > 0)
  }

  /** Removes the group's progress and controls in one queue. Errors: INVALID_GROUP_ID. */
  dropQueue(groupId: string, topicId: string, nowMs: number): Result<null> {
    const group = this.#table.getOrCreate(groupId, false)
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    for (const record of group.queues.removals(topicId)) pending.put(record)
    return this.#table.finish(pending, null)
  }
}

function statesOf(group: Group): GroupStateEntry['state'][] {
  return [...group.records()].flatMap((record) => stateOf(group, record) ?? [])
}

/** Converts a record to backup state. The switch is exhaustive, so no new record type is left out by accident. */
function stateOf(group: Group, record: GroupRecord): GroupStateEntry['state'] | null {
  if (record.value === null) return null
  switch (record.type) {
    case 'group': {
      const { classic } = group
      return { kind: 'protocol', isClassic: classic !== null, protocolType: classic?.protocolType ?? CONSUMER_PROTOCOL }
    }
    case 'group-settings':
      return { kind: 'settings', settings: record.value.settings }
    case 'offset': {
      const { offset, leaderEpoch, metadata } = record.value
      return { kind: 'offset', topicId: record.topicId, partition: record.partition, offset, leaderEpoch, metadata }
    }
    case 'queue-end': {
      const { topicId, partition } = record
      const { endOffset } = record.value
      const storedJobs = [...group.queues.get(topicId, partition)!.pages.values()].flat()
      const openJobs = storedJobs
        .filter((job) => (isFinishedAheadOfCursor(job) ? job.offset >= endOffset : job.offset < endOffset))
        .sort((a, b) => a.offset - b.offset)
      return { kind: 'queue', topicId, partition, endOffset, openJobs }
    }
    case 'queue-controls':
      return { kind: 'controls', topicId: record.topicId, controls: record.value }
    // Exported with their `queue-end`.
    case 'queue-page':
    // Members join the restored group again.
    case 'member':
    case 'target':
    case 'current':
    // An open transaction counts as aborted.
    case 'staged-offsets':
    // Exported from the store: see DelayedQueue.
    case 'delayed-job':
    case 'job-dispatch':
      return null
  }
}

/** Returns the key that orders an entry in an export. Keys sort by group first. */
export function exportSortKey({ groupId, state }: GroupStateEntry): string {
  const topicId = 'topicId' in state ? state.topicId : ''
  const partition = 'partition' in state ? `/${state.partition}` : ''
  return `${groupKey(groupId)}\0${state.kind}/${topicId}${partition}`
}

/** Returns the cursor from which an export begins with this group. */
export function exportStartOf(groupId: string): string {
  return `${groupKey(groupId)}\0`
}

/** Escapes the key separator (NUL) in a group id, in a way that preserves the sort order of ids. */
function groupKey(groupId: string): string {
  return groupId.replaceAll('\x01', '\x01\x02').replaceAll('\0', '\x01\x01')
}

function estimateBytes(state: GroupStateEntry['state']): number {
  if (state.kind === 'queue') return ENTRY_BYTES + OPEN_JOB_BYTES * state.openJobs.length
  if (state.kind === 'controls') return ENTRY_BYTES + controlsBytes(state.controls)
  return ENTRY_BYTES + (state.kind === 'offset' ? state.metadata.length : 0)
}

function importState(pending: PendingRecords, state: GroupBackupState): StratalogError | null {
  switch (state.kind) {
    case 'protocol':
      return importProtocol(pending, state)
    case 'settings':
      return importSettings(pending, state)
    case 'offset':
      return importOffset(pending, state)
    case 'queue':
      return importQueue(pending, state)
    case 'controls':
      return importControls(pending, state)
  }
}

function importOffset(pending: PendingRecords, { kind: _, ...commit }: OffsetState): StratalogError | null {
  const { group } = pending
  if (group.offsets.get(commit.topicId, commit.partition) !== undefined) return null
  const error =
    checkNotQueueGroup(group, pending.context.topics) ??
    checkEmpty(group) ??
    checkOffsetCount(group.groupId, group.offsets.size + 1)
  return error ?? setKafkaOffsets(pending, [commit], false)[0]!.error
}

function importControls(pending: PendingRecords, { topicId, controls }: ControlsState): StratalogError | null {
  return hasCustomControls(pending.group.queues.controls(topicId)) ? null : changeControls(pending, topicId, controls)
}

function importProtocol(pending: PendingRecords, { isClassic, protocolType }: ProtocolState): null {
  const { group, nowMs } = pending
  if (group.hasRecord || group.classic !== null || group.queues.size > 0) return null
  const classic = { protocolType, protocol: null, generation: 0, leaderId: null, members: [] }
  const value = { ...group.value, emptySinceMs: pending.dateMs, ...(isClassic && { classic }) }
  pending.put({ type: 'group', groupId: group.groupId, value })
  if (isClassic) group.classic = ClassicGroup.of(classic, nowMs)
  return null
}

function importSettings(pending: PendingRecords, { settings }: SettingsState): StratalogError | null {
  const { groupId, settings: currentSettings } = pending.group
  if (Object.keys(settings).every((name) => currentSettings !== null && Object.hasOwn(currentSettings, name)))
    return null
  pending.put({ type: 'group-settings', groupId, value: { settings: { ...settings, ...currentSettings } } })
  return null
}

/**
 * Imports a group's progress in one queue partition. Does nothing if the group is at or beyond the saved end offset,
 * because it was then already restored, or has advanced since.
 */
function importQueue(pending: PendingRecords, state: QueueState): StratalogError | null {
  const { group, context } = pending
  const { topicId, partition, endOffset, openJobs } = state
  const topic = context.topics.byId.get(topicId)
  if (topic === undefined) return new StratalogError('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
  const error = checkPartition(topic, partition) ?? checkNotConsumerGroup(group, context.topics)
  if (error !== null) return error
  const existing = group.queues.get(topicId, partition)
  if ((existing?.endOffset ?? -1) >= endOffset) return null
  const recordKey = { groupId: group.groupId, topicId, partition }
  const pages = Map.groupBy(openJobs, ({ offset }) => pageOf(offset))
  for (const page of [...(existing?.pages.keys() ?? [])]) {
    if (!pages.has(page)) pending.put({ type: 'queue-page', ...recordKey, page, value: null })
  }
  // Write the end offset last, so that no open job counts as done if only some of these records are committed.
  for (const [page, jobs] of pages) pending.put({ type: 'queue-page', ...recordKey, page, value: { jobs } })
  pending.put({ type: 'queue-end', ...recordKey, value: { endOffset } })
  return null
}
