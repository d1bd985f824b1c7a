/** Lists and finds the unfinished jobs of a group. Changes nothing. */
import { JOB_HEADERS } from '@stratalog/proto'
import type { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import type { JobPage, JobQuery, JobStatus } from '../../coordinator/queues/queue-types.ts'
import type { MonotonicTime } from '../../runtime/clock.ts'
import type { JobReader, ReadJob } from './job-reader.ts'

export interface JobListingOptions {
  /** By partition. */
  readonly ledgers: readonly JobLedger[]
  readonly reader: JobReader
  /** The coordinator's epoch. */
  readonly epoch: number
  readonly time: MonotonicTime
}

const READ_COUNT_MAX = 1000

export class JobListing {
  readonly #options: JobListingOptions

  constructor(options: JobListingOptions) {
    this.#options = options
  }

  async list({ state, count, after }: JobQuery): Promise<JobPage> {
    const jobs: JobStatus[] = []
    for await (const status of this.#scan(after?.partition ?? 0, (after?.offset ?? -1) + 1)) {
      if (state !== null && status.state !== state) continue
      const { partition, offset } = status.job
      if (jobs.push(status) === count) return { jobs, next: { partition, offset } }
    }
    return { jobs, next: null }
  }

  /** @param id `PARTITION@OFFSET`, or the id with which the job was put. */
  async find(id: string): Promise<JobStatus | null> {
    for await (const status of this.#scan(0, 0)) {
      const { partition, offset, content } = status.job
      const putId = content.headers.findLast(({ key }) => key === JOB_HEADERS.putId)?.value?.toString()
      if (id === `${partition}@${offset}` || id === putId) return status
    }
    return null
  }

  async *#scan(firstPartition: number, firstOffset: number): AsyncGenerator<JobStatus> {
    const { ledgers, reader } = this.#options
    const positions = ledgers.map(({ firstOpenOffset }, partition) => {
      return Math.max(firstOpenOffset, partition === firstPartition ? firstOffset : 0)
    })
    for (let partition = firstPartition; partition < ledgers.length; ) {
      const [read] = await reader.read([partition], positions, { count: READ_COUNT_MAX, waitMs: 0 })
      for (const job of read!.jobs) {
        const status = this.#statusOf(partition, job)
        if (status !== null) yield status
      }
      const nextOffset = Math.max(read!.nextOffset, read!.logStartOffset)
      if (nextOffset > positions[partition]!) positions[partition] = nextOffset
      else partition++
    }
  }

  #statusOf(partition: number, { offset, content }: ReadJob): JobStatus | null {
    const { ledgers, epoch, time } = this.#options
    const open = ledgers[partition]!.find(offset)
    if (open === null && offset < ledgers[partition]!.nextOffset) return null
    const { attempts = 0, freeCount = 0, isTaken = false, deadlineMs = 0 } = open ?? {}
    const isDelayed = !isTaken && deadlineMs > time.nowMs() && Number.isFinite(deadlineMs)
    const delivery = { partition, offset, attempt: attempts, epoch }
    return {
      job: { ...delivery, content, lockedUntilMs: isTaken ? deadlineMs : 0, countedAttempts: attempts - freeCount },
      state: isTaken ? 'taken' : isDelayed ? 'delayed' : 'ready',
      retryAtMs: isDelayed ? deadlineMs : null,
      progress: null,
      lastError: null,
    }
  }
}
