/**
 * Moves jobs into and out of the surplus of their partitions (surplus-jobs.ts), and reads them from the log.
 *
 * A new coordinator does not know the keys of the stored surplus. It *rescans* these jobs in log order, while it
 * delivers those whose keys it knows.
 */
import { partitionForKey } from '@stratalog/proto'
import { reportCapacity } from '../../runtime/capacities.ts'
import { pageOf } from '../consumer-groups/group-records.ts'
import type { JobPolicy } from './job-policy.ts'
import type { NewJob } from './new-jobs.ts'
import { OffsetRanges } from './offset-ranges.ts'
import { GUARANTEED_OPEN_COUNT, type OpenJobs } from './open-jobs.ts'
import type { JobContent, JobPosition } from './queue-types.ts'
import type { TrackedJob } from './waiting-workers.ts'

interface Read {
  readonly offsets: readonly number[]
  /** The index of the offset whose content is awaited. */
  index: number
  readonly onJob: (job: NewJob) => void
  readonly onEnd: () => void
}

interface Rescan {
  readonly offsets: OffsetRanges
  readonly keyMask: number
  /** The number of jobs that are being read. */
  readCount: number
  /** The lowest timestamp in the last completed read. */
  reachedMs: number
}

const RESCAN_READ_COUNT = 1000

export class Surplus {
  readonly #open: OpenJobs
  readonly #policy: JobPolicy
  readonly #scheduleExpiry: (atMs: number) => void
  /** The reads in flight, by partition and by the offset that they await. */
  readonly #reads: Map<number, Read[]>[] = []
  /** By partition, until it is complete. */
  readonly #rescans = new Map<number, Rescan>()

  /** @param scheduleExpiry receives the expiry time of each job that is opened. */
  constructor(open: OpenJobs, policy: JobPolicy, scheduleExpiry: (atMs: number) => void) {
    this.#open = open
    this.#policy = policy
    this.#scheduleExpiry = scheduleExpiry
  }

  get isReading(): boolean {
    return this.#reads.some(({ size }) => size > 0)
  }

  /** The number of jobs that await the rescan. */
  get unscannedCount(): number {
    let count = 0
    for (const { offsets, readCount } of this.#rescans.values()) count += offsets.count + readCount
    return count
  }

  /** Lists the stored surplus for {@link rescan}. */
  beginRescan(): void {
    for (const [partition, { surplus }] of this.#open.ledgers.entries()) {
      if (surplus.count === 0) continue
      const offsets = new OffsetRanges(this.#open.budget)
      for (const page of [...surplus.pageNumbers()].sort((a, b) => a - b))
        for (const offset of surplus.offsetsOn(page)) offsets.push(offset)
      this.#rescans.set(partition, { offsets, keyMask: surplus.keyMask, readCount: 0, reachedMs: -1 })
    }
  }

  isRescanning(partition: number): boolean {
    return this.#rescans.has(partition)
  }

  /** Whether the rescan of the job's partition may still find a job with its key. */
  mayPrecede({ partition, content }: NewJob): boolean {
    const rescan = this.#rescans.get(partition)
    return rescan !== undefined && mayContain(rescan, content.key)
  }

  /** Whether the rescan of another partition may still find a job with this key that is older than `timestampMs`. */
  mayPrecedeElsewhere(partition: number, key: string, timestampMs: number): boolean {
    for (const [other, rescan] of this.#rescans)
      if (other !== partition && rescan.reachedMs <= timestampMs && mayContain(rescan, Buffer.from(key, 'latin1')))
        return true
    return false
  }

  /** Continues the rescan of each partition that `mayContinue` selects. */
  rescan(onJob: (job: NewJob) => void, mayContinue: (partition: number) => boolean): void {
    for (const [partition, rescan] of this.#rescans) {
      if (rescan.readCount > 0 || !mayContinue(partition)) continue
      const offsets = this.takeOffsets(partition, rescan.offsets, RESCAN_READ_COUNT)
      rescan.readCount = offsets.length
      let earliestMs = Number.POSITIVE_INFINITY
      const onRead = (job: NewJob): void => {
        earliestMs = Math.min(earliestMs, job.content.timestampMs)
        this.#checkAtExpiry(job)
        onJob(job)
      }
      this.read(partition, offsets, onRead, () => {
        rescan.readCount = 0
        if (Number.isFinite(earliestMs)) rescan.reachedMs = earliestMs
        if (rescan.offsets.count === 0) this.#rescans.delete(partition)
      })
    }
  }

  /** Whether the broker's memory allows more surplus in the partition. */
  hasCapacity(partition: number): boolean {
    const { budget, ledgers, name } = this.#open
    if (!budget.isParkingExhausted) return true
    const unscannedCount = this.#rescans.get(partition)?.offsets.count ?? 0
    if (ledgers[partition]!.surplus.count - unscannedCount < GUARANTEED_OPEN_COUNT) return true
    reportCapacity('retrying-jobs', name)
    return false
  }

  /** Adds a job that was just taken from the new jobs. */
  add(job: NewJob): void {
    this.#open.ledgerOf(job).deferNew(job.offset, keyMaskOf(job.content.key))
    this.#checkAtExpiry(job)
  }

  /** Like {@link add}, and leaves the job to its partition's rescan, which must be in progress. */
  addToRescan(job: NewJob): void {
    this.add(job)
    this.#rescans.get(job.partition)!.offsets.push(job.offset)
  }

  open(job: NewJob): TrackedJob {
    this.#scheduleExpiry(this.#policy.expiryMs(job.content.timestampMs, job.options))
    return this.#open.add(job, this.#open.ledgerOf(job).openSurplus(job.offset))
  }

  /** Removes the first `count` unfinished jobs from a queue of offsets, and the finished ones among them. */
  takeOffsets(partition: number, from: OffsetRanges, count: number): number[] {
    const { surplus } = this.#open.ledgers[partition]!
    const offsets: number[] = []
    while (offsets.length < count && from.count > 0) {
      const offset = from.shift()
      if (surplus.has(offset)) offsets.push(offset)
    }
    return offsets
  }

  /**
   * Reads jobs from the log.
   * @param offsets in ascending order.
   * @param onJob receives, in that order, the jobs that are still in the surplus.
   */
  read(partition: number, offsets: readonly number[], onJob: Read['onJob'], onEnd: Read['onEnd']): void {
    for (const offset of offsets) this.#open.requestContent({ partition, offset })
    this.#await(partition, { offsets, index: 0, onJob, onEnd })
  }

  /** Passes a job's content to the reads that await it; null if the log no longer has the job. */
  supply({ partition, offset }: JobPosition, content: JobContent | null): void {
    const reads = this.#reads[partition]?.get(offset)
    if (reads === undefined) return
    this.#reads[partition]!.delete(offset)
    const ledger = this.#open.ledgers[partition]!
    for (const read of reads) {
      if (ledger.surplus.has(offset)) {
        if (content === null) ledger.finishSurplus(offset)
        else read.onJob({ partition, offset, content, options: this.#policy.optionsOf(content) })
      }
      read.index++
      this.#await(partition, read)
    }
  }

  #await(partition: number, read: Read): void {
    const offset = read.offsets[read.index]
    if (offset === undefined) read.onEnd()
    else {
      this.#reads[partition] ??= new Map()
      const reads = this.#reads[partition]
      reads.set(offset, [...(reads.get(offset) ?? []), read])
    }
  }

  #checkAtExpiry(job: NewJob): void {
    const expiryMs = this.#policy.expiryMs(job.content.timestampMs, job.options)
    if (expiryMs < Number.POSITIVE_INFINITY) this.#open.ledgerOf(job).surplus.checkBy(pageOf(job.offset), expiryMs)
  }
}

/** The key's two bits in a Bloom filter of 31 bits. The filters are stored, so this function must not change. */
function keyMaskOf(key: Buffer | null): number {
  if (key === null) return 0
  const hash = partitionForKey(key, 29 * 31)
  return (1 << (hash % 29)) | (1 << (hash % 31))
}

function mayContain({ keyMask }: Rescan, key: Buffer | null): boolean {
  const mask = keyMaskOf(key)
  return mask !== 0 && (keyMask & mask) === mask
}
