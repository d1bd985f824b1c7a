/** Creates the services with which operators observe and control queues, and runs their periodic maintenance. */

import { isStratalogError } from '@stratalog/proto'
import type { DetailedBacklog } from './backlog.ts'
import { QueueBacklogs, type QueueBacklogsOptions } from './queue-backlogs.ts'
import { QueueControlsApi } from './queue-controls-api.ts'
import type { QueueHost } from './queue-host.ts'
import { QueueList } from './queue-list.ts'
import { UndispatchedJobCounter } from './undispatched-job-counter.ts'

export interface QueueAdminOptions extends Omit<QueueBacklogsOptions, 'undispatchedJobs'> {
  readonly host: Pick<QueueHost, 'open'>
}

const SWEEP_INTERVAL_MS = 5000

export class QueueAdminServices {
  readonly controls: QueueControlsApi
  readonly list: QueueList
  readonly backlogs: QueueBacklogs
  readonly #options: QueueAdminOptions
  readonly #stopSweeping: () => void
  #isAdvancing = false

  constructor(options: QueueAdminOptions) {
    const freshJobs = new UndispatchedJobCounter(options)
    this.#options = options
    this.controls = new QueueControlsApi(options)
    this.backlogs = new QueueBacklogs({ ...options, undispatchedJobs: freshJobs })
    this.list = new QueueList({ ...options, backlogs: this.backlogs })
    this.#stopSweeping = options.clock.every(SWEEP_INTERVAL_MS, () => {
      options.openQueues.prune()
      freshJobs.prune()
      void this.#skipExcludedJobs()
    })
  }

  close(): void {
    this.#stopSweeping()
  }

  /**
   * Advances each group that has bindings (job filters) past the jobs that its bindings exclude. Jobs are skipped only
   * while the queue is open, so a group without workers would otherwise block the deletion of those jobs.
   */
  async #skipExcludedJobs(): Promise<void> {
    if (this.#isAdvancing) return
    const { logger } = this.#options
    const report = (err: unknown): void => {
      // The next sweep retries.
      if (!isStratalogError(err))
        logger.warn({ err }, 'a group with bindings could not skip the jobs that do not match')
    }
    this.#isAdvancing = true
    try {
      for (const backlog of await this.backlogs.ofBoundGroups()) {
        // A foreign job is one that the group's bindings exclude.
        if (backlog.partitions.some((each) => each?.hasForeignJobNext)) await this.#advance(backlog).catch(report)
      }
    } catch (error) {
      report(error)
    } finally {
      this.#isAdvancing = false
    }
  }

  async #advance({ queue, topicId, groupId }: DetailedBacklog): Promise<void> {
    const { host, coordinator } = this.#options
    const opened = await host.open({ queue, groupId })
    // A group that was deleted meanwhile must not be created again.
    if (coordinator.hasStartedOn(groupId, topicId)) await opened.begin()
  }
}
