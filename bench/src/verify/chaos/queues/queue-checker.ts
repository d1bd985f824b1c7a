/**
 * Checks the history of a work queue fault-injection run that ended with an empty queue. A source is one process's
 * history file. The events of a source must be added in order, but the sources may be added in any order.
 */
import type { QueueEvent, SeenDelivery } from './job-event.ts'
import { FIRST_PROBE_JOB } from './job-plan.ts'

export const QUEUE_VIOLATIONS = {
  'not-done': 'a job that was stored was neither completed nor dead-lettered',
  'done-again': 'a job was delivered after its completion had been stored',
  'two-holders': 'two workers had a job at the same time, without any fault',
  'put-twice': 'a job was in the queue more than once',
  'dead-early': 'a job was dead-lettered although it had attempts left',
  'too-early': 'a job was delivered before its delay had passed',
  'too-often': 'a job was delivered more often than allowed',
  late: 'a waiting worker did not get a ready job in time, without any fault',
} as const

export type QueueViolationKind = keyof typeof QUEUE_VIOLATIONS

export interface QueueVerdict {
  readonly valid: boolean
  readonly violations: readonly {
    readonly kind: QueueViolationKind
    readonly count: number
    readonly examples: readonly string[]
  }[]
  /** Number of jobs whose `put` was acknowledged. */
  readonly storedCount: number
  /** Number of jobs that were dead-lettered. */
  readonly deadCount: number
  /** Number of duplicate dead letters. They arise if a coordinator fails after writing one but before recording it. */
  readonly repeatedDeadCount: number
  /** Number of deliveries. */
  readonly deliveryCount: number
  /** Number of jobs that were reported as done more than once. */
  readonly repeatedCount: number
  /**
   * Latencies in ms from `put` to delivery, for probe jobs: jobs that were put while workers were waiting and no fault
   * was active.
   */
  readonly waitsMs: readonly number[]
  /** Number of injected faults, by fault name. */
  readonly faults: Readonly<Record<string, number>>
}

export interface QueueLimits {
  readonly attemptsMax: number
  /** Maximum time until a waiting worker gets a ready job, ms. */
  readonly waitMsMax: number
}

interface Delivery extends SeenDelivery {
  readonly source: string
  readonly begunMs: number
  /** When the worker chose an outcome or lost the job. Infinity until then. */
  endingMs: number
  /** When the broker acknowledged that the job is finished. Null until then. */
  finishedMs: number | null
  /** Whether the broker rejected the worker's outcome. */
  isRefused: boolean
  /** The outcome that the worker chose. Null until then. */
  how: 'done' | 'retry' | 'fail' | null
}

interface JobState {
  putMs: number
  delayMs: number
  storedMs: number | null
  readonly deliveries: Delivery[]
  /** The dead letters that were found for the job. */
  readonly dead: { readonly attempt: number }[]
}

interface TimeSpan {
  readonly fromMs: number
  toMs: number
}

const EXAMPLES_MAX = 5
/** Tolerance for rounding differences between the clocks of processes. */
const CLOCK_TOLERANCE_MS = 5

export class QueueChecker {
  readonly #limits: QueueLimits
  readonly #jobs = new Map<number, JobState>()
  readonly #pauses = new Map<string, TimeSpan[]>()
  readonly #exitTimesMs = new Map<string, number>()
  readonly #faultSpans: TimeSpan[] = []
  readonly #faultCounts: Record<string, number> = {}
  readonly #violations = new Map<QueueViolationKind, { count: number; examples: string[] }>()

  constructor(limits: QueueLimits) {
    this.#limits = limits
  }

  add(source: string, event: QueueEvent): void {
    const { at } = event
    switch (event.kind) {
      case 'put':
        Object.assign(this.#stateOf(event.job), { putMs: at, delayMs: event.delayMs })
        break
      case 'stored':
        this.#stateOf(event.job).storedMs = at
        break
      case 'begun': {
        const { job, id, attempt, serial } = event
        const initialState = { endingMs: Number.POSITIVE_INFINITY, finishedMs: null, isRefused: false, how: null }
        this.#stateOf(job).deliveries.push({ job, id, attempt, serial, source, begunMs: at, ...initialState })
        break
      }
      case 'ending':
      case 'ended':
      case 'lost':
        this.#updateDelivery(source, event)
        break
      case 'dead':
        this.#stateOf(event.job).dead.push(event)
        break
      // The cluster has recovered from all earlier faults.
      case 'calm':
        for (const span of this.#faultSpans) span.toMs = Math.min(span.toMs, at)
        break
      case 'fault':
        if (event.phase === 'end') break
        this.#faultCounts[event.fault] = (this.#faultCounts[event.fault] ?? 0) + 1
        this.#faultSpans.push({ fromMs: at, toMs: Number.POSITIVE_INFINITY })
        break
      case 'process':
        this.#recordProcessChange(event.source, event.what, at)
    }
  }

  finish(): QueueVerdict {
    const waitsMs: number[] = []
    let [storedCount, deadCount, repeatedDeadCount, deliveryCount, repeatedCount] = [0, 0, 0, 0, 0]
    for (const [job, jobState] of this.#jobs) {
      jobState.deliveries.sort((a, b) => a.begunMs - b.begunMs)
      this.#checkFinalState(job, jobState)
      this.#checkDeliveries(job, jobState)
      const waitMs = job < FIRST_PROBE_JOB ? null : this.#waitMs(jobState)
      if (waitMs !== null) waitsMs.push(waitMs)
      if (waitMs !== null && waitMs > this.#limits.waitMsMax)
        this.#recordViolation('late', `job ${job} after ${waitMs} ms`)
      if (jobState.storedMs !== null) storedCount++
      if (jobState.dead.length > 0) deadCount++
      repeatedDeadCount += Math.max(0, jobState.dead.length - 1)
      deliveryCount += jobState.deliveries.length
      if (jobState.deliveries.filter(({ how }) => how === 'done').length > 1) repeatedCount++
    }
    const violations = [...this.#violations].map(([kind, found]) => ({ kind, ...found }))
    const counts = { storedCount, deadCount, repeatedDeadCount, deliveryCount, repeatedCount }
    return { valid: violations.length === 0, violations, ...counts, waitsMs, faults: this.#faultCounts }
  }

  #updateDelivery(source: string, event: Extract<QueueEvent, { readonly kind: 'ending' | 'ended' | 'lost' }>): void {
    const { job, serial, at } = event
    const delivery = this.#stateOf(job).deliveries.findLast((each) => each.source === source && each.serial === serial)
    if (delivery === undefined) return
    delivery.endingMs = Math.min(delivery.endingMs, at)
    if (event.kind === 'ending') delivery.how = event.how
    if (event.kind !== 'ended') return
    if (event.refusal !== null) delivery.isRefused = true
    else if (event.how !== 'retry') delivery.finishedMs = at
  }

  #checkFinalState(job: number, { storedMs, deliveries, dead }: JobState): void {
    const isDone = deliveries.some(({ how, isRefused }) => how === 'done' && !isRefused)
    if (storedMs !== null && !isDone && dead.length === 0) {
      this.#recordViolation('not-done', `job ${job}, ${describeDeliveries(deliveries)}`)
    }
    const ids = new Set(deliveries.map(({ id }) => id))
    if (ids.size > 1) this.#recordViolation('put-twice', `job ${job}, ${describeDeliveries(deliveries)}`)
    const hasFailed = deliveries.some(({ how }) => how === 'fail')
    const isEarly = dead.some(({ attempt }) => attempt < this.#limits.attemptsMax)
    if (isEarly && !hasFailed) this.#recordViolation('dead-early', `job ${job}, ${describeDeliveries(deliveries)}`)
  }

  #checkDeliveries(job: number, { putMs, delayMs, deliveries }: JobState): void {
    const { attemptsMax } = this.#limits
    const finished = deliveries.filter(({ finishedMs }) => finishedMs !== null)
    const finishedMs = Math.min(...finished.map((each) => each.finishedMs!))
    const isTooOften = deliveries.some(({ attempt }) => attempt > attemptsMax)
    if (isTooOften || deliveries.length > attemptsMax + this.#faultSpans.length) {
      this.#recordViolation('too-often', `job ${job}, ${describeDeliveries(deliveries)}`)
    }
    for (const [index, delivery] of deliveries.entries()) {
      const { begunMs, source } = delivery
      if (delayMs > 0 && begunMs < putMs + delayMs - CLOCK_TOLERANCE_MS) {
        this.#recordViolation('too-early', `job ${job}, ${delayMs - (begunMs - putMs)} ms`)
      }
      // A resumed worker may start a job that it received before the pause.
      if (begunMs > finishedMs && !this.#wasPaused(source, finishedMs, begunMs)) {
        this.#recordViolation(
          'done-again',
          `job ${job}, finished at ${finishedMs.toFixed(0)}: ${describeDeliveries(deliveries)}`,
        )
      }
      const previous = deliveries[index - 1]
      if (previous === undefined || this.#overlapsFault(previous.begunMs, begunMs)) continue
      const previousEndMs = Math.min(
        previous.endingMs,
        this.#exitTimesMs.get(previous.source) ?? Number.POSITIVE_INFINITY,
      )
      if (previousEndMs > begunMs) this.#recordViolation('two-holders', `job ${job}, ${describeDeliveries(deliveries)}`)
    }
  }

  /** How long a job waited for a worker; null when there was a fault in the meantime. */
  #waitMs({ putMs, storedMs, deliveries }: JobState): number | null {
    if (storedMs === null) return null
    const begunMs = deliveries[0]?.begunMs ?? Number.POSITIVE_INFINITY
    return this.#overlapsFault(putMs, begunMs) ? null : Math.max(0, begunMs - storedMs)
  }

  #recordProcessChange(source: string, what: string, at: number): void {
    const pauses = this.#pauses.get(source) ?? []
    this.#pauses.set(source, pauses)
    if (what === 'killed' || what === 'stopped') this.#exitTimesMs.set(source, at)
    else if (what === 'paused') pauses.push({ fromMs: at, toMs: Number.POSITIVE_INFINITY })
    else if (what === 'resumed') pauses.at(-1)!.toMs = at
  }

  #wasPaused(source: string, fromMs: number, toMs: number): boolean {
    return (this.#pauses.get(source) ?? []).some((pause) => pause.fromMs < toMs && pause.toMs > fromMs)
  }

  #overlapsFault(fromMs: number, toMs: number): boolean {
    return this.#faultSpans.some((span) => span.fromMs < toMs && span.toMs > fromMs)
  }

  #stateOf(job: number): JobState {
    const known = this.#jobs.get(job)
    if (known !== undefined) return known
    const jobState = { putMs: 0, delayMs: 0, storedMs: null, deliveries: [], dead: [] }
    this.#jobs.set(job, jobState)
    return jobState
  }

  #recordViolation(kind: QueueViolationKind, example: string): void {
    const found = this.#violations.get(kind) ?? { count: 0, examples: [] }
    this.#violations.set(kind, found)
    found.count++
    if (found.examples.length < EXAMPLES_MAX) found.examples.push(example)
  }
}

function describeDeliveries(deliveries: readonly Delivery[]): string {
  const texts = deliveries.map(({ source, id, attempt, begunMs, how, isRefused }) => {
    return `${id} attempt ${attempt} at ${begunMs.toFixed(0)} by ${source}: ${how ?? 'open'}${isRefused ? ', refused' : ''}`
  })
  return texts.length === 0 ? 'never delivered' : texts.join('; ')
}
