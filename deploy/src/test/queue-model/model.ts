/**
 * An in-memory model of the guarantees in docs/queues.md for one queue. Time is counted in days, because a history
 * advances the broker's date by whole days and every delay ends between two of them.
 *
 * The model does not predict which job a worker receives, only which ones it may receive.
 */
import assert from 'node:assert/strict'
import type { Priority } from '@stratalog/consumer'

export interface JobSpec {
  /** Unique, except among the runs of a schedule. */
  readonly value: string
  readonly key: string | null
  readonly region: string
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
  isTaken: boolean
  readyDay: number
  attempts: number
  /** Whether a broker restart may have forgotten the last attempt. */
  isAttemptUncertain: boolean
  /** Whether a worker was lost that held it with other jobs. One such job of a group may be in flight at a time. */
  isSuspect: boolean
}

export interface DeadLetter {
  readonly spec: JobSpec
  readonly group: string
  /** The handler's message; null if no handler threw. */
  readonly message: string | null
}

export interface LaterJob {
  readonly spec: JobSpec
  readonly isSchedule: boolean
  dueDay: number
}

export interface QueueShape {
  readonly isByKey: boolean
  readonly hasPriorities: boolean
  readonly attemptsMax: number
  /** By group. */
  readonly bindings: ReadonlyMap<string, (spec: JobSpec) => boolean>
}

export class QueueModel {
  readonly shape: QueueShape
  readonly paused = new Set<string>()
  /** By id, in the order in which they were put. */
  readonly later = new Map<string, LaterJob>()
  /** In the order in which they were enqueued. */
  entries: Entry[] = []
  dead: DeadLetter[] = []
  #day = 0
  readonly #recentIds = new Set<string>()

  constructor(shape: QueueShape) {
    this.shape = shape
  }

  get day(): number {
    return this.#day
  }

  put(spec: JobSpec): void {
    if (spec.putId !== null) {
      if (this.#recentIds.has(spec.putId)) return
      this.#recentIds.add(spec.putId)
    }
    this.#enqueue(spec)
  }

  /** Whether a job with this id was enqueued today. */
  isRecent(putId: string): boolean {
    return this.#recentIds.has(putId)
  }

  delay(id: string, spec: JobSpec, days: number): void {
    this.later.delete(id)
    this.later.set(id, { spec, isSchedule: false, dueDay: this.#day + days })
  }

  /** Declaring a schedule that exists changes nothing. */
  schedule(id: string, spec: JobSpec, runsNow: boolean): void {
    if (this.later.has(id)) return
    this.later.set(id, { spec, isSchedule: true, dueDay: this.#day + 1 })
    if (runsNow) this.#run(spec)
  }

  passDays(days: number): void {
    this.#day += days
    this.#recentIds.clear()
    this.#expire()
    const due = [...this.later].filter(([, { dueDay }]) => dueDay <= this.#day)
    for (const [id, job] of due.sort(([, a], [, b]) => a.dueDay - b.dueDay)) {
      this.#run(job.spec)
      if (job.isSchedule) job.dueDay = this.#day + 1
      else this.later.delete(id)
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
      const isBehind = this.shape.isByKey && key !== null && keys.has(key)
      if (key !== null) keys.add(key)
      return !isBehind && !isTaken && readyDay <= this.#day
    })
  }

  /** Asserts that the delivery was allowed. */
  deliver(group: string, value: string, attempt: number): Entry {
    const allowed = this.deliverable(group)
    const candidates = allowed.filter(({ spec }) => spec.value === value)
    assert.ok(candidates.length > 0, `${group} received ${value}; allowed: ${allowed.map(({ spec }) => spec.value)}`)
    const entry = candidates.find(
      ({ attempts, isAttemptUncertain }) => attempt === attempts + 1 || (isAttemptUncertain && attempt === attempts),
    )
    assert.ok(entry, `${value} came as attempt ${attempt} after ${candidates[0]!.attempts} attempts`)
    entry.isTaken = true
    entry.attempts = attempt
    entry.isAttemptUncertain = false
    return entry
  }

  finish(entry: Entry): void {
    this.entries = this.entries.filter((each) => each !== entry)
  }

  fail(entry: Entry, message: string | null): void {
    this.finish(entry)
    this.dead.push({ spec: entry.spec, group: entry.group, message })
  }

  /** The attempt has failed. */
  retry(entry: Entry, message: string | null, days: number): void {
    if (this.attemptsLeft(entry) <= 0) this.fail(entry, message)
    else this.release(entry, days)
  }

  /** The job is redelivered however many attempts it has had. */
  release(entry: Entry, days = 0): void {
    entry.isTaken = false
    entry.readyDay = this.#day + days
    this.#expire()
  }

  /** Its worker was lost with several jobs, so it is not dead-lettered, and a last attempt is not counted. */
  suspect(entry: Entry): void {
    if (this.attemptsLeft(entry) <= 0) entry.attempts--
    entry.isSuspect = true
    this.release(entry)
  }

  attemptsLeft({ spec, attempts }: Entry): number {
    return (spec.attemptsMax ?? this.shape.attemptsMax) - attempts
  }

  isExpired({ expiryDay }: Entry): boolean {
    return expiryDay <= this.#day
  }

  redrive(letter: DeadLetter): void {
    this.dead = this.dead.filter((each) => each !== letter)
    this.#add(letter.spec, letter.group, Number.POSITIVE_INFINITY)
  }

  #run(spec: JobSpec): void {
    if (spec.putId !== null) this.#recentIds.add(spec.putId)
    this.#enqueue(spec)
  }

  #enqueue(spec: JobSpec): void {
    const expiryDay = spec.hasTtl ? this.#day + 1 : Number.POSITIVE_INFINITY
    for (const [group, matches] of this.shape.bindings) if (matches(spec)) this.#add(spec, group, expiryDay)
  }

  #add(spec: JobSpec, group: string, expiryDay: number): void {
    const state = { isTaken: false, readyDay: 0, attempts: 0, isAttemptUncertain: false, isSuspect: false }
    this.entries.push({ spec, group, expiryDay, ...state })
  }

  #expire(): void {
    for (const entry of this.entries.filter((each) => !each.isTaken && this.isExpired(each))) {
      this.finish(entry)
      this.dead.push({ spec: entry.spec, group: entry.group, message: null })
    }
  }
}
