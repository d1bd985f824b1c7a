/** A group's stored progress in its queues, and its controls (pause, rate limit, bindings); see {@link QueueRecord}. */
import { type GroupControls, NO_CONTROLS } from '../queues/queue-types.ts'
import { jobCountOf } from '../queues/stored-job.ts'
import type { ControlsRecord, QueueRecord, UnfinishedJob } from './group-records.ts'
import { PartitionMap } from './partition-map.ts'
import { estimatedBytesOf } from './record-bytes.ts'

export interface QueueProgress {
  /**
   * Jobs below this offset are done unless `pages` lists them. Null until the first end offset is applied; until then
   * the pages are ignored.
   */
  readonly endOffset: number | null
  /** The open (unfinished) jobs, by page number. A page covers a fixed range of offsets and is stored as one record. */
  readonly pages: ReadonlyMap<number, readonly UnfinishedJob[]>
}

export interface FinishedRange {
  readonly endOffset: number
  readonly openCount: number
}

interface Progress {
  endOffset: number | null
  readonly pages: Map<number, readonly UnfinishedJob[]>
}

export class GroupQueues {
  readonly #groupId: string
  readonly #partitions = new PartitionMap<Progress>()
  /** The controls, by topic id. A topic that has controls always has progress too. */
  readonly #controls = new Map<string, GroupControls>()
  #stateBytes = 0

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  get size(): number {
    return this.#partitions.size
  }

  /** Estimated size in bytes of the records that store this state. */
  get stateBytes(): number {
    return this.#stateBytes
  }

  topicIds(): Iterable<string> {
    return this.#partitions.topicIds()
  }

  hasTopic(topicId: string): boolean {
    return [...this.topicIds()].includes(topicId)
  }

  controls(topicId: string): GroupControls {
    return this.#controls.get(topicId) ?? NO_CONTROLS
  }

  /** Returns the group's progress in a partition; null if nothing is stored for it. */
  get(topicId: string, partition: number): QueueProgress | null {
    const found = this.#partitions.get(topicId, partition)
    return found === undefined ? null : { endOffset: found.endOffset, pages: found.pages }
  }

  /** Returns the offset of the first unfinished job; null if the group has not started on the partition. */
  firstOpenOffset(topicId: string, partition: number): number | null {
    const progress = this.get(topicId, partition)
    if (progress === null || progress.endOffset === null) return null
    let first = progress.endOffset
    for (const [job] of progress.pages.values()) first = Math.min(first, job?.offset ?? first)
    return first
  }

  /** All jobs below the end offset are finished, except `openCount` at most. */
  finishedRange(topicId: string, partition: number): FinishedRange {
    const progress = this.get(topicId, partition)
    let openCount = 0
    for (const jobs of progress?.pages.values() ?? []) for (const job of jobs) openCount += jobCountOf(job)
    return { endOffset: progress?.endOffset ?? 0, openCount }
  }

  apply(record: QueueRecord | ControlsRecord): void {
    if (record.type === 'queue-controls') this.#applyControls(record)
    else this.#applyProgress(record)
  }

  #applyControls({ topicId, value }: ControlsRecord): void {
    const previous = this.#controls.get(topicId) ?? null
    this.#stateBytes +=
      estimatedBytesOf.controls(this.#groupId, value) - estimatedBytesOf.controls(this.#groupId, previous)
    if (value === null) this.#controls.delete(topicId)
    else this.#controls.set(topicId, value)
  }

  #applyProgress(record: QueueRecord): void {
    const { topicId, partition } = record
    const progress = this.#partitions.get(topicId, partition) ?? { endOffset: null, pages: new Map() }
    this.#stateBytes -= this.#bytesOf(progress, record)
    if (record.type === 'queue-end') progress.endOffset = record.value?.endOffset ?? null
    else if (record.value === null) progress.pages.delete(record.page)
    else progress.pages.set(record.page, record.value.jobs)
    this.#stateBytes += this.#bytesOf(progress, record)
    if (progress.endOffset === null && progress.pages.size === 0) this.#partitions.delete(topicId, partition)
    else this.#partitions.set(topicId, partition, progress)
  }

  /** The records that recreate the current state, in the order in which they must be applied. */
  *records(): Generator<QueueRecord | ControlsRecord> {
    yield* this.#progressRecords()
    yield* this.#controlsRecords()
  }

  *#controlsRecords(): Generator<ControlsRecord> {
    for (const [topicId, value] of this.#controls)
      yield { type: 'queue-controls', groupId: this.#groupId, topicId, value }
  }

  *#progressRecords(): Generator<QueueRecord> {
    for (const [topicId, partition, { endOffset, pages }] of this.#partitions) {
      const key = { groupId: this.#groupId, topicId, partition }
      for (const [page, jobs] of pages) yield { type: 'queue-page', ...key, page, value: { jobs } }
      if (endOffset !== null) yield { type: 'queue-end', ...key, value: { endOffset } }
    }
  }

  /**
   * Returns the records that remove the group's controls, and then its progress, in one topic. If `topicId` is null,
   * they cover all topics.
   */
  removals(topicId: string | null): (QueueRecord | ControlsRecord)[] {
    return [...this.#controlsRecords(), ...this.#progressRecords()]
      .filter((record) => topicId === null || record.topicId === topicId)
      .map((record) => ({ ...record, value: null }))
  }

  /** The size of the part of the progress that the record sets. */
  #bytesOf({ endOffset, pages }: Progress, record: QueueRecord): number {
    if (record.type === 'queue-end') return endOffset === null ? 0 : estimatedBytesOf.queueEnd(this.#groupId)
    const jobs = pages.get(record.page)
    return jobs === undefined ? 0 : estimatedBytesOf.queuePage(this.#groupId, jobs)
  }
}
