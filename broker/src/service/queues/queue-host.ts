/**
 * Hosts the queues whose groups this broker coordinates, and serves the queue requests that other brokers forward. A
 * queue is opened on first use and closed after it has been idle for a while.
 */

import { DEAD_SUFFIX, isStratalogError, StratalogError } from '@stratalog/proto'
import { type GroupStart, type ShareGroupConfig, shareGroupConfig } from '../../config/group-settings.ts'
import { memoryShare } from '../../config/memory-limit.ts'
import type { QueueConfig } from '../../config/partition-config.ts'
import { resolveTopicConfig, type TopicConfig } from '../../config/topic-config.ts'
import type { LogEnds } from '../../coordinator/consumer-groups/truncation-requests.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { JobBudgets } from '../../coordinator/queues/job-budget.ts'
import type { DeadJob, Delivery, DeliveryBudget, KeyLimits, QueueRules } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import { recordBytes } from '../record-bytes.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import type { DeadLetters } from './dead-letters.ts'
import type { DelayedJobs } from './delayed-jobs.ts'
import { releaseIds } from './id-release.ts'
import type { QueueTopic } from './job-reader.ts'
import { Queue } from './queue.ts'
import type { QueueContext } from './queue-context.ts'
import { QueueExpiry } from './queue-expiry.ts'
import {
  COUNT_DELAYED_JOBS,
  DESCRIBE_QUEUE,
  PEEK_JOBS,
  PURGE_QUEUE,
  type QueueName,
  SETTLE_JOBS,
  TAKE_JOBS,
  type TakeRequest,
  type WorkerPermissions,
} from './queue-messages.ts'
import { type QueueTruncation, withTruncation } from './queue-truncation.ts'
import { PendingTakes } from './take-cancellation.ts'

const DELETION_INTERVAL_MS = 10_000
/**
 * Between those intervals, finished jobs are deleted once they reach this fraction of a partition's job limit.
 * Deletions are batched because each one adds an entry to the log.
 */
const DELETION_FRACTION = 1 / 32
/** Reports continue this long after a change, until it is saved. Then they are repeated as often, for new leaders. */
const REPORT_MS = 1000

/** Decides when a bounded queue deletes its finished jobs, and when it reports those that are not deleted yet. */
class ProgressPacing {
  #fullDeletionMs = 0
  #finishedCount = 0
  #changedMs = 0
  #reportedMs = 0

  /** The fewest finished jobs of a partition that are deleted in this round. */
  deletedCountMin(recordCountMax: number, nowMs: number): number {
    if (nowMs < this.#fullDeletionMs) return Math.max(1, recordCountMax * DELETION_FRACTION)
    this.#fullDeletionMs = nowMs + DELETION_INTERVAL_MS
    return 1
  }

  /** Both lists are by partition. */
  isReportDue(finishedCounts: readonly number[], deletedEnds: readonly number[], nowMs: number): boolean {
    const finishedCount = finishedCounts.reduce((sum, count) => sum + count, 0)
    if (finishedCount !== this.#finishedCount) this.#changedMs = nowMs
    this.#finishedCount = finishedCount
    if (finishedCounts.every((count, partition) => count <= (deletedEnds[partition] ?? 0))) return false
    if (nowMs - this.#changedMs > REPORT_MS && nowMs - this.#reportedMs < REPORT_MS) return false
    this.#reportedMs = nowMs
    return true
  }
}

export interface QueueHostOptions extends QueueContext {
  readonly deadLetters: DeadLetters
  readonly delayed: DelayedJobs
  readonly limits?: { readonly memoryLimitBytes?: number | undefined }
}

interface HostedQueue {
  /** The coordinator of the queue's group, for the leader term in which the queue was opened. */
  readonly active: ActiveCoordinator
  readonly queue: Promise<Queue>
  readonly topic: QueueTopic
  /** The topic metadata from which the queue's rules were derived. */
  topicImage: TopicImage
  readonly groupId: string
  /** The group's `share.delivery.count.limit` from which the rules were derived. */
  deliveryLimit: number | null
  isolation: ShareGroupConfig['isolation']
  /** For each partition, the offset below which jobs have been deleted. */
  deletedBeforeOffsets: readonly number[]
  /** The earliest time of the next deletion. */
  nextDeletionMs: number
  /** Used only while the queue is bounded. */
  readonly pacing: ProgressPacing
}

const IDLE_TIMEOUT_MS = 60_000
const IDLE_CHECK_INTERVAL_MS = 10_000
/** The deletion interval for a bounded queue (one with a job limit), whose producers may be waiting for capacity. */
const BOUNDED_DELETION_INTERVAL_MS = 100
const BACKOFF = { backoffMs: 1000, backoffMaxMs: 60_000 }

export class QueueHost {
  readonly takes: PendingTakes
  readonly #options: QueueHostOptions
  /** Keyed by group and topic id. */
  readonly #hosted = new Map<string, HostedQueue>()
  /** The topics that a recovery has truncated, by coordinator term and topic id. */
  readonly #truncations = new WeakMap<ActiveCoordinator, Map<string, QueueTruncation>>()
  /** The coordinator terms in which the finished jobs of closed queues were deleted. */
  readonly #sweptTerms = new WeakSet<ActiveCoordinator>()
  readonly #expiry: QueueExpiry
  readonly #budgets: JobBudgets
  readonly #timerCancellers: ReadonlyArray<() => void>

  constructor(options: QueueHostOptions) {
    const { requests, clock } = options
    this.#options = options
    const budgetOf = (name: 'openJobs' | 'retryingJobs') =>
      new ByteBudget(memoryShare(name, options.limits?.memoryLimitBytes))
    this.#budgets = { tracked: budgetOf('openJobs'), parked: budgetOf('retryingJobs') }
    this.#timerCancellers = [
      clock.every(IDLE_CHECK_INTERVAL_MS, () => void this.#closeIdle()),
      clock.every(DELETION_INTERVAL_MS, () => void this.#deleteJobsOfClosedQueues()),
      clock.every(BOUNDED_DELETION_INTERVAL_MS, () => void this.#deleteFinishedJobs()),
    ]
    this.#expiry = new QueueExpiry(options, (name) => this.open(name))
    this.takes = new PendingTakes(requests, options.cluster)
    requests.serve(TAKE_JOBS, (request, from) =>
      this.takes.run(request.takeId, from, ({ signal }) => this.take(request, signal)),
    )
    requests.serve(SETTLE_JOBS, async (request) => {
      return (await this.openForWorkers(request)).applyResults(request.results, this.deadLetterCheck(request))
    })
    requests.serve(DESCRIBE_QUEUE, async (name) => {
      this.#expiry.check(name)
      const stats = await (await this.open(name)).describe()
      const { topicId } = await options.lookup.topic(name.queue)
      return { ...stats, controls: options.coordinator.activeOf(name.groupId).controlsOf(name.groupId, topicId) }
    })
    requests.serve(PEEK_JOBS, async ({ count, ...name }) => (await this.open(name)).peek(count))
    requests.serve(COUNT_DELAYED_JOBS, ({ queue }) => options.delayed.count(queue))
    requests.serve(PURGE_QUEUE, async (name) => {
      if (!(await options.unroutedJobs.purge(name))) await (await this.openForWorkers(name)).purge()
      await releaseIds(options, name, null)
      return null
    })
  }

  /**
   * Returns the group's queue, opening it if necessary.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION; coordinator errors such as NOT_COORDINATOR; any error from {@link Queue.open}.
   */
  async open({ queue: name, groupId }: QueueName): Promise<Queue> {
    const { coordinator, lookup, deadLetters, jobResponses, read, warn, clock } = this.#options
    const topicImage = await lookup.topic(name)
    const { topicId, partitions, configs } = topicImage
    const active = coordinator.activeOf(groupId)
    const key = `${groupId}/${topicId}`
    const hosted = this.#hosted.get(key)
    if (hosted?.active === active) {
      const queue = await hosted.queue
      if (this.#isOutdated(hosted)) this.#applyConfig(hosted, queue)
      if (!queue.isClosed) return queue
      if (this.#hosted.get(key) === hosted) this.#hosted.delete(key)
      return await this.open({ queue: name, groupId })
    }
    const topic = { name, topicId, partitionCount: partitions.length }
    const { deliveryCountLimit: deliveryLimit, isolation } = groupConfigOf(active, groupId)
    const queue = Queue.open({
      topic,
      groupId,
      active,
      read,
      warn,
      clock,
      budgets: this.#budgets,
      random: Math.random,
      isolation,
      truncation: this.#truncations.get(active)?.get(topicId),
      rules: rulesOf(name, resolveTopicConfig(configs, this.#options.topicDefaults), deliveryLimit),
      isQueue: () => this.#options.deadLetterAccess.isQueue(name),
      persistsDeliveryState: this.#options.persistsDeliveryState,
      writeDeadLetter: async (dead, content) => {
        const { partition, offset } = dead.delivery
        await releaseIds(this.#options, { queue: name, groupId }, content)
        await deadLetters.add({ queue: name, groupId, id: `${topicId}/${partition}@${offset}`, dead, content })
        // Only the default group (named like the queue) responds to the job's producer; others process copies.
        if (groupId === name) void jobResponses.reportFailure(name, content.headers, dead.reason)
      },
      onDiscarded: this.#discardReporter({ queue: name, groupId }),
    }).then((opened) => this.#options.openQueues.add(active, groupId, topicId, opened))
    const deletedBeforeOffsets = partitions.map(() => 0)
    this.#hosted.set(key, {
      active,
      queue,
      topic,
      topicImage,
      groupId,
      deliveryLimit,
      isolation,
      deletedBeforeOffsets,
      nextDeletionMs: 0,
      pacing: new ProgressPacing(),
    })
    queue.catch(() => {
      if (this.#hosted.get(key)?.queue === queue) this.#hosted.delete(key)
    })
    return await queue
  }

  /**
   * Returns the handler for failed jobs that are dropped without a dead letter. It logs only one warning each time the
   * queue is opened, because every record of a topic may fail.
   */
  #discardReporter({ queue, groupId }: QueueName): (job: DeadJob) => void {
    const { jobResponses, warn } = this.#options
    let hasWarned = false
    return ({ delivery, content, reason }) => {
      if (groupId === queue && content !== null) void jobResponses.reportFailure(queue, content.headers, reason)
      if (hasWarned) return
      hasWarned = true
      const text = `${queue} is not configured as a queue, and a worker of group ${groupId} is not authorized to create or write to ${queue}${DEAD_SUFFIX}`
      const error = new StratalogError('TOPIC_AUTHORIZATION_FAILED', text, {
        topic: queue,
        partition: delivery.partition,
      })
      warn(error, 'failed jobs are skipped without a dead letter')
    }
  }

  /**
   * Returns the dead-letter permission check for a forwarded request. It tests again whether the topic is a queue,
   * because the forwarding broker's metadata may have been older.
   */
  deadLetterCheck({ queue, mayDeadLetter }: Pick<QueueName, 'queue'> & WorkerPermissions): () => boolean {
    return () => mayDeadLetter || this.#options.deadLetterAccess.isQueue(queue)
  }

  /**
   * Opens a queue and prepares it for workers, which registers the group as a queue group if it is not one yet.
   * Errors: as for {@link open}.
   * @param start the initial position, if the group has not consumed from the topic before.
   */
  async openForWorkers(name: QueueName, start?: GroupStart): Promise<Queue> {
    const queue = await this.open(name)
    await queue.begin(start)
    return queue
  }

  /** Closes a queue, so that the next request reopens it from the state in the group's log. */
  async reopen({ queue: name, groupId }: QueueName): Promise<void> {
    const { topicId } = await this.#options.lookup.topic(name)
    await this.discard(groupId, topicId)
  }

  /** Like {@link reopen}, by topic id. Later requests get a new Queue, even before the returned promise resolves. */
  async discard(groupId: string, topicId: string): Promise<void> {
    const hosted = this.#hosted.get(`${groupId}/${topicId}`)
    this.#hosted.delete(`${groupId}/${topicId}`)
    const queue = await hosted?.queue.catch(() => null)
    queue?.close(new StratalogError('NOT_COORDINATOR', 'the group is restarting on the queue'))
  }

  /** Discards a coordinator's queues on topics that a recovery has truncated, and fences deliveries of lost jobs. */
  async discardTruncated(active: ActiveCoordinator, ends: LogEnds): Promise<void> {
    const truncations = this.#truncations.getOrInsert(active, new Map())
    for (const topicId of ends.topicIds()) {
      truncations.set(topicId, withTruncation(truncations.get(topicId), ends.entriesOfTopic(topicId), Math.random()))
    }
    const affected = [...this.#hosted.values()].filter(
      (each) => each.active === active && ends.hasTopic(each.topic.topicId),
    )
    await Promise.all(affected.map(({ groupId, topic }) => this.discard(groupId, topic.topicId)))
  }

  /** See {@link DelayedJobs.forgetEnqueuedIds}. */
  forgetEnqueuedIds(active: ActiveCoordinator, queues: readonly string[]): Promise<void> {
    return this.#options.delayed.forgetEnqueuedIds(active, queues)
  }

  /**
   * Locks up to `count` jobs and returns them; returns none if the wait times out. The locks are not tied to a
   * connection, so they last until their timeout even if the worker disconnects.
   * @param signal aborts the wait.
   */
  async take(
    { lockMs, count, waitMs, bytesMax, ...name }: TakeRequest,
    signal: AbortSignal,
  ): Promise<readonly Delivery[]> {
    const queue = await this.openForWorkers(name)
    if (signal.aborted) return []
    const ended = new AbortController()
    const worker = queue.join({
      lockMs,
      releasesOnDisconnect: false,
      deliver: () => undefined,
      onLost: () => undefined,
      mayDeadLetter: this.deadLetterCheck(name),
      ...(Number.isFinite(bytesMax) && { budget: fixedBudget(bytesMax) }),
      onEnd: (error) => ended.abort(error),
    })
    try {
      const deliveries = await queue.take(worker, count, waitMs, AbortSignal.any([ended.signal, signal]))
      if (ended.signal.aborted) throw ended.signal.reason
      return deliveries
    } finally {
      queue.leave(worker)
    }
  }

  /** Closes all queues. Workers receive SHUTTING_DOWN. */
  close(): void {
    for (const cancel of this.#timerCancellers) cancel()
    this.takes.close()
    this.#expiry.close()
    this.#options.delayed.close()
    const error = new StratalogError('SHUTTING_DOWN')
    for (const { queue } of this.#hosted.values()) {
      queue.then(
        (opened) => opened.close(error),
        () => undefined,
      )
    }
  }

  #isOutdated({ topicImage, active, groupId, deliveryLimit, isolation }: HostedQueue): boolean {
    const config = groupConfigOf(active, groupId)
    if (config.deliveryCountLimit !== deliveryLimit || config.isolation !== isolation) return true
    return (this.#options.image().topicsById.get(topicImage.topicId) ?? topicImage) !== topicImage
  }

  /** Applies the current configuration of the topic and the group, which may close the queue. */
  #applyConfig(hosted: HostedQueue, queue: Queue): TopicConfig {
    const { image, topicDefaults } = this.#options
    hosted.topicImage = image().topicsById.get(hosted.topic.topicId) ?? hosted.topicImage
    const { name, configs, partitions } = hosted.topicImage
    const config = resolveTopicConfig(configs, topicDefaults)
    const { deliveryCountLimit, isolation } = groupConfigOf(hosted.active, hosted.groupId)
    if (isolation !== hosted.isolation) {
      // The records in memory were read with the previous isolation level.
      hosted.isolation = isolation
      queue.close(new StratalogError('NOT_COORDINATOR', 'the isolation level has changed: retry the request'))
    }
    hosted.deliveryLimit = deliveryCountLimit
    queue.applyConfig(rulesOf(name, config, hosted.deliveryLimit), partitions.length)
    return config
  }

  async #closeIdle(): Promise<void> {
    for (const [key, hosted] of this.#hosted) {
      const queue = await hosted.queue.catch(() => null)
      if (queue === null || (!queue.isClosed && queue.idleMs < IDLE_TIMEOUT_MS)) continue
      if (this.#hosted.get(key) === hosted) this.#hosted.delete(key)
      queue.close(new StratalogError('NOT_COORDINATOR', 'the queue was closed because it was idle'))
    }
  }

  /** The dead letters of a queue are deleted once they are removed, unless their topic says `keep`. */
  #deletesFinishedJobs({ name, configs }: TopicImage): boolean {
    const { topicDefaults, deadLetterAccess } = this.#options
    if ((configs.get('queue.done.jobs') ?? topicDefaults.get('queue.done.jobs')) === 'delete') return true
    if (!isDeadLetterQueue(name) || configs.has('queue.done.jobs')) return false
    return deadLetterAccess.isQueue(name.slice(0, -DEAD_SUFFIX.length))
  }

  /** The previous coordinator may have left finished jobs in a queue that nobody opens again. */
  async #deleteJobsOfClosedQueues(): Promise<void> {
    const { coordinator, image, doneJobs, warn } = this.#options
    for (const active of [...coordinator.activeCoordinators()].filter((each) => !this.#sweptTerms.has(each))) {
      this.#sweptTerms.add(active)
      for (const { groupId, topicId } of [...active.shard.queueGroups()]) {
        const topic = image().topicsById.get(topicId)
        if (topic === undefined || this.#hosted.has(`${groupId}/${topicId}`) || !this.#deletesFinishedJobs(topic))
          continue
        const isDone = await doneJobs.deleteAll(topic).catch((error: unknown) => {
          if (!isStratalogError(error)) warn(error, 'finished jobs could not be deleted')
          return false
        })
        if (!isDone) this.#sweptTerms.delete(active)
      }
    }
  }

  async #deleteFinishedJobs(): Promise<void> {
    const nowMs = this.#options.clock.monotonicMs()
    const due = [...this.#hosted.values()].filter((hosted) => {
      return hosted.nextDeletionMs <= nowMs || (Number.isFinite(hosted.nextDeletionMs) && this.#isOutdated(hosted))
    })
    await Promise.all(due.map((hosted) => this.#deleteFinishedJobsOf(hosted, nowMs)))
  }

  async #deleteFinishedJobsOf(hosted: HostedQueue, nowMs: number): Promise<void> {
    const { doneJobs, warn } = this.#options
    hosted.nextDeletionMs = Number.POSITIVE_INFINITY
    let isBounded = false
    try {
      const queue = await hosted.queue
      const { recordCountMax } = this.#applyConfig(hosted, queue)
      const deletesJobs = this.#deletesFinishedJobs(hosted.topicImage)
      isBounded = deletesJobs && recordCountMax >= 0
      const countMin = isBounded ? hosted.pacing.deletedCountMin(recordCountMax, nowMs) : 1
      const deletedBeforeOffsets = hosted.topicImage.partitions.map(
        ({ partition }) => hosted.deletedBeforeOffsets[partition] ?? 0,
      )
      const hasFinishedJobs = queue
        .firstUnfinishedOffsets()
        .some((offset, partition) => offset - deletedBeforeOffsets[partition]! >= countMin)
      if (deletesJobs && hasFinishedJobs && !queue.isClosed) {
        hosted.deletedBeforeOffsets = await doneJobs.delete(
          { ...hosted.topic, partitionCount: deletedBeforeOffsets.length },
          deletedBeforeOffsets,
        )
      }
      if (
        isBounded &&
        !queue.isClosed &&
        hosted.pacing.isReportDue(queue.finishedCounts(), hosted.deletedBeforeOffsets, nowMs)
      )
        await doneJobs.reportProgress({ ...hosted.topic, partitionCount: deletedBeforeOffsets.length })
    } catch (error) {
      // The deletion is retried soon.
      if (!isStratalogError(error)) warn(error, 'finished jobs could not be deleted')
    }
    hosted.nextDeletionMs = nowMs + (isBounded ? BOUNDED_DELETION_INTERVAL_MS : DELETION_INTERVAL_MS)
  }
}

function fixedBudget(bytesMax: number): DeliveryBudget {
  let bytes = 0
  return {
    hasCapacity: () => bytes < bytesMax,
    charge: (content) => {
      bytes += recordBytes(content)
    },
  }
}

function groupConfigOf(active: ActiveCoordinator, groupId: string): ShareGroupConfig {
  return shareGroupConfig(active.settingsOf(groupId) ?? {})
}

function keyLimitsOf({ queueKeyConcurrency, queueKeyRateMax: max, queueKeyRatePeriodMs }: QueueConfig): KeyLimits {
  const rateLimit = max === 0 ? null : { max, periodMs: queueKeyRatePeriodMs }
  return { concurrency: queueKeyConcurrency || Number.POSITIVE_INFINITY, rateLimit }
}

/** Derives a queue's rules from its configuration. A dead-letter queue has no dead letters of its own. */
function rulesOf(name: string, config: QueueConfig, deliveryLimit: number | null): QueueRules {
  const { queueAttemptsMax, queueTtlMs, queueOrder, queuePriorities } = config
  const [isDeadLetterTopic, isKeyOrdered] = [isDeadLetterQueue(name), queueOrder === 'key']
  const ttlMs = isDeadLetterTopic || queueTtlMs < 0 ? Number.POSITIVE_INFINITY : queueTtlMs
  const attemptsMax = isDeadLetterTopic ? Number.POSITIVE_INFINITY : (deliveryLimit ?? queueAttemptsMax)
  const perKey = queueOrder === 'fair' ? keyLimitsOf(config) : undefined
  return { ...BACKOFF, attemptsMax, ttlMs, isKeyOrdered, hasPriorities: queuePriorities === 'yes', perKey }
}
