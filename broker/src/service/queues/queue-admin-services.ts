/** The services with which operators observe and control queues, and their periodic maintenance. */

import { isStratalogError } from '@stratalog/proto'
import { checkControls } from '../../coordinator/consumer-groups/group-controls.ts'
import { checkGroupId } from '../../coordinator/consumer-groups/group-limits.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import type { DetailedBacklog } from './backlog.ts'
import { ALTER_QUEUE, type ControlsChange, type GroupControls } from './controls-messages.ts'
import { QueueBacklogs, type QueueBacklogsOptions } from './queue-backlogs.ts'
import { authorizeQueue } from './queue-checks.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueHost } from './queue-host.ts'
import { QueueList } from './queue-list.ts'
import { UndispatchedJobCounter } from './undispatched-job-counter.ts'

/**
 * Pauses and resumes a queue's worker group, and changes its rate limit and bindings (job filters). Any broker accepts
 * these requests.
 *
 * A change requires only a worker's permissions: Read on the topic and on the group. That is enough because a worker
 * can already hold or finish every job of its group. It also lets workers declare their own bindings and rate limit.
 */
class QueueControlsApi {
  readonly #broker: QueueContext

  constructor(broker: QueueContext) {
    const { requests, lookup, coordinator, openQueues } = broker
    this.#broker = broker
    requests.serve(ALTER_QUEUE, async ({ queue, groupId, change }) => {
      if (change.isPaused !== undefined) await broker.unroutedJobs.assertPausable({ queue, groupId })
      const { topicId } = await lookup.topic(queue)
      return await coordinator.run(groupId, (shard, nowMs) => {
        const positions = openQueues.find(coordinator.activeOf(groupId), groupId, topicId)?.snapshot().partitions
        const nextOffsets = positions?.map(({ nextOffset }) => nextOffset)
        return shard.controls.alter(groupId, topicId, change, nowMs, nextOffsets)
      })
    })
  }

  /**
   * @param group empty = the group with the queue's name.
   * @returns the group's controls (pause state, rate limit and bindings) after the change, once it is committed.
   * Errors: TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED, INVALID_REQUEST, INVALID_GROUP_ID,
   * UNKNOWN_TOPIC_OR_PARTITION; INCONSISTENT_GROUP_PROTOCOL for a consumer group; any error from the coordinator.
   */
  async alter(context: RequestContext, queue: string, group: string, change: ControlsChange): Promise<GroupControls> {
    const { access, lookup, queueTopics, coordinators } = this.#broker
    const { groupId } = authorizeQueue(access, context, { queue, group })
    if (isInternalTopic(queue)) throw internalTopicError(queue)
    orThrow(checkGroupId(groupId) ?? checkControls(change))
    // Setting bindings creates the queue if needed, because they may be declared before the first job is put.
    await (change.bindings === undefined ? lookup.topic(queue) : queueTopics.ensureExistsForWorker(context, queue))
    return await coordinators.send(groupId, ALTER_QUEUE, { queue, groupId, change })
  }
}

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
