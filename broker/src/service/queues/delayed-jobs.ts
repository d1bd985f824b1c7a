/**
 * Jobs that are to be put later: kept on all replicas of the groups' log by the coordinator of the group with the queue's name, and put
 * when their time comes (delayed-queue.ts). Nothing of them is in memory before, and they hold no log.
 */
import { isStratalogError } from '@stratalog/proto'
import type { ActiveCoordinator } from '../../coordinator/active-coordinator.ts'
import type { GroupCoordinator } from '../../coordinator/group-coordinator.ts'
import type { DelayedJobImport, DelayedJobPage, ImportProgress } from './delayed-job-backup.ts'
import { DelayedQueue, type DelayedQueueOptions, type NewDelayedJob } from './delayed-queue.ts'

export interface DelayedJobsOptions extends DelayedQueueOptions {
  readonly coordinator: Pick<GroupCoordinator, 'activeOf' | 'actives'>
}

/** The queues of one partition of the groups' log, while this broker leads it. */
type Schedule = Map<string, DelayedQueue>

const TICK_MS = 50

export class DelayedJobs {
  readonly #options: DelayedJobsOptions
  readonly #schedules = new WeakMap<ActiveCoordinator, Schedule>()
  readonly #stopTicking: () => void

  constructor(options: DelayedJobsOptions) {
    this.#options = options
    this.#stopTicking = options.clock.every(TICK_MS, () => this.#tick())
  }

  close(): void {
    this.#stopTicking()
  }

  /** Resolves with their ids when they are committed. Errors: those of the coordinator. */
  async add(queue: string, jobs: readonly NewDelayedJob[]): Promise<readonly string[]> {
    return await this.#queueOf(queue).add(jobs)
  }

  /** @returns whether it was still to be put. Errors: those of the coordinator. */
  async cancel(queue: string, jobId: string): Promise<boolean> {
    return await this.#queueOf(queue).cancel(jobId)
  }

  /** Errors: those of the coordinator, StoreError. */
  async count(queue: string): Promise<number> {
    return await this.#queueOf(queue).count()
  }

  /** Errors: those of the coordinator, StoreError. */
  async export(queue: string, afterId: string): Promise<DelayedJobPage> {
    const active = this.#options.coordinator.activeOf(queue)
    await active.whenApplied()
    const schedule = this.#scheduleOf(active)
    // A backup asks about every topic, and most have no delayed jobs: they get no DelayedQueue.
    const isEmpty = !(await active.store.hasDelayedJobs(queue)) && !schedule.has(queue)
    const page = isEmpty ? { jobs: [], afterId: null } : await this.#queueIn(active, schedule, queue).export(afterId)
    // The store of a deposed coordinator may be stale.
    await active.whenConfirmed()
    return page
  }

  /** Errors: see {@link DelayedQueue.import}. */
  async import(queue: string, request: DelayedJobImport): Promise<ImportProgress> {
    return await this.#queueOf(queue).import(request)
  }

  #queueOf(queue: string): DelayedQueue {
    const active = this.#options.coordinator.activeOf(queue)
    return this.#queueIn(active, this.#scheduleOf(active), queue)
  }

  #queueIn(active: ActiveCoordinator, schedule: Schedule, queue: string): DelayedQueue {
    let delayed = schedule.get(queue)
    if (delayed === undefined) {
      delayed = new DelayedQueue(queue, active, this.#options)
      schedule.set(queue, delayed)
    }
    return delayed
  }

  #scheduleOf(active: ActiveCoordinator): Schedule {
    let schedule = this.#schedules.get(active)
    if (schedule === undefined) {
      schedule = new Map()
      this.#schedules.set(active, schedule)
      void this.#find(active, schedule)
    }
    return schedule
  }

  async #find(active: ActiveCoordinator, schedule: Schedule): Promise<void> {
    try {
      await active.whenApplied()
      for (const queue of await active.store.delayedGroups()) this.#queueIn(active, schedule, queue)
    } catch (error) {
      if (!isStratalogError(error)) this.#options.warn(error, 'jobs that are to be put later could not be found')
      this.#schedules.delete(active)
    }
  }

  #tick(): void {
    for (const active of this.#options.coordinator.actives()) {
      for (const queue of this.#scheduleOf(active).values()) {
        void queue.putDue()
      }
    }
  }
}
