/**
 * The planned behaviour of each job in a work queue fault-injection run. It is derived from the job's number, so that
 * all processes agree on it.
 */

export interface PlannedJob {
  /** The job's number. */
  readonly job: number
}

/** The number of the first probe job. Probes are put after each recovery, to measure the delivery latency. */
export const FIRST_PROBE_JOB = 1_000_000_000
const JOBS_PER_DELAYED_JOB = 20
const DELAY_MS_MIN = 500
const DELAY_MS_MAX = 4000

/** Returns the delay with which a job is put; 0 for a job without delay. */
export function delayMsOf(job: number): number {
  if (job >= FIRST_PROBE_JOB || job % JOBS_PER_DELAYED_JOB !== 0) return 0
  return DELAY_MS_MIN + ((job * 37) % (DELAY_MS_MAX - DELAY_MS_MIN))
}

/**
 * Returns the outcome that the worker must produce for this attempt, and how long processing takes. With `throw` the
 * job is retried; with `fail` it fails permanently.
 */
export function plannedWork(
  job: number,
  attempt: number,
): { readonly outcome: 'done' | 'throw' | 'fail'; readonly durationMs: number } {
  if (job >= FIRST_PROBE_JOB) return { outcome: 'done', durationMs: 0 }
  if (job % 101 === 7) return { outcome: 'fail', durationMs: 1 }
  if (job % 41 === 3 && attempt === 1) return { outcome: 'throw', durationMs: 1 }
  return { outcome: 'done', durationMs: job % 97 === 5 ? 400 : job % 8 }
}
