/** The coordinator's in-memory state of each job that is open in a ledger, with a bounded cache of their contents. */
import { invariant } from '@stratalog/proto'
import { sizeOf } from './job-content.ts'
import type { JobLedger } from './job-ledger.ts'
import type { NewJob } from './new-jobs.ts'
import type { DeliveryId, JobContent, JobPlace } from './queue-types.ts'
import type { Job } from './stored-job.ts'
import { type KnownJob, placeOf } from './waiting-workers.ts'

/** Limit on open jobs per partition. Above it, no new job of that partition is opened. */
const OPEN_COUNT_MAX = 10_000
/**
 * The limit for by-key queues. It is higher because many jobs may be waiting for a few slow keys, and at the limit they
 * block the jobs of other keys. Each open job takes about 500 bytes of memory.
 */
const OPEN_BY_KEY_COUNT_MAX = 200_000
/** Size limit of the content cache. Contents that do not fit are read from the log again when needed. */
const KEPT_BYTES_MAX = 8 * 1024 * 1024

export class OpenJobs {
  /** By partition. */
  readonly ledgers: JobLedger[] = []
  /** By partition and offset. */
  readonly known: Map<number, KnownJob>[] = []
  /** The coordinator's epoch. */
  readonly epoch: number
  readonly #countMax: number
  #missing: JobPlace[] = []
  #keptBytes = 0

  constructor(epoch: number, isByKey: boolean) {
    this.epoch = epoch
    this.#countMax = isByKey ? OPEN_BY_KEY_COUNT_MAX : OPEN_COUNT_MAX
  }

  /** Adds a partition. The contents of the ledger's open jobs are not loaded yet. */
  addPartition(ledger: JobLedger): void {
    const partition = this.ledgers.push(ledger) - 1
    this.known.push(new Map(Array.from(ledger.openJobs(), (job) => [job.offset, knownJob(partition, job, null)])))
  }

  /** Whether another job of the partition may be opened. */
  hasCapacity(partition: number): boolean {
    return this.ledgers[partition]!.openCount < this.#countMax
  }

  get({ partition, offset }: JobPlace): KnownJob | undefined {
    return this.known[partition]?.get(offset)
  }

  *all(): Generator<KnownJob> {
    for (const jobs of this.known) yield* jobs.values()
  }

  /** Starts tracking a new job. @param job its entry in the ledger. */
  add(loaded: NewJob, job: Job): KnownJob {
    const known = knownJob(loaded.partition, job, loaded)
    this.known[loaded.partition]!.set(loaded.offset, known)
    this.keep(known, loaded.content, false)
    return known
  }

  delete(known: KnownJob): void {
    this.known[known.partition]!.delete(known.job.offset)
    if (known.content !== null) this.#keptBytes -= sizeOf(known.content)
    known.content = null
  }

  /**
   * Caches the content if there is capacity. @param isNeeded the job is about to be delivered, so the limit does not
   * apply.
   */
  keep(known: KnownJob, content: JobContent, isNeeded: boolean): void {
    const bytes = sizeOf(content)
    if (known.content !== null || (this.#keptBytes + bytes > KEPT_BYTES_MAX && !isNeeded)) return
    this.#keptBytes += bytes
    known.content = content
  }

  /** Requests the content from the log, unless that is in progress. */
  load(known: KnownJob): void {
    if (!known.isLoading) this.#missing.push(placeOf(known))
    known.isLoading = true
  }

  /** The requests of {@link load} since the last call. */
  takeMissing(): readonly JobPlace[] {
    const missing = this.#missing
    this.#missing = []
    return missing
  }

  isOpen({ partition, job }: KnownJob): boolean {
    return this.ledgers[partition]!.find(job.offset) === job
  }

  isWaiting(known: KnownJob): boolean {
    return !known.job.isTaken && this.isOpen(known)
  }

  idOf({ partition, job }: KnownJob): DeliveryId {
    return { partition, offset: job.offset, attempt: job.attempts, epoch: this.epoch }
  }

  ledgerOf({ partition }: Pick<JobPlace, 'partition'>): JobLedger {
    return this.ledgers[partition]!
  }

  /** Throws InvariantError when the state is malformed. */
  checkInvariants(): void {
    let keptBytes = 0
    for (const [partition, ledger] of this.ledgers.entries()) {
      ledger.checkInvariants()
      const known = this.known[partition]!
      invariant(known.size === ledger.openCount, () => `${known.size} jobs are tracked, ${ledger.openCount} are open`)
      for (const { job, content, worker } of known.values()) {
        invariant(
          ledger.find(job.offset) === job,
          () => `the job at ${job.offset} is tracked but not open in its ledger`,
        )
        invariant(worker === null || job.isTaken, () => `a worker has the job at ${job.offset}, which is not taken`)
        if (content !== null) keptBytes += sizeOf(content)
      }
    }
    invariant(keptBytes === this.#keptBytes, () => `${keptBytes} bytes are cached, ${this.#keptBytes} are counted`)
  }
}

function knownJob(partition: number, job: Job, loaded: NewJob | null): KnownJob {
  return {
    partition,
    job,
    timestampMs: loaded === null ? null : loaded.content.timestampMs,
    options: loaded === null ? null : loaded.options,
    content: null,
    worker: null,
    lockMs: 0,
    mayDeadLetter: undefined,
    isSaved: true,
    isDue: false,
    isLoading: false,
    isQueued: false,
    isUnsent: false,
    isPrefetched: false,
    hadNeighbours: false,
    progress: null,
    lastError: null,
  }
}
