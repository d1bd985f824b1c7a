/**
 * Ties a queue's delayed jobs to the id of the queue's topic, and removes them when that topic is deleted. While
 * the topic can be undeleted, the jobs are *suspended*: kept, but not enqueued or listed. If another topic with the
 * same name receives a delayed job, they are *parked* under a name that no topic can have. They follow a topic that is
 * undeleted under another name.
 *
 * Jobs are stored under the queue's name. One additional pseudo-job, the *marker*, holds the topic id.
 * Invariant: the marker is written before the first job and removed after the last, and nothing is added while jobs of
 * a deleted topic are left.
 * Jobs without a marker were stored by release 0.2.0, and belong to the topic that has the queue's name.
 *
 * A marker that was stored below feature level 3 also holds the term of the coordinator that wrote it. A later
 * coordinator of release 0.2.0 may have added jobs for a new topic without changing it. The jobs under such a marker are
 * therefore removed only if there has been no other coordinator between that term and this one.
 */
import { createHash } from 'node:crypto'
import { StratalogError } from '@stratalog/proto'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { type DelayedJobImport, readPage } from './delayed-job-backup.ts'
import { TOPIC_MARKER_ID } from './delayed-job-ids.ts'
import type { DelayedJobTable, RemovedJob } from './delayed-job-table.ts'
import { DUE_MS_MAX, ID_PLACEHOLDER } from './job-times.ts'
import type { TopicView } from './topic-view.ts'

interface Marker {
  readonly topicId: string
  /** The term of the coordinator that wrote the marker below feature level 3; otherwise null. */
  readonly epoch: number | null
}

export interface TopicBindingOptions {
  readonly topicView: TopicView
  /** Stores jobs at the coordinator of another name. */
  readonly importJobs: (queue: string, request: DelayedJobImport) => Promise<unknown>
}

export const REMOVAL_BATCH_SIZE = 2000
const PARKING_PREFIX = 'deleted:'

/** The name under which the jobs of a deleted topic are parked. */
export function parkingName(topicId: string): string {
  return PARKING_PREFIX + topicId
}

export class TopicBinding {
  readonly #table: DelayedJobTable
  readonly #topics: TopicView
  readonly #importJobs: TopicBindingOptions['importJobs']
  /** The id of the topic that the stored jobs belong to; null if nothing is stored; undefined while unknown. */
  #topicId: string | null | undefined

  constructor(table: DelayedJobTable, { topicView, importJobs }: TopicBindingOptions) {
    this.#table = table
    this.#topics = topicView
    this.#importJobs = importJobs
  }

  /** The id of the existing topic to which the jobs belong; null if there is none, or if that is not known yet. */
  get topicId(): string | null {
    const topicId = this.#topics.topicIdOf(this.#table.queue)
    return topicId === this.#topicId ? topicId : null
  }

  get isEmpty(): boolean {
    return this.#topicId === null
  }

  get isSuspended(): boolean {
    return typeof this.#topicId === 'string' && this.#topics.isRetained(this.#topicId)
  }

  /** Whether {@link refresh} has nothing to do. */
  get isCurrent(): boolean {
    return this.isEmpty || this.topicId !== null || this.isSuspended
  }

  /**
   * Removes the jobs of a deleted topic, and moves those of a renamed one. Must run as a DelayedQueue step, so that no other change runs concurrently.
   * Errors: any error from the coordinator or the controller.
   */
  async refresh(): Promise<void> {
    if (this.isCurrent) return
    const { queue, active } = this.#table
    this.#topicId = undefined
    await this.#table.whenStoreCaughtUp()
    if (!(await active.store.hasDelayedJobs(queue))) {
      this.#topicId = null
      return
    }
    const marker = markerOf(await this.#table.find(TOPIC_MARKER_ID))
    if (marker?.topicId !== this.#topics.topicIdOf(queue)) await this.#topics.catchUp()
    if (marker !== null && this.#topics.isRetained(marker.topicId)) {
      this.#topicId = marker.topicId
      return
    }
    const topicId = this.#topics.topicIdOf(queue)
    const isMarkerReliable = marker !== null && (marker.epoch === null || active.epoch <= marker.epoch + 1)
    if (topicId === null || (isMarkerReliable && marker.topicId !== topicId)) {
      const name = marker === null ? null : this.#topics.nameOf(marker.topicId)
      // A name that has a topic may be awaiting jobs itself. Two names that sent them directly would block each other.
      if (name !== null) await this.#moveTo(topicId === null ? name : parkingName(marker!.topicId))
      await this.#removeAll()
      this.#topicId = null
      return
    }
    if (marker?.topicId !== topicId || marker.epoch !== null) await this.#writeMarker(topicId)
    this.#topicId = topicId
  }

  /**
   * Ensures that the marker exists, so that jobs can be added. Must run as a DelayedQueue step, like {@link refresh}.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, or see {@link refresh}.
   */
  async bind(): Promise<void> {
    const { queue } = this.#table
    if (this.#topics.topicIdOf(queue) === null || this.isSuspended) await this.#topics.catchUp()
    await this.refresh()
    const parkedId = queue.startsWith(PARKING_PREFIX) ? queue.slice(PARKING_PREFIX.length) : null
    if (!this.isEmpty && (!this.isSuspended || parkedId !== null)) return
    const topicId = parkedId ?? this.#topics.topicIdOf(queue)
    if (topicId === null) {
      throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `the queue ${queue} does not exist`, { topic: queue })
    }
    const suspendedId = this.#topicId
    this.#topicId = undefined
    if (typeof suspendedId === 'string') {
      await this.#moveTo(parkingName(suspendedId))
      await this.#removeAll()
    }
    await this.#writeMarker(topicId)
    this.#topicId = topicId
  }

  /** Moves the jobs page by page. The receiver recognizes a page that is sent again after a failure. */
  async #moveTo(name: string): Promise<void> {
    const { queue, active } = this.#table
    for (let from: string | null = ''; from !== null;) {
      const { jobs, afterId } = await readPage(active.store, queue, from)
      if (jobs.length === 0) return
      const keys = jobs.map(({ jobId, dueMs, sequence }) => [jobId, dueMs, sequence])
      const importId = createHash('sha256').update(JSON.stringify(keys)).digest('hex')
      await this.#importJobs(name, { importId, firstIndex: 0, replacesWaiting: false, jobs })
      await this.#table.save({ removed: jobs.map((job) => ({ ...job, groupId: queue })) })
      await this.#table.whenStoreCaughtUp()
      from = afterId
    }
  }

  async #writeMarker(topicId: string): Promise<void> {
    const marker: Marker = { topicId, epoch: null }
    await this.#table.save({ added: [this.#markerJob(Buffer.from(JSON.stringify(marker)))] })
  }

  #markerJob(value: Buffer | null): DueJob {
    return {
      groupId: this.#table.queue,
      jobId: TOPIC_MARKER_ID,
      dueMs: DUE_MS_MAX,
      value: { ...ID_PLACEHOLDER, value },
    }
  }

  async #removeAll(): Promise<void> {
    const { queue, active } = this.#table
    // Clear the marker first, so that the next coordinator does not adopt the remaining jobs if this term ends midway.
    await this.#writeMarker('')
    for (let afterId = ''; ;) {
      const removed: RemovedJob[] = []
      for await (const { isPut, isSchedule: _, ...job } of active.store.delayedEntries(queue, afterId)) {
        if (job.jobId !== TOPIC_MARKER_ID) removed.push({ ...job, value: { isPut } })
        if (removed.length === REMOVAL_BATCH_SIZE) break
      }
      if (removed.length === 0) break
      await this.#table.save({ removed })
      afterId = removed.at(-1)!.jobId
    }
    await this.#table.save({ removed: [this.#markerJob(null)], dispatch: null })
  }
}

function markerOf(job: DueJob | null): Marker | null {
  return job?.value.isPut && job.value.value !== null ? (JSON.parse(job.value.value.toString()) as Marker) : null
}
