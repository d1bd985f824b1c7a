/**
 * Lists and finds the unfinished jobs of a group, omitting those that have expired or are for another group. Read-only.
 */

import { JOB_HEADERS, jobIdOf, ORIGINAL_ID_PREFIX, StratalogError } from '@stratalog/proto'
import type { JobBudget } from '../../coordinator/queues/job-budget.ts'
import { sizeOf } from '../../coordinator/queues/job-content.ts'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type {
  Delivery,
  JobContent,
  JobPage,
  JobPosition,
  JobQuery,
  JobState,
  JobStatus,
} from '../../coordinator/queues/queue-types.ts'
import { awaitsDeadLetter, countedAttempts, type Job } from '../../coordinator/queues/stored-job.ts'
import { atCapacity } from '../../runtime/capacities.ts'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { headerText } from './delayed-job-check.ts'
import { JobIdIndex } from './job-id-index.ts'
import { formatJobPosition, parseJobPosition } from './job-messages.ts'
import { type JobReader, READ_COUNT_MAX, type ReadJob } from './job-reader.ts'

export interface JobListingOptions {
  readonly dispatch: JobDispatch
  readonly reader: JobReader
  readonly queue: string
  readonly budget: JobBudget
  /** The coordinator's epoch. */
  readonly epoch: number
  readonly nowMs: () => number
}

/** The jobs of one read. */
interface Chunk<Item = JobStatus> {
  readonly jobs: readonly Item[]
  readonly endOffset: number
}

/** Maximum reads for one page, or for one partition of a peek. */
const READS_MAX = 100
/** The page size limit, which one job may exceed. Keeps pages below the 4 MiB that gRPC clients accept by default. */
const PAGE_BYTES_MAX = 2 * 1024 * 1024
/** The number of never-dispatched jobs per partition that `hasExpiredJob` inspects. */
const INSPECTED_COUNT = 100
const PEEK_BYTES_MAX = 16 * 1024 * 1024
/** The time that a search by id spends on the index. Shorter than the timeout of a forwarded request. */
const SEARCH_MS_MAX = 8000

export class JobListing {
  readonly #options: JobListingOptions
  /** By partition. */
  readonly #indexes: JobIdIndex[] = []
  readonly #indexing = new CoalescedTask(() => this.#extendIndexes())

  constructor(options: JobListingOptions) {
    this.#options = options
  }

  /** Returns one page of jobs. Throws the partition's error if a partition cannot be read. */
  async list({ state, count, after }: JobQuery): Promise<JobPage> {
    const { ledgers } = this.#options.dispatch
    const jobs: JobStatus[] = []
    let [bytes, readCount] = [0, 0]
    for (let partition = after?.partition ?? 0; partition < ledgers.length; partition++) {
      const startOffset = partition === after?.partition ? after.offset + 1 : 0
      for await (const chunk of this.#scan(partition, startOffset, state)) {
        for (const status of chunk.jobs) {
          bytes += sizeOf(status.job.content) + (status.progress?.length ?? 0) + (status.lastError?.length ?? 0)
          const last = jobs.at(-1)?.job
          const isFull = jobs.length >= count || bytes > PAGE_BYTES_MAX
          if (isFull && last !== undefined) return { jobs, next: { partition: last.partition, offset: last.offset } }
          jobs.push(status)
        }
        if (++readCount >= READS_MAX) return { jobs, next: { partition, offset: chunk.endOffset - 1 } }
      }
    }
    return { jobs, next: null }
  }

  /**
   * Returns the first jobs of each partition, interleaved. May return fewer than `count` if the jobs are large, or if
   * many jobs for other groups precede them.
   */
  async peek(count: number): Promise<readonly Delivery[]> {
    const { ledgers } = this.#options.dispatch
    const found: Delivery[][] = ledgers.map(() => [])
    const scans = new Map(ledgers.map((_, partition) => [partition, this.#scan(partition, 0, null, count)]))
    let bytes = 0
    for (let round = 0; round < READS_MAX; round++) {
      for (const [partition, scan] of scans) {
        if (bytes >= PEEK_BYTES_MAX) break
        const { done, value } = await scan.next()
        for (const { job } of done ? [] : value.jobs) {
          bytes += sizeOf(job.content)
          found[partition]!.push(job)
        }
        if (done || found[partition]!.length >= count) scans.delete(partition)
      }
    }
    return interleave(found).slice(0, count)
  }

  /**
   * @param ref a position, or the id that the producer gave the job. After ORIGINAL_ID_PREFIX, it is the id that
   * `jobIdOf` returns. If several jobs have the id, the newest is returned.
   * Errors: REQUEST_TIMED_OUT while a long backlog is being indexed; OVERLOADED; any error from reading a partition.
   */
  async find(ref: string): Promise<JobStatus | null> {
    const id = ref.replace(ORIGINAL_ID_PREFIX, '')
    const position = id !== ref && isDeadLetterQueue(this.#options.queue) ? null : parseJobPosition(id)
    const found = position && (await this.#findAtPosition(position))
    return found !== null || (position !== null && id === ref) ? found : await this.#search(id)
  }

  /** Whether any partition has an expired job among its oldest never-dispatched jobs. Throws if a read fails. */
  async hasExpiredJob(): Promise<boolean> {
    const { dispatch, reader, nowMs } = this.#options
    const { policy } = dispatch
    for (const [partition, { nextOffset }] of dispatch.ledgers.entries()) {
      for (const { content } of (await reader.readFrom(partition, nextOffset, INSPECTED_COUNT)).jobs) {
        if (policy.expiryMs(content.timestampMs, policy.optionsOf(content)) <= nowMs()) return true
      }
    }
    return false
  }

  async #findAtPosition(jobPosition: JobPosition): Promise<JobStatus | null> {
    const { dispatch, reader } = this.#options
    const { partition, offset } = jobPosition
    const ledger = dispatch.ledgers[partition]
    if (ledger === undefined || (offset < ledger.nextOffset && ledger.peek(offset) === null)) return null
    const content =
      dispatch.contentOf(jobPosition) ??
      (await reader.readFrom(partition, offset, 1)).jobs.find((job) => job.offset === offset)?.content
    return content === undefined ? null : this.#statusOf(jobPosition, content)
  }

  async #search(id: string): Promise<JobStatus | null> {
    await this.#indexing.run()
    let newest: JobStatus | null = null
    for (const [partition, index] of this.#indexes.entries()) {
      for (const offset of index.candidates(id)) {
        const found = await this.#findAtPosition({ partition, offset })
        const rank = found === null ? -1 : this.#idsOf(partition, found.job).indexOf(id)
        if (rank < 0) continue
        if (rank === 0) return found
        if (newest === null || this.#isNewer(found!.job, newest.job)) newest = found
        // The remaining candidates are older, unless this job has moved behind them.
        if (rank === 1 && this.#firstPositionOf(found!.job).offset === offset) break
      }
    }
    return newest
  }

  #isNewer(job: Delivery, other: Delivery): boolean {
    const [first, otherFirst] = [this.#firstPositionOf(job), this.#firstPositionOf(other)]
    if (first.partition === otherFirst.partition) return first.offset > otherFirst.offset
    return job.content.timestampMs > other.content.timestampMs
  }

  /** Where a job was before it was redriven. Dead letters keep their own order. */
  #firstPositionOf(job: Delivery): JobPosition {
    const { queue } = this.#options
    return (!isDeadLetterQueue(queue) && parseJobPosition(jobIdOf(queue, '', job.content.headers))) || job
  }

  /**
   * The ids by which the index finds a job, best match first: its own id, unless that is its position in a queue; the id
   * that it was put with; and for the dead letter of another group, the id of its job.
   */
  #idsOf(partition: number, { offset, content: { headers } }: ReadJob): readonly (string | undefined)[] {
    const { queue } = this.#options
    const isLetter = isDeadLetterQueue(queue)
    if (headers.length === 0 && !isLetter) return []
    const position = formatJobPosition({ partition, offset })
    const id = jobIdOf(queue, position, headers)
    const putId = headerText(headers, JOB_HEADERS.putId)
    return [id !== position || isLetter ? id : undefined, putId, /^\d+@\d+(?=\/)/.exec(id)?.[0]]
  }

  async #extendIndexes(): Promise<void> {
    const { dispatch, budget, nowMs } = this.#options
    const untilMs = nowMs() + SEARCH_MS_MAX
    for (const [partition, ledger] of dispatch.ledgers.entries()) {
      this.#indexes[partition] ??= new JobIdIndex(budget)
      const index = this.#indexes[partition]
      for await (const { jobs, endOffset } of this.#read(partition, index.endOffset, null)) {
        if (jobs.length > 0) index.prune(ledger.firstOpenOffset)
        if (budget.isParkingExhausted)
          throw atCapacity('retrying-jobs', new StratalogError('OVERLOADED', 'no memory is left to index job ids'))
        for (const job of jobs) for (const id of this.#idsOf(partition, job)) if (id) index.add(id, job.offset)
        index.endOffset = endOffset
        if (nowMs() < untilMs) continue
        const text = `the ids of the backlog were not indexed within ${SEARCH_MS_MAX} ms`
        throw new StratalogError('REQUEST_TIMED_OUT', text, { hint: 'Repeat the request, which continues the index.' })
      }
    }
  }

  /** Yields a partition's unfinished jobs; see {@link #read}. */
  async *#scan(
    partition: number,
    startOffset: number,
    state: JobState | null,
    count?: number,
  ): AsyncGenerator<Chunk, void> {
    const ledger = this.#options.dispatch.ledgers[partition]!
    for await (const { jobs, endOffset } of this.#read(partition, startOffset, state, count)) {
      const statuses = jobs.flatMap(({ offset, content }) => {
        const job = ledger.peek(offset)
        return job !== null && awaitsDeadLetter(job) ? [] : (this.#statusOf({ partition, offset }, content) ?? [])
      })
      yield { jobs: statuses.filter((job) => state === null || job.state === state), endOffset }
    }
  }

  /**
   * Yields a partition's records, one chunk per read. Reads only the ranges that have open jobs (dispatched
   * but unfinished) or new jobs (never dispatched).
   * @param firstReadCount the number of records in the first read.
   */
  async *#read(
    partition: number,
    startOffset: number,
    state: JobState | null,
    firstReadCount: number = READ_COUNT_MAX,
  ): AsyncGenerator<Chunk<ReadJob>, void> {
    const { dispatch, reader, nowMs } = this.#options
    const ledger = dispatch.ledgers[partition]!
    const [startMs, firstNewOffset] = [nowMs(), ledger.nextOffset]
    const includesNewJobs = state === null || state === 'ready'
    const open = ledger.peekFrom(startOffset, includesNewJobs)
    const isWanted = (job: Job): boolean =>
      job.offset >= position && (state === null || stateOf(job, startMs) === state)
    let [position, count] = [startOffset, firstReadCount]
    for (let next = open.next(); ;) {
      while (!next.done && !isWanted(next.value)) next = open.next()
      if (next.done && !includesNewJobs) return
      const openOffset = next.done ? Number.POSITIVE_INFINITY : next.value.offset
      position = includesNewJobs ? Math.min(openOffset, Math.max(position, firstNewOffset)) : openOffset
      const read = await reader.readFrom(partition, position, count)
      if (read.nextOffset <= position) return
      yield { jobs: read.jobs, endOffset: read.nextOffset }
      if (read.nextOffset >= read.visibleEnd) return
      position = read.nextOffset
      count = READ_COUNT_MAX
    }
  }

  #statusOf(jobPosition: JobPosition, content: JobContent): JobStatus | null {
    const { dispatch, epoch } = this.#options
    const { partition, offset } = jobPosition
    const { policy } = dispatch
    const ledger = dispatch.ledgers[partition]!
    const tracked = dispatch.openJob(jobPosition)
    const job = ledger.peek(offset) ?? undefined
    if (job === undefined && (offset < ledger.nextOffset || ledger.isFinishedAheadOfCursor(offset))) return null
    const nowMs = this.#options.nowMs()
    // A failed job is found until its dead letter is, so that it never seems to have succeeded.
    const state = job === undefined ? 'ready' : awaitsDeadLetter(job) ? 'taken' : stateOf(job, nowMs)
    const options = policy.optionsOf(content)
    const isWanted = policy.accepts(content, options) && nowMs < policy.expiryMs(content.timestampMs, options)
    if (!isWanted && state !== 'taken') return null
    return {
      job: {
        partition,
        offset,
        attempt: job?.attempts ?? 0,
        epoch,
        content,
        lockedUntilMs: state === 'taken' && !awaitsDeadLetter(job!) ? job!.deadlineMs : 0,
        countedAttempts: job === undefined ? 0 : countedAttempts(job),
      },
      state,
      retryAtMs: state === 'delayed' ? job!.deadlineMs : null,
      progress: tracked?.progress ?? null,
      lastError: tracked?.lastError ?? null,
    }
  }
}

export function stateOf({ isTaken, deadlineMs }: Job, nowMs: number): JobState {
  if (isTaken) return 'taken'
  return deadlineMs > nowMs && deadlineMs < Number.POSITIVE_INFINITY ? 'delayed' : 'ready'
}

function interleave<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const longest = Math.max(0, ...lists.map(({ length }) => length))
  return Array.from({ length: longest }, (_, i) => lists.flatMap((list) => (i < list.length ? [list[i]!] : []))).flat()
}
