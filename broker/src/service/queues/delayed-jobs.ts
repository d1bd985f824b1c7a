/**
 * Manages delayed jobs and schedules. Each queue uses the coordinator of the group that has the same name as the queue.
 * That coordinator stores the jobs on all replicas of the offsets topic, and enqueues them when they are due
 * (delayed-queue.ts). Until then they take no memory and do not prevent any log from being trimmed.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { DelayedJobImport, DelayedJobPage, ImportProgress } from './delayed-job-backup.ts'
import type { AddedJobs, NewDelayedJob } from './delayed-job-intake.ts'
import type { DelayedJobList, DelayedJobQuery, DelayedJobStatus } from './delayed-job-listing.ts'
import { DelayedQueue, type DelayedQueueOptions } from './delayed-queue.ts'
import type { ReleasedId } from './id-release.ts'

export interface DelayedJobsOptions extends DelayedQueueOptions {
  readonly coordinator: Pick<GroupCoordinator, 'activeOf' | 'activeCoordinators'>
}

/** The queues of one partition of the offsets topic, while this broker leads it. */
interface HostedQueues {
  readonly queues: Map<string, DelayedQueue>
  /** Whether the queues that have stored jobs were loaded, or are being loaded. */
  isLoaded: boolean
}

const TICK_MS = 50
const FORGET_WAIT_MS = 1000

/** Hosts the delayed jobs of all queues. Every method can fail with coordinator errors, such as NOT_COORDINATOR. */
export class DelayedJobs {
  readonly #options: DelayedJobsOptions
  readonly #hosted = new WeakMap<ActiveCoordinator, HostedQueues>()
  readonly #stopTicking: () => void

  constructor(options: DelayedJobsOptions) {
    this.#options = options
    this.#stopTicking = options.clock.every(TICK_MS, () => this.#tick())
  }

  close(): void {
    this.#stopTicking()
  }

  /** See {@link DelayedQueue.add}. */
  async add(queue: string, jobs: readonly NewDelayedJob[], requestId = ''): Promise<AddedJobs> {
    return await this.#queueOf(queue).add(jobs, requestId)
  }

  /** @returns whether the job was still waiting. */
  async cancel(queue: string, jobId: string): Promise<boolean> {
    return await this.#queueOf(queue).cancel(jobId)
  }

  /** @param job null for all jobs. */
  async releaseIds(queue: string, job: ReleasedId | null): Promise<void> {
    const delayed = this.#queueOf(queue)
    await (job === null ? delayed.forgetEnqueuedIds() : delayed.releaseId(job))
  }

  async reserveIds(queue: string, jobIds: readonly string[]): Promise<void> {
    await this.#queueOf(queue).reserveIds(jobIds)
  }

  async count(queue: string): Promise<number> {
    return await this.#queueOf(queue).count()
  }

  /** Returns a waiting job; null if it is already in the queue or unknown. */
  async find(queue: string, jobId: string): Promise<DelayedJobStatus | null> {
    return await this.#queueOf(queue).find(jobId)
  }

  async list(queue: string, query: DelayedJobQuery): Promise<DelayedJobList> {
    return await this.#queueOf(queue).list(query)
  }

  async export(queue: string, afterId: string): Promise<DelayedJobPage> {
    const active = this.#options.coordinator.activeOf(queue)
    const page = await this.#queueIn(active, queue).export(afterId)
    // The store of a deposed coordinator may be stale.
    await active.whenLeadershipConfirmed()
    return page
  }

  /** Errors: see {@link DelayedQueue.import}. */
  async import(queue: string, request: DelayedJobImport): Promise<ImportProgress> {
    return await this.#queueOf(queue).import(request)
  }

  /**
   * Forgets the deduplication ids of those queues that the coordinator stores. A queue that is sending due jobs to a
   * leaderless partition cannot do that yet, and is not awaited. It forgets the ids before it handles later requests.
   */
  async forgetEnqueuedIds(active: ActiveCoordinator, queues: readonly string[]): Promise<void> {
    await active.whenApplied()
    const stored = await active.store.delayedGroups()
    const steps = queues
      .filter((name) => stored.has(name))
      .map((name) => this.#queueIn(active, name).forgetEnqueuedIds())
    const { promise: timeout, resolve } = Promise.withResolvers<void>()
    const cancel = this.#options.clock.schedule(FORGET_WAIT_MS, resolve)
    await Promise.race([Promise.all(steps), timeout]).finally(cancel)
  }

  /** Returns the queue's delayed jobs. The result must be used before the next tick, which drops unused queues. */
  #queueOf(queue: string): DelayedQueue {
    return this.#queueIn(this.#options.coordinator.activeOf(queue), queue)
  }

  #queueIn(active: ActiveCoordinator, queue: string): DelayedQueue {
    const { queues } = this.#hostedBy(active)
    return queues.getOrInsertComputed(queue, () => new DelayedQueue(queue, active, this.#options))
  }

  #hostedBy(active: ActiveCoordinator): HostedQueues {
    return this.#hosted.getOrInsertComputed(active, () => ({ queues: new Map(), isLoaded: false }))
  }

  async #load(active: ActiveCoordinator, hosted: HostedQueues): Promise<void> {
    hosted.isLoaded = true
    try {
      await active.whenApplied()
      for (const queue of await active.store.delayedGroups()) void this.#queueIn(active, queue).enqueueDue()
    } catch (error) {
      if (!isStratalogError(error)) this.#options.warn(error, 'the delayed jobs could not be loaded')
      hosted.isLoaded = false
    }
  }

  #tick(): void {
    for (const active of this.#options.coordinator.activeCoordinators()) {
      const hosted = this.#hostedBy(active)
      if (!hosted.isLoaded) void this.#load(active, hosted)
      for (const [name, queue] of hosted.queues) {
        if (queue.isUnused) hosted.queues.delete(name)
        else void queue.enqueueDue()
      }
    }
  }
}
