/**
 * Redrives dead letters, that is, moves them back to their queue. Runs on the coordinator of the dead letters' group.
 *
 * A redrive does not lock the dead letter, so a failed redrive does not count as a delivery attempt and leaves no lock
 * behind. The letter is removed only after the redriven job is durable. The job's id is derived from the letter's
 * offset, so a retry after a failover does not duplicate the job (see JobWriter for the limits of this guarantee).
 * A redrive runs in rounds of limited size, one round at a time per queue.
 */

import * as v from '@badrap/valita'
import { DEAD_SUFFIX, isStratalogError, JOB_HEADERS, StratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { Delivery, JobPosition } from '../../coordinator/queues/queue-types.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { KeyedQueue } from '../../runtime/keyed-queue.ts'
import { totalRecordBytes } from '../record-bytes.ts'
import type { CoordinatorRequests } from './coordinator-requests.ts'
import { toRedrivenJob } from './dead-letter-format.ts'
import { partitionOf } from './delayed-job-batch.ts'
import { headerText, storedBytes } from './delayed-job-check.ts'
import { redriveId } from './delayed-job-ids.ts'
import { reserveIds } from './id-release.ts'
import { formatJobPosition } from './job-messages.ts'
import { JobReader, queueTopicOf, READ_COUNT_MAX } from './job-reader.ts'
import type { JobWriter, MovedJob } from './job-writer.ts'
import type { Queue } from './queue.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueHost } from './queue-host.ts'
import { layoutOf } from './topic-view.ts'

const HAS_QUEUE_GROUP: PeerRequestType<{ readonly groupId: string; readonly topicId: string }, boolean> = {
  kind: 'has-queue-group',
  timeoutMs: 10_000,
  request: jsonBody(v.object({ groupId: v.string(), topicId: v.string() })),
  response: jsonBody(v.boolean()),
}

export interface RedriveRound {
  /** The queue's name, without the `.dead` suffix. */
  readonly queue: string
  /** Of the letters (see JobListing.find), without duplicates; empty = the oldest ones. */
  readonly ids: readonly string[]
  /** The maximum number of letters to redrive in this round. */
  readonly count: number
}

export interface RedriveProgress {
  readonly redrivenCount: number
  /** The size of the redriven jobs, as quotas count it. */
  readonly bytes: number
  /** The first letter that this round has left for the next one; null if there is none. */
  readonly nextId: string | null
}

export interface RedriveHostOptions extends QueueContext {
  readonly host: Pick<QueueHost, 'open' | 'openForWorkers'>
  readonly writer: JobWriter
}

interface DeadLetterMove {
  /** As in the request. */
  readonly id: string
  readonly letter: JobPosition
  readonly job: MovedJob
}

export const REDRIVE_JOBS: PeerRequestType<RedriveRound, RedriveProgress> = {
  kind: 'redrive-jobs',
  timeoutMs: 30_000,
  request: jsonBody<RedriveRound>(v.object({ queue: v.string(), ids: v.array(v.string()), count: v.number() })),
  response: jsonBody(v.object({ redrivenCount: v.number(), bytes: v.number(), nextId: v.union(v.string(), v.null()) })),
}

/** Maximum total size of the jobs in a round, unless a single job is larger. */
const ROUND_BYTES_MAX = 1024 * 1024
/**
 * Allowance for the headers that the broker adds to a job that its queue has already accepted: three redrive headers, the
 * priority and the id.
 */
const ADDED_HEADER_BYTES_MAX = 2048

export class RedriveHost {
  readonly #options: RedriveHostOptions
  readonly #rounds = new KeyedQueue()

  constructor(options: RedriveHostOptions) {
    this.#options = options
    options.requests.serve(HAS_QUEUE_GROUP, ({ groupId, topicId }) =>
      options.coordinator.read(groupId, (shard) => shard.hasStartedOn(groupId, topicId)),
    )
    options.requests.serve(REDRIVE_JOBS, (round) => this.#rounds.run(round.queue, () => this.#run(round)))
  }

  /** Errors: QUEUE_FULL if no letter fits; GROUP_ID_NOT_FOUND; errors from {@link JobWriter} or the coordinator. */
  async #run(round: RedriveRound): Promise<RedriveProgress> {
    const { lookup, host, writer } = this.#options
    const deadQueueName = { queue: round.queue + DEAD_SUFFIX, groupId: round.queue + DEAD_SUFFIX }
    const topic = await lookup.topic(round.queue)
    const { topicId } = await lookup.topic(deadQueueName.queue)
    const candidates: DeadLetterMove[] = []
    let bytes = 0
    let nextId: string | null = null
    for await (const [id, { partition, offset, content }] of lettersOf(await host.open(deadQueueName), round)) {
      const jobId = redriveId(`${topicId}/${formatJobPosition({ partition, offset })}`)
      if (round.ids.length > 0 && candidates.some(({ job }) => job.jobId === jobId)) continue
      const job = { ...toRedrivenJob(topic.name, content), jobId }
      // An oversized job has a round of its own.
      bytes += writer.isOversized(topic, job) ? Number.POSITIVE_INFINITY : storedBytes(job)
      if (candidates.length > 0 && bytes > ROUND_BYTES_MAX) {
        nextId = id
        break
      }
      if (candidates.push({ id, letter: { partition, offset }, job }) === round.count) break
    }
    if (candidates.length === 0) return { redrivenCount: 0, bytes: 0, nextId: null }
    const addressable = await takeWhileGroupExists(this.#options.coordinators, topic, candidates)
    const moves = await this.#movesThatFit(topic, addressable)
    const letters = await host.openForWorkers(deadQueueName)
    const jobs = moves.map(({ job }) => job)
    await reserveIds(this.#options, topic.name, jobs)
    await this.#write(topic, moves)
    await letters.removeJobs(moves.map(({ letter }) => letter))
    return {
      redrivenCount: moves.length,
      bytes: totalRecordBytes(jobs),
      nextId: candidates[moves.length]?.id ?? nextId,
    }
  }

  async #write(topic: TopicImage, moves: readonly DeadLetterMove[]): Promise<void> {
    const { writer } = this.#options
    const { job } = moves[0]!
    const jobs = moves.map((move) => move.job)
    if (!writer.isOversized(topic, job)) return await writer.put(topic, jobs)
    try {
      await writer.append(topic, job, ADDED_HEADER_BYTES_MAX)
    } catch (error) {
      if (!isStratalogError(error, 'MESSAGE_TOO_LARGE')) throw error
      const hint = 'Raise max.message.bytes of the queue, or remove the dead letter.'
      const text = `the dead letter ${originalIdOf(moves[0]!)} cannot be redriven: ${error.message}`
      throw new StratalogError(error.code, text, { topic: topic.name, hint })
    }
  }

  /** Returns the leading moves that fit within `queue.max.records`. Errors: QUEUE_FULL. */
  async #movesThatFit(topic: TopicImage, moves: readonly DeadLetterMove[]): Promise<readonly DeadLetterMove[]> {
    const { topicDefaults } = this.#options
    const { recordCountMax } = resolveTopicConfig(topic.configs, topicDefaults)
    if (recordCountMax < 0) return moves
    const layout = layoutOf(topic, topicDefaults)
    const counts = await this.#recordCounts(topic)
    const end = moves.findIndex(({ job }) => counts[partitionOf(job, layout)]!++ >= recordCountMax)
    if (end !== 0) return end === -1 ? moves : moves.slice(0, end)
    const text = `${topic.name} has reached queue.max.records (${recordCountMax}), so no dead letter was redriven`
    throw new StratalogError('QUEUE_FULL', text, { topic: topic.name })
  }

  /**
   * Estimates the number of records in each partition. The first `READ_COUNT_MAX` records are read and counted exactly.
   * After those, every offset counts as a record, even if it holds none.
   */
  async #recordCounts(topic: TopicImage): Promise<number[]> {
    const { read, clock } = this.#options
    const reader = new JobReader({ topic: queueTopicOf(topic), read, clock }, new AbortController().signal)
    const allPartitions = [...topic.partitions.keys()]
    const ends = await reader.endOffsets()
    const starts = (await reader.read(allPartitions, ends, { count: 1, waitMs: 0 })).map(
      ({ logStartOffset }) => logStartOffset,
    )
    const firstReads = await reader.read(allPartitions, starts, { count: READ_COUNT_MAX, waitMs: 0 })
    return firstReads.map(({ jobs, nextOffset }, partition) => jobs.length + Math.max(0, ends[partition]! - nextOffset))
  }
}

function originalIdOf({ id, job }: DeadLetterMove): string {
  return headerText(job.headers, JOB_HEADERS.originalId) ?? id
}

/** Yields the dead letters to redrive. Without ids, it skips those that a worker of the dead-letter queue has taken. */
async function* lettersOf(letters: Queue, { ids, count }: RedriveRound): AsyncGenerator<[id: string, Delivery]> {
  for (const id of ids) {
    const status = await letters.findJob(id)
    if (status !== null) yield [id, status.job]
  }
  if (ids.length > 0) return
  let after: JobPosition | null = null
  do {
    const page = await letters.listJobs({ state: null, count, after })
    for (const { state, job } of page.jobs) if (state !== 'taken') yield [formatJobPosition(job), job]
    after = page.next
  } while (after !== null)
}

/**
 * Returns the dead letters in order, and stops before the first letter whose group no longer exists. Throws
 * GROUP_ID_NOT_FOUND if that is the first letter in the list.
 *
 * A redriven job is addressed only to the group in which it failed. All other groups would skip it, and it would be
 * deleted unprocessed.
 */
async function takeWhileGroupExists(
  coordinators: Pick<CoordinatorRequests, 'send'>,
  { name, topicId }: TopicImage,
  letters: readonly DeadLetterMove[],
): Promise<readonly DeadLetterMove[]> {
  // The default group, which is named after the queue, always counts as existing. Jobs are kept for that group even
  // before it has started.
  const existing = new Set([name])
  for (const [index, letter] of letters.entries()) {
    const groupId = headerText(letter.job.headers, JOB_HEADERS.onlyGroup) || name
    if (existing.has(groupId)) continue
    const exists = await coordinators.send(groupId, HAS_QUEUE_GROUP, { groupId, topicId })
    if (exists) existing.add(groupId)
    else if (index > 0) return letters.slice(0, index)
    else {
      const text = `the dead letter ${originalIdOf(letter)} cannot be redriven: its group ${groupId} no longer works on ${name}`
      const hint = 'Start a worker of that group, or remove the dead letter.'
      throw new StratalogError('GROUP_ID_NOT_FOUND', text, { topic: name, hint })
    }
  }
  return letters
}
