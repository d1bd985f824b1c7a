/**
 * Decides whether a group receives a job, and computes the job's expiry, attempt limit and backoff. The inputs are the
 * queue's rules, the job's own options, and the group's bindings (filters on job keys and headers).
 */

import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { compileBindings } from './bindings.ts'
import { type JobOptions, optionsOf } from './job-options.ts'
import type { GroupControls, JobContent, QueueRules } from './queue-types.ts'

/** Fraction by which the queue's backoff varies, so that jobs that failed together are not retried together. */
const JITTER = 0.2

export class JobPolicy {
  rules: QueueRules
  /** How far the time by which jobs expire is ahead of the queue's time; negative if it is behind. */
  expiryOffsetMs = 0
  readonly #topic: string | null
  readonly #groupId: string
  readonly #holdsDeadLetters: boolean
  #matchesBindings: ((content: JobContent) => boolean) | null = null

  /**
   * @param holdsDeadLetters whether this is a dead-letter queue. Dead letters keep their jobs' headers, but the job
   * options in those headers are ignored.
   */
  constructor(rules: QueueRules, groupId: string, holdsDeadLetters: boolean, topic: string | null = null) {
    this.#topic = topic
    this.rules = rules
    this.#groupId = groupId
    this.#holdsDeadLetters = holdsDeadLetters
  }

  get hasBindings(): boolean {
    return this.#matchesBindings !== null
  }

  setBindings(bindings: GroupControls['bindings']): void {
    this.#matchesBindings = bindings.length === 0 ? null : compileBindings(bindings)
  }

  optionsOf(content: JobContent): JobOptions | null {
    return content.headers.length === 0 || this.#holdsDeadLetters ? null : optionsOf(content, this.#topic)
  }

  /** Whether the job is for this group. A job that is addressed to the group need not match its bindings. */
  accepts(content: JobContent, options: JobOptions | null): boolean {
    if (options !== null && options.onlyGroup !== null) return options.onlyGroup === this.#groupId
    return this.#matchesBindings === null || this.#matchesBindings(content)
  }

  /** The job's expiry on the queue's time; Infinity = never. */
  expiryMs(timestampMs: number, options: JobOptions | null): number {
    const putAtMs = timestampMs - this.expiryOffsetMs
    if (options === null) return putAtMs + this.rules.ttlMs
    if (options.isRedriven) return Number.POSITIVE_INFINITY
    return putAtMs + Math.min(this.rules.ttlMs, options.ttlMs ?? Number.POSITIVE_INFINITY)
  }

  attemptsMax(options: JobOptions | null): number {
    return options?.attemptsMax ?? this.rules.attemptsMax
  }

  /**
   * The delay after a failed attempt. Jitter is added only if the job does not set its own backoff.
   * @param random a number in [0, 1).
   */
  backoffMs(options: JobOptions | null, attempts: number, random: number): number {
    const jobBackoffMs = options?.backoffMs ?? null
    const jobBackoffMaxMs = options?.backoffMaxMs ?? null
    const maxMs = jobBackoffMaxMs ?? Math.max(this.rules.backoffMaxMs, jobBackoffMs ?? 0)
    const delayMs = exponentialDelayMs(attempts, { initialMs: jobBackoffMs ?? this.rules.backoffMs, maxMs })
    if (jobBackoffMs !== null || jobBackoffMaxMs !== null) return delayMs
    return Math.round(delayMs * (1 - JITTER + 2 * JITTER * random))
  }
}
