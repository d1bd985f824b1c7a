/**
 * Tracks which jobs of a partition a group has finished, has in flight, or must redeliver.
 *
 * ```
 *  done . . .  open  done  open  open  done . .  | new: never delivered
 *              ^ firstOpenOffset                 ^ nextOffset
 * ```
 * A job is open from when it is first delivered or held (see {@link holdNew}) until it is finished. Only open jobs have
 * an entry, so a slow job costs one entry however many later jobs are done.
 *
 * The progress is stored as an end offset plus *pages*. A page is a record that lists the open jobs in a fixed range of
 * offsets. A job below the stored end offset that is on no page is finished.
 *
 * An open job that waits for a distant retry may be *parked*. It then has no entry until it is unparked.
 *
 * A job that waits behind others of its key may be *surplus* (surplus-jobs.ts). It has no entry until it is opened.
 *
 * A new job that is removed or expires is finished *ahead of the cursor*, which is `nextOffset`. The ledger remembers
 * its offset until the stored end offset has passed it.
 *
 * A delivery writes nothing unless {@link storeDelivery} is called. A new coordinator redelivers jobs with no stored
 * outcome (see {@link takeChanges}).
 *
 * Invariant: open jobs lie below `nextOffset`.
 */

import { invariant } from '@stratalog/proto'
import { atCapacity } from '../../runtime/capacities.ts'
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'
import type { QueueProgress } from '../consumer-groups/group-queues.ts'
import { pageOf, type QueueRecord, type UnfinishedJob } from '../consumer-groups/group-records.ts'
import { tooManyRemovedError } from './delivery-errors.ts'
import { type ParkedJob, ParkedJobs } from './parked-jobs.ts'
import {
  awaitsRetry,
  type DeliveryKind,
  finishedAheadEntry,
  isFinishedAheadOfCursor,
  isSurplus,
  type Job,
  restoredJob,
  storedJob,
} from './stored-job.ts'
import { SurplusJobs } from './surplus-jobs.ts'

export interface LedgerKey {
  readonly groupId: string
  readonly topicId: string
  readonly partition: number
}

type Entry = { -readonly [Field in keyof Job]: Job[Field] }

export interface DueJobs {
  /** Jobs whose locks have expired. They are still marked as taken. */
  readonly expired: readonly Job[]
  /** Jobs that became ready for redelivery, in enqueue order. Each is reported once. */
  readonly ready: readonly Job[]
}

/** Maximum number of jobs that are finished ahead of the cursor. It bounds their memory and their stored records. */
const FINISHED_AHEAD_COUNT_MAX = 100_000

export class JobLedger {
  readonly parked: ParkedJobs = new ParkedJobs()
  readonly surplus: SurplusJobs = new SurplusJobs()
  readonly #key: LedgerKey
  readonly #jobs = new Map<number, Entry>()
  readonly #openJobsByPage = new Map<number, Set<Entry>>()
  readonly #deadlines = new DeadlineQueue<Entry>()
  /** The offsets of jobs that were finished ahead of the cursor, by page number. */
  readonly #finishedAheadByPage = new Map<number, Set<number>>()
  #finishedAheadCount = 0
  #nextOffset: number
  #takenCount = 0
  /** The end offset and pages last returned by {@link takeChanges}. */
  #storedEnd: number
  readonly #storedPages: Set<number>
  /** The end offset to store next. */
  #nextStoredEnd: number
  readonly #changedPages = new Set<number>()

  /**
   * @param progress the stored progress; null if the group is new to the partition and starts at `startOffset`.
   * @param entryCountMax beyond it, stored jobs that await a retry are parked.
   */
  constructor(
    key: LedgerKey,
    progress: QueueProgress | null,
    startOffset: number,
    entryCountMax: number = Number.POSITIVE_INFINITY,
  ) {
    this.#key = key
    this.#nextStoredEnd = progress?.endOffset ?? startOffset
    this.#nextOffset = this.#nextStoredEnd
    this.#storedEnd = progress?.endOffset ?? -1
    this.#storedPages = new Set(progress?.pages.keys())
    for (const jobs of progress?.pages.values() ?? []) for (const job of jobs) this.#restore(job, entryCountMax)
  }

  /** The first offset that was never delivered. */
  get nextOffset(): number {
    return this.#nextOffset
  }

  /** All jobs below this offset are done. O(open jobs). */
  get firstOpenOffset(): number {
    let first = Math.min(this.#nextOffset, this.parked.firstOffset, this.surplus.firstOffset)
    for (const offset of this.#jobs.keys()) first = Math.min(first, offset)
    return first
  }

  /** Whether the group has not started on the partition. */
  get isNew(): boolean {
    return this.#storedEnd < 0
  }

  /** Excludes parked and surplus jobs, as do {@link find} and {@link openJobs}. */
  get openCount(): number {
    return this.#jobs.size
  }

  get takenCount(): number {
    return this.#takenCount
  }

  /** The earliest deadline of any open job; null if there is none. */
  get nextDeadlineMs(): number | null {
    return this.#deadlines.nextMs
  }

  /** Returns the open job at this offset; null for a finished or new job. */
  find(offset: number): Job | null {
    return this.#jobs.get(offset) ?? null
  }

  openJobs(): Iterable<Job> {
    return this.#jobs.values()
  }

  /** Returns the open job at this offset, even if it is parked or surplus. Read-only. */
  peek(offset: number): Job | null {
    if (this.surplus.has(offset)) return heldEntry(offset)
    const parked = this.#jobs.has(offset) ? undefined : this.parked.find(offset)
    return parked === undefined ? this.find(offset) : restoredJob(parked)
  }

  /** Yields the open jobs from `startOffset` on in ascending order, including parked ones. Read-only. */
  *peekFrom(startOffset: number, includesSurplus = true): Generator<Job, void> {
    const surplusPages = includesSurplus ? this.surplus.pageNumbers() : []
    const pages = new Set([...this.#openJobsByPage.keys(), ...this.parked.pageNumbers(), ...surplusPages])
    for (const page of [...pages].filter((each) => each >= pageOf(startOffset)).sort((a, b) => a - b)) {
      const jobs = [...(this.#openJobsByPage.get(page) ?? []), ...this.parked.onPage(page).map(restoredJob)]
      if (includesSurplus) jobs.push(...this.surplus.offsetsOn(page).map(heldEntry))
      yield* jobs.filter(({ offset }) => offset >= startOffset).sort((a, b) => a.offset - b.offset)
    }
  }

  /** Parks a job that awaits a retry. */
  park(job: Job, expiryMs: number): void {
    const { uncountedAttempts } = job
    const stored = uncountedAttempts === 0 ? storedJob(job) : { ...storedJob(job), uncountedAttempts }
    this.#remove(this.#entryOf(job))
    this.parked.add(expiryMs < stored.notBeforeMs ? { ...stored, expiryMs } : stored)
  }

  /** Gives an entry to a job that was taken from {@link parked}. */
  unpark(job: ParkedJob): Job {
    return this.#add(restoredJob(job))
  }

  /** Like {@link holdNew}, but adds the job to the surplus. */
  deferNew(offset: number, keyMask: number): void {
    invariant(offset >= this.#nextOffset, () => `offset ${offset} is below the next offset ${this.#nextOffset}`)
    this.#nextOffset = offset + 1
    this.surplus.add(offset, keyMask)
    // Stored once per page, so that the next coordinator finds the jobs behind a flood without reading it first.
    if (pageOf(offset) > pageOf(this.#nextStoredEnd - 1)) this.#markChanged(offset)
  }

  /** Gives an entry to a surplus job, as {@link holdNew} does. */
  openSurplus(offset: number, notBeforeMs: number = Number.POSITIVE_INFINITY): Job {
    this.surplus.delete(offset)
    return this.#add(newEntry(offset, notBeforeMs))
  }

  finishSurplus(offset: number): void {
    this.surplus.delete(offset)
    this.#markChanged(offset)
  }

  /** Finishes the parked and surplus jobs below `offset`. */
  dropUntrackedBelow(offset: number): void {
    for (const page of [...this.surplus.pageNumbers()].filter((each) => each <= pageOf(offset)))
      for (const each of this.surplus.offsetsOn(page)) if (each < offset) this.finishSurplus(each)
    for (const page of [...this.parked.pageNumbers()].filter((each) => each <= pageOf(offset)))
      if (this.parked.take(page, (job) => job.offset < offset).length > 0) this.#changedPages.add(page)
  }

  /** Takes a new job for delivery. There must be no records between `nextOffset` and `offset`. */
  takeNew(offset: number, lockedUntilMs: number): Job {
    invariant(offset >= this.#nextOffset, () => `offset ${offset} is below the next offset ${this.#nextOffset}`)
    const job = this.#add(newEntry(offset, lockedUntilMs))
    this.#nextOffset = offset + 1
    this.take(job, lockedUntilMs)
    return job
  }

  /** Like {@link takeNew}, for a job that must wait for others before delivery: see {@link setNotBefore}. */
  holdNew(offset: number): Job {
    invariant(offset >= this.#nextOffset, () => `offset ${offset} is below the next offset ${this.#nextOffset}`)
    this.#nextOffset = offset + 1
    return this.#add(heldEntry(offset))
  }

  /** Sets when a job that no worker holds may be delivered; Infinity = not until this is called again. */
  setNotBefore(job: Job, notBeforeMs: number): void {
    const entry = this.#entryOf(job)
    invariant(!entry.isTaken, () => `the job at ${job.offset} is already in flight`)
    this.#schedule(entry, notBeforeMs)
  }

  /** Takes an open job for redelivery. */
  take(job: Job, lockedUntilMs: number): void {
    const entry = this.#entryOf(job)
    invariant(!entry.isTaken, () => `the job at ${job.offset} is in flight`)
    entry.isTaken = true
    entry.attempts++
    this.#takenCount++
    this.#schedule(entry, lockedUntilMs)
  }

  /** Extends the lock of a taken job. */
  extend(job: Job, lockedUntilMs: number): void {
    const entry = this.#entryOf(job)
    invariant(entry.isTaken, () => `the job at ${job.offset} is not in flight`)
    this.#schedule(entry, lockedUntilMs)
  }

  /** Includes the job's current delivery in the next save, so that it still counts as an attempt after a failover. */
  storeDelivery(job: Job, kind: DeliveryKind): void {
    this.#entryOf(job).storedDelivery = kind
    this.#markChanged(job.offset)
  }

  /**
   * Marks a job that was restored after a failover as taken again, without counting a new attempt. The delivery that
   * was in flight at the failover can then be completed or released.
   */
  resumeDelivery(job: Job): void {
    this.take(job, 0)
    this.#entryOf(job).attempts--
  }

  /** Discards the stored delivery of a restored job, so that it does not count as an attempt. */
  forgetDelivery(job: Job): void {
    const entry = this.#entryOf(job)
    entry.storedDelivery = null
    entry.uncountedAttempts++
  }

  /**
   * Releases a taken job.
   * @param crashCount see {@link Job.crashCount}.
   */
  release(job: Job, notBeforeMs: number, crashCount = 0): void {
    const entry = this.#entryOf(job)
    invariant(entry.isTaken, () => `the job at ${job.offset} is not in flight`)
    entry.isTaken = false
    entry.crashCount = crashCount
    entry.storedDelivery = null
    this.#takenCount--
    this.#schedule(entry, notBeforeMs)
    this.#markChanged(entry.offset)
  }

  /** Releases a job that its worker has not started. */
  releaseUnstarted(job: Job): void {
    this.interrupt(job, false, job.crashCount)
  }

  /** Like {@link release}, but the delivery does not count as an attempt. */
  postpone(job: Job, notBeforeMs: number): void {
    this.#entryOf(job).uncountedAttempts++
    this.release(job, notBeforeMs)
  }

  /** Releases a job for immediate redelivery. `isCounted` is whether the interrupted delivery counts as an attempt. */
  interrupt(job: Job, isCounted: boolean, crashCount: number): void {
    if (!isCounted) this.#entryOf(job).uncountedAttempts++
    this.release(job, 0, crashCount)
  }

  /** Includes the open job in the next save. */
  save(job: Job): void {
    this.#markChanged(this.#entryOf(job).offset)
  }

  /** Marks a job for dead-lettering, so that no coordinator delivers it again. It is taken until {@link finish}. */
  markForDeadLetter(job: Job): void {
    if (!job.isTaken) this.#takenCount++
    this.#entryOf(job).isTaken = true
    this.extend(job, Number.POSITIVE_INFINITY)
    this.#markChanged(job.offset)
  }

  /** Closes a job that is done or permanently dropped. */
  finish(job: Job): void {
    const entry = this.#entryOf(job)
    this.#remove(entry)
    this.#markChanged(entry.offset)
  }

  /** Finishes all new jobs up to and including `offset`. */
  skipThrough(offset: number): void {
    if (offset < this.#nextOffset) return
    this.#nextOffset = offset + 1
    this.#markChanged(offset)
  }

  /** Whether a job at or beyond `nextOffset` is finished. */
  isFinishedAheadOfCursor(offset: number): boolean {
    return this.#finishedAheadCount > 0 && this.#finishedAheadByPage.get(pageOf(offset))?.has(offset) === true
  }

  /** Counts the jobs from `startOffset` to `endOffset`, exclusive, for which {@link isFinishedAheadOfCursor} holds. */
  finishedAheadOfCursorCount(startOffset: number, endOffset: number): number {
    let count = 0
    for (const offsets of this.#finishedAheadByPage.values())
      for (const each of offsets) if (each >= startOffset && each < endOffset) count++
    return count
  }

  /**
   * Finishes a new job ahead of the cursor. Earlier new jobs stay new.
   * @returns false if the job was already delivered or finished.
   */
  finishAheadOfCursor(offset: number): boolean {
    if (offset < this.#nextOffset || this.isFinishedAheadOfCursor(offset)) return false
    this.#addFinishedAhead(offset)
    this.#changedPages.add(pageOf(offset))
    return true
  }

  /** Like {@link finishAheadOfCursor}, at a user's request. Errors: INVALID_REQUEST if too many such jobs exist. */
  remove(offset: number): boolean {
    if (this.surplus.has(offset)) {
      this.finishSurplus(offset)
      return true
    }
    const isFull = this.#finishedAheadCount >= FINISHED_AHEAD_COUNT_MAX && offset > this.#nextOffset
    if (isFull) throw atCapacity('removed-jobs', tooManyRemovedError(this.#key.partition, FINISHED_AHEAD_COUNT_MAX))
    return this.finishAheadOfCursor(offset)
  }

  /** Returns the jobs whose lock or redelivery delay has expired, and removes their deadlines. */
  takeDue(nowMs: number): DueJobs {
    const due = this.#deadlines.takeDue(nowMs)
    if (due.length > 1) due.sort((a, b) => a.offset - b.offset)
    return { expired: due.filter(({ isTaken }) => isTaken), ready: due.filter(({ isTaken }) => !isTaken) }
  }

  get hasChanges(): boolean {
    return this.#changedPages.size > 0 || this.#nextStoredEnd !== this.#storedEnd
  }

  /**
   * Returns the records that bring the log up to date. Storing only a prefix of them is safe, because a job that is
   * not stored as done is redelivered.
   *
   * The stored end offset is just past the last job that was done or released. Later jobs in flight are omitted, so the
   * next coordinator sees them as new.
   */
  takeChanges(): QueueRecord[] {
    const records = this.#takePages()
    if (this.#nextStoredEnd === this.#storedEnd) return records
    records.push({ type: 'queue-end', ...this.#key, value: { endOffset: this.#nextStoredEnd } })
    this.#storedEnd = this.#nextStoredEnd
    if (this.#finishedAheadCount === 0) return records
    // Jobs that were finished ahead of the cursor are removed from their pages only after the end record. Otherwise a
    // partial save would make those jobs new again.
    this.#dropFinishedAheadBelowEnd()
    return [...records, ...this.#takePages()]
  }

  /** Throws InvariantError when the state is malformed. */
  checkInvariants(): void {
    let takenCount = 0
    for (const { offset, isTaken } of this.#jobs.values()) {
      invariant(offset < this.#nextOffset, () => `the open job at ${offset} is not below the next offset`)
      if (isTaken) takenCount++
    }
    invariant(
      takenCount === this.#takenCount,
      () => `${takenCount} jobs are in flight, but ${this.#takenCount} are counted`,
    )
    invariant(this.#nextStoredEnd <= this.#nextOffset, 'the end offset to store is beyond the next offset')
  }

  #restore(stored: UnfinishedJob, entryCountMax: number): void {
    const isBelowEnd = stored.offset < this.#nextStoredEnd
    if (isSurplus(stored)) {
      if (!this.surplus.restore(stored, this.#nextStoredEnd)) this.#changedPages.add(pageOf(stored.offset))
    } else if (isFinishedAheadOfCursor(stored) && !isBelowEnd) this.#addFinishedAhead(stored.offset)
    else if (!isFinishedAheadOfCursor(stored) && isBelowEnd) {
      if (this.#jobs.size >= entryCountMax && awaitsRetry(stored)) this.parked.add(stored)
      else if (this.#add(restoredJob(stored)).isTaken) this.#takenCount++
    }
    // An interrupted save stored this page without its end record. The job is new, so rewrite the page; otherwise
    // the job would become open when a later end offset is stored.
    else this.#changedPages.add(pageOf(stored.offset))
  }

  #takePages(): QueueRecord[] {
    const records: QueueRecord[] = []
    // Write pages in ascending order, so that a partial save never finishes a later job of a key before an earlier one.
    for (const page of [...this.#changedPages].sort((a, b) => a - b)) {
      const jobs = [...(this.#openJobsByPage.get(page) ?? [])]
        .filter(({ offset }) => offset < this.#nextStoredEnd)
        .map(storedJob)
        .concat(this.parked.onPage(page), this.surplus.storedOn(page, this.#nextStoredEnd))
      for (const offset of this.#finishedAheadByPage.get(page) ?? []) jobs.push(finishedAheadEntry(offset))
      if (jobs.length > 0) this.#storedPages.add(page)
      else if (!this.#storedPages.delete(page)) continue
      jobs.sort((a, b) => a.offset - b.offset)
      records.push({ type: 'queue-page', ...this.#key, page, value: jobs.length === 0 ? null : { jobs } })
    }
    this.#changedPages.clear()
    return records
  }

  #addFinishedAhead(offset: number): void {
    const page = pageOf(offset)
    this.#finishedAheadByPage.set(page, (this.#finishedAheadByPage.get(page) ?? new Set<number>()).add(offset))
    this.#finishedAheadCount++
  }

  #dropFinishedAheadBelowEnd(): void {
    for (const [page, offsets] of this.#finishedAheadByPage) {
      if (page > pageOf(this.#nextStoredEnd)) continue
      for (const offset of offsets) {
        if (offset >= this.#nextStoredEnd) continue
        offsets.delete(offset)
        this.#finishedAheadCount--
        this.#changedPages.add(page)
      }
      if (offsets.size === 0) this.#finishedAheadByPage.delete(page)
    }
  }

  #add(entry: Entry): Entry {
    this.#jobs.set(entry.offset, entry)
    const page = pageOf(entry.offset)
    const jobs = this.#openJobsByPage.get(page)
    if (jobs === undefined) this.#openJobsByPage.set(page, new Set([entry]))
    else jobs.add(entry)
    this.#deadlines.schedule(entry)
    return entry
  }

  #remove(entry: Entry): void {
    if (entry.isTaken) this.#takenCount--
    this.#jobs.delete(entry.offset)
    this.#deadlines.remove(entry)
    const page = pageOf(entry.offset)
    const jobs = this.#openJobsByPage.get(page)!
    jobs.delete(entry)
    if (jobs.size === 0) this.#openJobsByPage.delete(page)
  }

  #schedule(entry: Entry, deadlineMs: number): void {
    entry.deadlineMs = deadlineMs
    this.#deadlines.schedule(entry)
  }

  /** Marks a job's page for the next save, and advances the end offset past the job. */
  #markChanged(offset: number): void {
    this.#changedPages.add(pageOf(offset))
    if (offset < this.#nextStoredEnd) return
    if (pageOf(this.#nextStoredEnd) < pageOf(offset)) this.#markPagesChangedUpTo(offset)
    this.#nextStoredEnd = offset + 1
  }

  #markPagesChangedUpTo(offset: number): void {
    // No later page has surplus that is not stored: see deferNew.
    if (this.surplus.count > 0) this.#changedPages.add(pageOf(this.#nextStoredEnd))
    for (const page of this.#openJobsByPage.keys()) {
      if (page >= pageOf(this.#nextStoredEnd) && page <= pageOf(offset)) this.#changedPages.add(page)
    }
  }

  #entryOf(job: Job): Entry {
    const entry = this.#jobs.get(job.offset)
    invariant(entry === job, () => `the job at ${job.offset} is not open`)
    return entry
  }
}

function heldEntry(offset: number): Entry {
  return newEntry(offset, Number.POSITIVE_INFINITY)
}

function newEntry(offset: number, deadlineMs: number): Entry {
  return { offset, attempts: 0, uncountedAttempts: 0, isTaken: false, deadlineMs, crashCount: 0, storedDelivery: null }
}
