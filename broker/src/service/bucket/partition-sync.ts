/** Makes the leaders of partitions upload their committed records, and follows them through elections. */

import { isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { BrokerContext } from '../../cluster/broker-context.ts'
import type { TopicIdPartition } from '../../cluster/cluster-types.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { joinNames } from '../format-text.ts'
import { LEADER_ERRORS, RETRY_DELAY_MS } from './election-retries.ts'
import { BUCKET_OVERWRITE, BUCKET_SYNC, type SyncResult } from './peer-requests.ts'

export interface SyncedPartition extends SyncResult {
  readonly topic: string
  readonly partition: number
}

export interface PartitionSyncOptions extends Pick<BrokerContext, 'clock' | 'image' | 'requests'> {
  readonly cluster: Pick<ClusterView, 'brokerToContact'>
  /** Throws if the topic does not upload. It is called before each attempt, because settings may change. */
  readonly assertUploads: (topic: TopicImage) => void
  /** Whether the logs replace the records in the bucket that contradict them. */
  readonly overwrites: boolean
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

interface Target extends TopicIdPartition {
  readonly topic: string
}

const IN_FLIGHT_MAX = 32
const NAMED_FAILURES_MAX = 20

/** One sync of some topics. A partition that fails does not stop the others, and uploads continue after a timeout. */
export class PartitionSync {
  readonly #options: PartitionSyncOptions
  /** In monotonic time. */
  readonly #deadlineMs: number
  /** The last error of each partition that is in flight; null while its leader uploads. */
  readonly #inFlight = new Map<Target, StratalogError | null>()
  readonly #failures = new Map<Target, StratalogError>()
  #isOver = false

  constructor(options: PartitionSyncOptions) {
    this.#options = options
    this.#deadlineMs = options.clock.monotonicMs() + options.timeoutMs
  }

  /** Errors: the store's; REQUEST_TIMED_OUT; CANCELLED; UNKNOWN_TOPIC_OR_PARTITION if a topic is deleted meanwhile. */
  async run(topics: readonly TopicImage[]): Promise<SyncedPartition[]> {
    const { clock, signal, timeoutMs } = this.#options
    const targets = topics.flatMap(({ name, topicId, partitions }) =>
      partitions.map(({ partition }): Target => ({ topic: name, topicId, partition })),
    )
    const results = new Map<Target, SyncResult>()
    let cancelTimer = (): void => undefined
    let stopListening = (): void => undefined
    await new Promise<void>((resolve, reject) => {
      cancelTimer = clock.schedule(timeoutMs, resolve)
      stopListening = whenAborted(signal, () => reject(new StratalogError('CANCELLED')))
      if (signal.aborted) return
      const sync = (target: Target): Promise<void> => this.#sync(target, results).catch(reject)
      void mapConcurrently(targets, IN_FLIGHT_MAX, sync).then(() => resolve())
    }).finally(() => {
      this.#isOver = true
      cancelTimer()
      stopListening()
    })
    const failed = targets.filter((target) => this.#failures.has(target))
    const pendingCount = targets.length - results.size - failed.length
    if (failed.length > 0) throw this.#failureError(failed, pendingCount)
    if (pendingCount > 0) throw this.#timeoutError(pendingCount)
    return targets.map((target) => ({ topic: target.topic, partition: target.partition, ...results.get(target)! }))
  }

  async #sync(target: Target, results: Map<Target, SyncResult>): Promise<void> {
    while (!this.#isOver) {
      const result = await this.#attempt(target)
      if (!isStratalogError(result) || !LEADER_ERRORS.has(result.code)) {
        this.#inFlight.delete(target)
        if (isStratalogError(result)) this.#failures.set(target, result)
        else results.set(target, result)
        return
      }
      this.#inFlight.set(target, result)
      await sleepOn(this.#options.clock, RETRY_DELAY_MS)
    }
  }

  /** Returns the leader's response or error. Throws if the topic was deleted or no longer uploads. */
  async #attempt(target: Target): Promise<SyncResult | StratalogError> {
    const { image, cluster, requests, clock, assertUploads } = this.#options
    const { topicId, partition } = target
    const topic = image().topicsById.get(topicId)
    if (topic === undefined) {
      throw new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `topic ${target.topic} was deleted`, {
        topic: target.topic,
      })
    }
    assertUploads(topic)
    const { leaderId } = cluster.brokerToContact(topicId, topic.partitions[partition]!)
    if (leaderId === null) return new StratalogError('LEADER_NOT_AVAILABLE', 'it has no leader')
    this.#inFlight.set(target, null)
    const timeoutMs = Math.ceil(Math.max(0, this.#deadlineMs - clock.monotonicMs())) + RETRY_DELAY_MS
    const type = this.#options.overwrites ? BUCKET_OVERWRITE : BUCKET_SYNC
    return await resultOrError(() => requests.send(leaderId, type, { topicId, partition }, timeoutMs))
  }

  /** Gives the reason of the first failure, and names the other partitions that have failed. */
  #failureError([first, ...others]: readonly Target[], pendingCount: number): StratalogError {
    const { topic, partition } = first!
    const cause = this.#failures.get(first!)!
    const otherNames = others.map((each) => `${each.topic}-${each.partition}`)
    const message = [
      `${topic}-${partition} cannot be uploaded: ${cause.message}`,
      ...(others.length > 0 ? [`${joinNames(otherNames, NAMED_FAILURES_MAX)} also failed`] : []),
      ...(pendingCount > 0 ? [`${pendingCount} more did not sync within ${this.#options.timeoutMs} ms`] : []),
    ].join('; ')
    return new StratalogError(cause.code, message, { topic, partition, hint: cause.hint, cause })
  }

  #timeoutError(remainingCount: number): StratalogError {
    const entries = [...this.#inFlight]
    const [{ topic, partition }, error] = entries.find(([, each]) => each !== null) ?? entries[0]!
    const others = remainingCount > 1 ? ` and ${remainingCount - 1} more` : ''
    const reason = error?.message ?? 'the upload is still in progress'
    const message = `${topic}-${partition}${others} did not sync within ${this.#options.timeoutMs} ms: ${reason}`
    const hint = 'Uploads continue. See `stratalog bucket status`, or retry with a longer timeout.'
    return new StratalogError('REQUEST_TIMED_OUT', message, { topic, partition, hint })
  }
}
