/** What a queue says of itself: how many jobs there are, and which come next. Changes nothing. */
import { sizeOf } from '../../coordinator/queues/job-content.ts'
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import type { Delivery } from '../../coordinator/queues/queue-types.ts'
import type { JobReader, ReadJobs } from './job-reader.ts'
import type { PartitionProgress, QueueStats } from './queue-stats.ts'

export interface QueueViewOptions {
  /** By partition. */
  readonly ledgers: readonly JobLedger[]
  readonly reader: JobReader
  /** Of the coordinator's term. */
  readonly epoch: number
  readonly isClosed: () => boolean
}

/** Of one read. */
const COUNT_MAX = 1000
/** A peek stops reading once it holds this many bytes of jobs. */
const PEEK_BYTES_MAX = 16 * 1024 * 1024

export class QueueView {
  readonly #ledgers: readonly JobLedger[]
  readonly #reader: JobReader
  readonly #epoch: number
  readonly #isClosed: () => boolean

  constructor({ ledgers, reader, epoch, isClosed }: QueueViewOptions) {
    this.#ledgers = ledgers
    this.#reader = reader
    this.#epoch = epoch
    this.#isClosed = isClosed
  }

  /** By partition. */
  async progress(): Promise<readonly PartitionProgress[]> {
    const ends = await this.#reader.ends()
    const fresh = await this.#freshJobs(ends)
    return this.#ledgers.map(({ isNew, firstOpenOffset, openCount }, partition) => {
      const endOffset = ends[partition]!
      if (isNew) return { startOffset: -1, openCount: -1, endOffset }
      return { startOffset: firstOpenOffset, openCount: fresh[partition]!.count + openCount, endOffset }
    })
  }

  async describe(
    { takenCount: taken, waitingCount: waitingWorkers }: Pick<JobDispatch, 'takenCount' | 'waitingCount'>,
    nowMs: number,
  ): Promise<QueueStats> {
    const ends = await this.#reader.ends()
    const fresh = await this.#freshJobs(ends)
    let [ready, delayed] = [0, 0]
    const partitions = this.#ledgers.map((ledger, partition) => {
      const endOffset = Math.max(ends[partition]!, ledger.nextOffset)
      const { count, first } = fresh[partition]!
      ready += count
      for (const { isTaken, deadlineMs } of ledger.openJobs()) {
        if (!isTaken && deadlineMs > nowMs && deadlineMs < Number.POSITIVE_INFINITY) delayed++
        else if (!isTaken) ready++
      }
      return { partition, firstOpenOffset: ledger.openCount > 0 ? ledger.firstOpenOffset : first, endOffset }
    })
    const [oldest] = await this.peek(1)
    return { ready, taken, delayed, oldestAtMs: oldest?.content.timestampMs ?? null, waitingWorkers, partitions }
  }

  /**
   * Jobs that nobody has had, by partition: how many, and the first one, or the end. Some offsets have no job, such as those of a new leader;
   * those that are further ahead than one read are counted as if they had.
   */
  async #freshJobs(ends: readonly number[]): Promise<readonly { readonly count: number; readonly first: number }[]> {
    const starts = this.#ledgers.map(({ nextOffset }) => nextOffset)
    const asked = [...starts.keys()].filter((partition) => ends[partition]! > starts[partition]!)
    const answers = asked.length === 0 ? [] : await this.#read(asked, starts)
    return starts.map((nextOffset, partition) => {
      const end = Math.max(ends[partition]!, nextOffset)
      const answer = answers[asked.indexOf(partition)]
      if (answer === undefined) return { count: 0, first: end }
      const readEnd = Math.min(end, Math.max(answer.nextOffset, nextOffset))
      const jobs = answer.jobs.filter(({ offset }) => offset >= nextOffset && offset < end)
      return { count: jobs.length + end - readEnd, first: jobs[0]?.offset ?? readEnd }
    })
  }

  /** The first jobs that are not done, of each partition in turn; fewer than `count` if they are large. */
  async peek(count: number): Promise<readonly Delivery[]> {
    const positions = this.#ledgers.map(({ firstOpenOffset }) => firstOpenOffset)
    const found: Delivery[][] = this.#ledgers.map(() => [])
    const left = new Set(this.#ledgers.keys())
    let bytes = 0
    while (left.size > 0 && bytes < PEEK_BYTES_MAX && !this.#isClosed()) {
      const asked = [...left]
      const answers = await this.#read(asked, positions)
      for (const [i, { jobs: read, nextOffset, error }] of answers.entries()) {
        const partition = asked[i]!
        const ledger = this.#ledgers[partition]!
        const jobs = found[partition]!
        for (const { offset, content } of read) {
          const job = ledger.find(offset)
          if (job === null && offset < ledger.nextOffset) continue
          const place = { partition, offset, attempt: job?.attempts ?? 0, epoch: this.#epoch }
          bytes += sizeOf(content)
          const countedAttempts = job === null ? 0 : job.attempts - job.freeCount
          jobs.push({ ...place, content, lockedUntilMs: job?.isTaken ? job.deadlineMs : 0, countedAttempts })
        }
        positions[partition] = nextOffset
        if (read.length === 0 || error !== null || jobs.length >= count) left.delete(partition)
      }
    }
    return inTurn(found).slice(0, count)
  }

  /** Only a worker moves a group past deleted records, so a view does that for itself. @param positions by partition; advanced to the log start. */
  async #read(partitions: readonly number[], positions: number[]): Promise<readonly ReadJobs[]> {
    for (;;) {
      const answers = await this.#reader.read(partitions, positions, { count: COUNT_MAX, waitMs: 0 })
      let hasMoved = false
      for (const [index, { error, logStartOffset }] of answers.entries()) {
        const partition = partitions[index]!
        if (error?.code !== 'OFFSET_OUT_OF_RANGE' || logStartOffset <= positions[partition]!) continue
        positions[partition] = logStartOffset
        hasMoved = true
      }
      if (!hasMoved) return answers
    }
  }
}

function inTurn<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const longest = Math.max(0, ...lists.map(({ length }) => length))
  return Array.from({ length: longest }, (_, i) => lists.flatMap((list) => (i < list.length ? [list[i]!] : []))).flat()
}
