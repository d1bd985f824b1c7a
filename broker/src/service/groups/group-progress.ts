/**
 * Computes, in one pass, the lag of all groups that this broker coordinates. Each partition leader is queried once for
 * its end offsets, and once for the timestamp of the next record of each lagging group. A timestamp is cached until
 * the group's committed offset moves.
 *
 * GroupLocator owns the GroupProgressReader. The metrics exporter also uses it.
 */

import type { LogPosition, PositionQuery } from '../../cluster/log-positions.ts'
import type { GroupOffset, GroupPosition } from '../../coordinator/consumer-groups/group-progress.ts'
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import type { ServiceContext } from '../service-context.ts'

export interface TopicLag {
  readonly topic: string
  /** Null if unknown: no leader responds, or nothing is committed. */
  readonly lagRecords: number | null
  /** Age of the oldest unread record; 0 if there is none. */
  readonly lagMs: number | null
}

export interface RecordLocation {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The time since which the group has been at this record, in ms since 1970. */
  readonly sinceAtMs: number
}

export interface GroupStall extends RecordLocation {
  readonly memberId: string
}

export interface GroupProgress extends Pick<TopicLag, 'lagRecords' | 'lagMs'> {
  readonly groupId: string
  /** Whether it is a queue group, whose members are workers and whose lag is the number of unfinished jobs. */
  readonly isForQueues?: boolean | undefined
  readonly state: GroupStateName
  readonly memberCount: number
  /** Sorted by topic name. */
  readonly topics: readonly TopicLag[]
  /** Records that members have been processing for more than a few seconds, longest first. */
  readonly stalls: readonly GroupStall[]
  /**
   * Where the group has been stuck the longest: its next record in the lagging partition that has gone longest without
   * progress. Null if there is no lag.
   */
  readonly stop: RecordLocation | null
  /** Where the group has read up to an open transaction, longest first. */
  readonly holds?: readonly (RecordLocation & { readonly transaction: string })[] | undefined
  /** The time since which the group has been empty; null if it has members or never had any. */
  readonly emptySinceMs: number | null
}

export interface GroupProgressOptions extends ServiceContext {
  /** Returns the progress of the queue groups. */
  readonly queueProgress: () => Promise<readonly GroupProgress[]>
}

/** A partition that a group has not read to its end. */
interface LaggingPartition extends GroupOffset {
  readonly lagRecords: number
}

/** Cache lifetime of the result. */
const CACHE_TTL_MS = 3000
/** Maximum stalls reported per group. */
const STALLS_MAX = 10
/** Maximum record timestamps read per pass, because each may need a disk read. The rest follow in the next pass. */
const TIMESTAMP_READS_MAX = 5000

export class GroupProgressReader {
  readonly #options: GroupProgressOptions
  /** Timestamps of the records that groups read next, by {@link recordKey}. */
  #recordTimes = new Map<string, number | null>()
  #cached: Promise<readonly GroupProgress[]> | null = null
  #cachedAtMs = 0
  /** The coordinators that were active when {@link #cached} was computed, one for each offsets partition led here. */
  #cachedCoordinators: readonly object[] = []

  constructor(options: GroupProgressOptions) {
    this.#options = options
  }

  /**
   * The groups that this broker coordinates, sorted by id. Cached for 3 s, or until the broker gains or loses an
   * offsets partition.
   */
  localProgress(): Promise<readonly GroupProgress[]> {
    const nowMs = this.#options.clock.monotonicMs()
    const coordinators = [...this.#options.coordinator.activeCoordinators()]
    const isSame =
      coordinators.length === this.#cachedCoordinators.length &&
      coordinators.every((coordinator, i) => coordinator === this.#cachedCoordinators[i])
    if (this.#cached === null || !isSame || nowMs - this.#cachedAtMs > CACHE_TTL_MS) {
      this.#cachedCoordinators = coordinators
      this.#cachedAtMs = nowMs
      const result = this.#read()
      this.#cached = result
      result.catch(() => this.invalidate())
    }
    return this.#cached
  }

  /** Invalidates the cached result after an operator has changed a group. */
  invalidate(): void {
    this.#cached = null
  }

  async #read(): Promise<readonly GroupProgress[]> {
    const progressLists = await Promise.all([this.#readConsumerGroups(), this.#options.queueProgress()])
    return progressLists.flat().sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
  }

  async #readConsumerGroups(): Promise<readonly GroupProgress[]> {
    const { coordinator, clock } = this.#options
    const groups = coordinator.positions()
    const ends = await this.#fetchEndOffsets(groups)
    const lagging = new Map(groups.map((group) => [group, laggingPartitionsOf(group, ends)]))
    await this.#readRecordTimestamps([...lagging.values()].flat())
    const nowMs = clock.nowMs()
    return groups.map((group) => this.#progressOf(group, ends, lagging.get(group)!, nowMs))
  }

  async #fetchEndOffsets(groups: readonly GroupPosition[]): Promise<ReadonlyMap<string, LogPosition | null>> {
    const queries = new Map<string, PositionQuery>()
    for (const { offsets } of groups) {
      for (const { topicId, partition } of offsets) {
        queries.set(partitionKey({ topicId, partition }), { topicId, partition, offset: null, timestampMs: null })
      }
    }
    const results = await this.#options.positions.query([...queries.values()])
    return new Map([...queries.keys()].map((key, i) => [key, results[i] ?? null]))
  }

  async #readRecordTimestamps(lagging: readonly LaggingPartition[]): Promise<void> {
    const times = new Map<string, number | null>()
    const missing = new Map<string, PositionQuery>()
    for (const each of lagging) {
      const { topicId, partition, offset } = each
      const key = recordKey(each)
      const known = this.#recordTimes.get(key)
      if (known !== undefined) times.set(key, known)
      else if (missing.size < TIMESTAMP_READS_MAX) missing.set(key, { topicId, partition, offset, timestampMs: null })
    }
    const results = missing.size === 0 ? [] : await this.#options.positions.query([...missing.values()])
    for (const [i, key] of [...missing.keys()].entries()) {
      const result = results[i] ?? null
      if (result !== null) times.set(key, result.recordTimestampMs)
    }
    this.#recordTimes = times
  }

  #progressOf(
    group: GroupPosition,
    ends: ReadonlyMap<string, LogPosition | null>,
    lagging: readonly LaggingPartition[],
    nowMs: number,
  ): GroupProgress {
    const { groupId, state, memberCount, emptySinceMs, offsets, topicIds, stalls } = group
    const nameOf = (topicId: string): string => this.#options.coordinator.topics.byId.get(topicId)?.name ?? topicId
    const isKnown = (each: GroupOffset): boolean => (ends.get(partitionKey(each)) ?? null) !== null
    const lagOf = (includesTopic: (topicId: string) => boolean): Pick<TopicLag, 'lagRecords' | 'lagMs'> => {
      if (!offsets.some((each) => includesTopic(each.topicId) && isKnown(each)))
        return { lagRecords: null, lagMs: null }
      const laggingInTopics = lagging.filter(({ topicId }) => includesTopic(topicId))
      const times = laggingInTopics.flatMap((each) => this.#recordTimes.get(recordKey(each)) ?? [])
      const lagMs = laggingInTopics.length === 0 ? 0 : times.length === 0 ? null : Math.max(0, nowMs - minOf(times))
      return { lagRecords: laggingInTopics.reduce((sum, { lagRecords }) => sum + lagRecords, 0), lagMs }
    }
    const withTopicName = <Location extends Pick<GroupOffset, 'topicId'>>({ topicId, ...fields }: Location) => {
      return { topic: nameOf(topicId), ...fields }
    }
    const holds = offsets.flatMap(({ topicId, partition, offset }) => {
      const end = ends.get(partitionKey({ topicId, partition }))
      if (end?.hold === undefined || offset < end.visibleEnd) return []
      const { transaction, ageMs } = end.hold
      return { topic: nameOf(topicId), partition, offset, transaction, sinceAtMs: nowMs - ageMs }
    })
    return {
      groupId,
      state,
      memberCount,
      ...lagOf(() => true),
      topics: Array.from(topicIds, (topicId) => ({ topic: nameOf(topicId), ...lagOf((id) => id === topicId) })).sort(
        (a, b) => (a.topic < b.topic ? -1 : 1),
      ),
      stalls: stalls.slice(0, STALLS_MAX).map(withTopicName),
      stop: this.#longestStalledOf(lagging, nameOf),
      holds: holds.sort((a, b) => a.sinceAtMs - b.sinceAtMs).slice(0, STALLS_MAX),
      emptySinceMs,
    }
  }

  #longestStalledOf(lagging: readonly LaggingPartition[], nameOf: (topicId: string) => string): RecordLocation | null {
    let longest: RecordLocation | null = null
    for (const each of lagging) {
      const recordAtMs = this.#recordTimes.get(recordKey(each)) ?? null
      if (recordAtMs === null) continue
      const sinceAtMs = Math.max(recordAtMs, each.committedAtMs)
      if (longest !== null && longest.sinceAtMs <= sinceAtMs) continue
      longest = { topic: nameOf(each.topicId), partition: each.partition, offset: each.offset, sinceAtMs }
    }
    return longest
  }
}

/** The partitions in which a group has lag. Only records that can still be read count as lag. */
function laggingPartitionsOf(
  { offsets }: GroupPosition,
  ends: ReadonlyMap<string, LogPosition | null>,
): LaggingPartition[] {
  return offsets.flatMap((each) => {
    const end = ends.get(partitionKey(each)) ?? null
    if (end === null || each.offset < 0) return []
    const lagRecords = end.visibleEnd - Math.max(end.logStartOffset, each.offset)
    return lagRecords > 0 ? [{ ...each, lagRecords }] : []
  })
}

function partitionKey({ topicId, partition }: Pick<GroupOffset, 'topicId' | 'partition'>): string {
  return `${topicId}-${partition}`
}

function recordKey(offset: GroupOffset): string {
  return `${partitionKey(offset)}-${offset.offset}`
}

/** The smallest value. Avoids spreading into `Math.min`, whose argument count is limited. */
function minOf(values: readonly number[]): number {
  return values.reduce((a, b) => Math.min(a, b))
}

/** Removes the topics that the caller may not see. */
export function withVisibleTopicsOnly(progress: GroupProgress, isVisible: (topic: string) => boolean): GroupProgress {
  const topics = progress.topics.filter(({ topic }) => isVisible(topic))
  if (topics.length === progress.topics.length) return progress
  const records = topics.flatMap(({ lagRecords }) => lagRecords ?? [])
  const times = topics.flatMap(({ lagMs }) => lagMs ?? [])
  return {
    ...progress,
    topics,
    lagRecords: records.length === 0 ? null : records.reduce((a, b) => a + b),
    lagMs: times.length === 0 ? null : Math.max(...times),
    stalls: progress.stalls.filter(({ topic }) => isVisible(topic)),
    holds: progress.holds?.filter(({ topic }) => isVisible(topic)),
    stop: progress.stop !== null && isVisible(progress.stop.topic) ? progress.stop : null,
  }
}
