/** Handles requests about a group's progress on a queue, while this broker coordinates the group. */
import { StratalogError } from '@stratalog/proto'
import type { SettingsChange } from '../../config/stored-settings.ts'
import type { Group } from './group.ts'
import { checkGroupId } from './group-limits.ts'
import type { QueueProgress } from './group-queues.ts'
import type { ControlsRecord, DelayedRecord, GroupRecord, QueueRecord, StagedRecord } from './group-records.ts'
import type { GroupTable } from './group-table.ts'
import type { Result } from './group-types.ts'
import { hasVisibleTopic } from './retained-state.ts'
import { type JobStaging, StagedJobRequests, stageJobs } from './staged-job-requests.ts'
import type { TopicCatalog } from './topic-catalog.ts'

type SavedRecord =
  QueueRecord | ControlsRecord | DelayedRecord | StagedRecord | Extract<GroupRecord, { type: 'group-settings' }>

export class QueueRequests {
  /** Handles requests about staged jobs: jobs that were acknowledged in a transaction that is still open. */
  readonly staged: StagedJobRequests
  readonly #table: GroupTable

  constructor(table: GroupTable) {
    this.#table = table
    this.staged = new StagedJobRequests(table)
  }

  /**
   * The group's progress in each partition of a topic; null where it has not started. Errors: INVALID_GROUP_ID;
   * INCONSISTENT_GROUP_PROTOCOL for a group that has members or committed offsets.
   */
  progress(groupId: string, topicId: string, partitionCount: number): Result<readonly (QueueProgress | null)[]> {
    const group = this.#findOrCreate(groupId)
    if (group instanceof StratalogError) return group
    const response = Array.from({ length: partitionCount }, (_, partition) => group.queues.get(topicId, partition))
    return { records: [], response, wakes: [], events: [] }
  }

  /** Returns an existing queue group. Errors: INVALID_GROUP_ID; GROUP_ID_NOT_FOUND, also for another kind of group. */
  find(groupId: string): Group | StratalogError {
    const group = this.#table.find(groupId)
    if (group instanceof StratalogError || group.queues.size > 0) return group
    return new StratalogError('GROUP_ID_NOT_FOUND', `group ${groupId} is a consumer group, not a queue group`)
  }

  /** Returns the settings of a group, which need not exist. Errors: INVALID_GROUP_ID. */
  settings(groupId: string): Readonly<Record<string, string>> | StratalogError {
    return this.#table.groups.get(groupId)?.settings ?? checkGroupId(groupId) ?? {}
  }

  /** The topics that a queue group consumes. Errors: see {@link find}. */
  topicIds(groupId: string): readonly string[] | StratalogError {
    const group = this.find(groupId)
    if (group instanceof StratalogError) return group
    const { retainedIds } = this.#table.context.topics
    return [...new Set(group.queues.topicIds())].filter((topicId) => !retainedIds.has(topicId))
  }

  /**
   * Discards the group's progress in some partitions of a topic. Errors: see {@link save} and, if `starts` is null,
   * {@link find}.
   * @param starts the new start offset of each partition to reset; a negative offset only discards the progress. The
   * group is created if it does not exist. Null = discard the progress in all partitions of an existing group.
   */
  resetProgress(
    groupId: string,
    topicId: string,
    starts: ReadonlyMap<number, number> | null,
    nowMs: number,
  ): Result<null> {
    const group = starts === null ? this.find(groupId) : this.#findOrCreate(groupId)
    if (group instanceof StratalogError) return group
    const isSelected = (partition: number): boolean => starts?.has(partition) ?? true
    const removals = [
      ...(group.staged?.removals((id, partition) => id === topicId && isSelected(partition)) ?? []),
      ...group.queues
        .removals(topicId)
        .filter((record) => ('partition' in record ? isSelected(record.partition) : starts === null)),
    ]
    const endOffsetRecords = [...(starts ?? [])]
      .filter(([, offset]) => offset >= 0)
      .map(([partition, endOffset]): QueueRecord => {
        return { type: 'queue-end', groupId, topicId, partition, value: { endOffset } }
      })
    return this.save(groupId, [...removals, ...endOffsetRecords], nowMs)
  }

  /** The groups that have settings of their own. */
  groupsWithSettings(): readonly string[] {
    return [...this.#table.groups.values()].flatMap(({ groupId, settings }) => (settings === null ? [] : [groupId]))
  }

  /** Sets and unsets settings of a group. Errors: INVALID_GROUP_ID, and any error of {@link save}. */
  changeSettings(groupId: string, { set, unset }: SettingsChange, nowMs: number): Result<null> {
    const existing = this.settings(groupId)
    if (existing instanceof StratalogError) return existing
    const kept = Object.entries(existing).filter(([name]) => !unset.includes(name))
    const settings = { ...Object.fromEntries(kept), ...set }
    const value = Object.keys(settings).length === 0 ? null : { settings }
    return this.save(groupId, [{ type: 'group-settings', groupId, value }], nowMs)
  }

  /**
   * Writes records for the group.
   * @param staged jobs to stage in transactions. `records` must list these jobs as open (unfinished).
   */
  save(
    groupId: string,
    records: readonly SavedRecord[],
    nowMs: number,
    staged: readonly JobStaging[] = [],
  ): Result<null> {
    const group = this.#table.groups.get(groupId) ?? this.#table.getOrCreateConsumerGroup(groupId)
    if (group instanceof StratalogError) return group
    const pending = this.#table.createPendingRecords(group, nowMs)
    for (const record of records) pending.put(record)
    for (const each of staged) stageJobs(pending, each)
    return this.#table.finish(pending, null)
  }

  /** Returns the group, and creates it if it is missing. Rejects a consumer group. Errors: see {@link progress}. */
  #findOrCreate(groupId: string): Group | StratalogError {
    const group = this.#table.groups.get(groupId) ?? this.#table.getOrCreateConsumerGroup(groupId)
    return group instanceof StratalogError ? group : (checkNotConsumerGroup(group, this.#table.context.topics) ?? group)
  }
}

/** Returns INCONSISTENT_GROUP_PROTOCOL for a consumer group (one with members or offsets), else null. */
export function checkNotConsumerGroup(group: Group, topics: TopicCatalog): StratalogError | null {
  const hasConsumerState = group.memberCount > 0 || hasVisibleTopic(group.offsets, topics) || group.staged !== null
  if (!hasConsumerState || group.queues.size > 0) return null
  const text = `group ${group.groupId} is a consumer group, so it cannot consume a queue`
  return new StratalogError('INCONSISTENT_GROUP_PROTOCOL', text, { hint: 'Choose another group for the queue.' })
}
