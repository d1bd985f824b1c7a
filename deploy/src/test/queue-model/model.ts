/**
 * An in-memory model of the guarantees in docs/queues.md for one queue. Time is counted in days, because the test
 * advances the broker's date by whole days and every delay expires partway through a day.
 *
 * The model does not predict which job a worker receives, only which ones it may receive.
 */
import assert from 'node:assert/strict'
import type { Job, Priority } from '@stratalog/consumer'

export const QUEUE = 'orders'

export interface JobSpec {
  /** Unique, except among the runs of a schedule. */
  readonly value: string
  readonly key: string | null
  readonly region: string
  /** The id that the producer gives to the job. A second job with the same id on the same day is dropped. */
  readonly putId: string | null
  readonly priority: Priority
  readonly attemptsMax: number | null
  readonly hasTtl: boolean
  readonly hasBackoff: boolean
}

/** An unfinished job of one group. */
export interface Entry {
  readonly spec: JobSpec
  readonly group: string
  readonly expiryDay: number
  readonly addedDay: number
  readonly isRedriven: boolean
  /** The `id` of its first delivery, which distinguishes the runs of a schedule. */
  jobId?: string
  isTaken: boolean
  readyDay: number
  attempts: number
  /** Whether the broker may not have counted the last attempt, because it restarted. */
  isAttemptUncertain: boolean
  /**
   * Whether the job may have crashed its worker: a worker was lost while it held this job and others. Only one suspect
   * job of a group may be in flight at a time.
   */
  isSuspect: boolean
}

export interface DeadLetter {
  readonly spec: JobSpec
  readonly group: string
  /** The message of the error that the handler threw; null if no handler threw. */
  readonly message: string | null
}

/** A delayed job or a schedule. */
export interface ScheduledEntry {
  readonly spec: JobSpec
  readonly isSchedule: boolean
  dueDay: number
}

export interface QueueConfig {
  readonly isKeyOrdered: boolean
  readonly hasPriorities: boolean
  readonly attemptsMax: number
  /** For each group, a predicate that matches the jobs that the group receives. */
  readonly bindings: ReadonlyMap<string, (spec: JobSpec) => boolean>
}

export class QueueModel {
  readonly config: QueueConfig
  readonly paused = new Set<string>()
  /** Delayed jobs and schedules by id, in the order in which they were put. */
  readonly scheduled = new Map<string, ScheduledEntry>()
  /** The unfinished jobs of all groups, in the order in which they were enqueued. */
  entries: Entry[] = []
  deadLetters: DeadLetter[] = []
  #day = 0
  /** The job that was last enqueued today with each id, unless it has failed or was removed. */
  readonly #recentIds = new Map<string, JobSpec | 'redriven'>()

  constructor(config: QueueConfig) {
    this.config = config
  }

  get day(): number {
    return this.#day
  }

  put(spec: JobSpec): void {
    if (spec.putId !== null) {
      if (this.#recentIds.has(spec.putId)) return
      this.#recentIds.set(spec.putId, spec)
    }
    this.#enqueue(spec)
  }

  /** Whether a job with this id was enqueued today. */
  wasEnqueuedToday(putId: string): boolean {
    return this.#recentIds.has(putId)
  }

  delay(id: string, spec: JobSpec, days: number): void {
    this.scheduled.delete(id)
    this.scheduled.set(id, { spec, isSchedule: false, dueDay: this.#day + days })
  }

  /** Declares a schedule. Does nothing if it already exists. */
  schedule(id: string, spec: JobSpec, runsNow: boolean): void {
    if (this.scheduled.has(id)) return
    this.scheduled.set(id, { spec, isSchedule: true, dueDay: this.#day + 1 })
    if (runsNow) this.#enqueueDue(spec)
  }

  passDays(days: number): void {
    this.#day += days
    this.#recentIds.clear()
    this.#expire()
    const due = [...this.scheduled].filter(([, { dueDay }]) => dueDay <= this.#day)
    for (const [id, job] of due.sort(([, a], [, b]) => a.dueDay - b.dueDay)) {
      this.#enqueueDue(job.spec)
      if (job.isSchedule) job.dueDay = this.#day + 1
      else this.scheduled.delete(id)
    }
  }

  entriesOf(group: string): Entry[] {
    return this.entries.filter((entry) => entry.group === group)
  }

  /** The jobs that a worker of the group may receive now. */
  deliverable(group: string): Entry[] {
    if (this.paused.has(group)) return []
    const keys = new Set<string>()
    return this.entriesOf(group).filter(({ spec: { key }, isTaken, readyDay }) => {
      const isBlockedByKey = this.config.isKeyOrdered && key !== null && keys.has(key)
      if (key !== null) keys.add(key)
      return !isBlockedByKey && !isTaken && readyDay <= this.#day
    })
  }

  /** Asserts that the delivery was allowed, and marks the job as taken. */
  deliver(group: string, { id, value, attempt }: Pick<Job<string>, 'id' | 'value' | 'attempt'>): Entry {
    const allowed = this.deliverable(group)
    const candidates = allowed.filter(({ spec }) => spec.value === value)
    const entry = candidates.find(({ jobId }) => jobId === id) ?? candidates.find(({ jobId }) => jobId === undefined)
    assert.ok(entry, `${group} received ${value} as ${id}; allowed: ${allowed.map(({ spec }) => spec.value)}`)
    const isExpected = attempt === entry.attempts + 1 || (entry.isAttemptUncertain && attempt === entry.attempts)
    assert.ok(isExpected, `${value} was delivered as attempt ${attempt} after ${entry.attempts} attempts`)
    entry.jobId = id
    entry.isTaken = true
    entry.attempts = attempt
    entry.isAttemptUncertain = false
    return entry
  }

  finish(entry: Entry): void {
    this.entries = this.entries.filter((each) => each !== entry)
  }

  remove(entry: Entry): void {
    this.finish(entry)
    const { putId } = entry.spec
    if (putId === null || entry.group !== QUEUE) return
    const isOwner = this.#recentIds.get(putId) === (entry.isRedriven ? 'redriven' : entry.spec)
    if (isOwner && entry.addedDay === this.#day) this.#recentIds.delete(putId)
  }

  purge(group: string): void {
    this.entries = this.entries.filter((entry) => entry.group !== group)
    if (group === QUEUE) this.#recentIds.clear()
  }

  fail(entry: Entry, message: string | null): void {
    this.remove(entry)
    this.deadLetters.push({ spec: entry.spec, group: entry.group, message })
  }

  /** Applies a failed attempt: the job is retried after `days`, or dead-lettered if it has no attempts left. */
  retry(entry: Entry, message: string | null, days: number): void {
    if (this.attemptsLeft(entry) <= 0) this.fail(entry, message)
    else this.release(entry, days)
  }

  /** Makes the job available for redelivery after `days`, regardless of how many attempts it has had. */
  release(entry: Entry, days = 0): void {
    entry.isTaken = false
    entry.readyDay = this.#day + days
    this.#expire()
  }

  /**
   * Releases a job whose worker was lost while it held several jobs. The job is not dead-lettered, and if this was its
   * last attempt, the attempt is not counted.
   */
  markSuspect(entry: Entry): void {
    if (this.attemptsLeft(entry) <= 0) entry.attempts--
    entry.isSuspect = true
    this.release(entry)
  }

  attemptsLeft({ spec, attempts }: Entry): number {
    return (spec.attemptsMax ?? this.config.attemptsMax) - attempts
  }

  isExpired({ expiryDay }: Entry): boolean {
    return expiryDay <= this.#day
  }

  redrive(letter: DeadLetter): void {
    this.deadLetters = this.deadLetters.filter((each) => each !== letter)
    const { putId } = letter.spec
    if (putId !== null && letter.group === QUEUE && !this.#recentIds.has(putId)) this.#recentIds.set(putId, 'redriven')
    this.#add(letter.spec, letter.group, Number.POSITIVE_INFINITY, true)
  }

  #enqueueDue(spec: JobSpec): void {
    if (spec.putId !== null) this.#recentIds.set(spec.putId, spec)
    this.#enqueue(spec)
  }

  #enqueue(spec: JobSpec): void {
    const expiryDay = spec.hasTtl ? this.#day + 1 : Number.POSITIVE_INFINITY
    for (const [group, matches] of this.config.bindings) if (matches(spec)) this.#add(spec, group, expiryDay)
  }

  #add(spec: JobSpec, group: string, expiryDay: number, isRedriven = false): void {
    const state = { isTaken: false, readyDay: 0, attempts: 0, isAttemptUncertain: false, isSuspect: false }
    this.entries.push({ spec, group, expiryDay, addedDay: this.#day, isRedriven, ...state })
  }

  #expire(): void {
    for (const entry of this.entries.filter((each) => !each.isTaken && this.isExpired(each))) this.fail(entry, null)
  }
}
