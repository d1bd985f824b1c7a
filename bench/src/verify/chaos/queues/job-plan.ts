/** The planned behaviour of each job of a queue run, derived from its number so that all processes agree. */

export interface PlannedJob {
  readonly job: number
}

/** The number of the first probe job. Probes are put after each recovery, to measure the delivery latency. */
export const FIRST_PROBE = 1_000_000_000
const DELAYED_EVERY = 20
const DELAY_MS_MIN = 500
const DELAY_MS_MAX = 4000

/** Returns 0 for a job without delay. */
export function delayMsOf(job: number): number {
  if (job >= FIRST_PROBE || job % DELAYED_EVERY !== 0) return 0
  return DELAY_MS_MIN + ((job * 37) % (DELAY_MS_MAX - DELAY_MS_MIN))
}

/** The worker's outcome for the job, and how long it takes. */
export function workOn(
  job: number,
  attempt: number,
): { readonly how: 'done' | 'throw' | 'fail'; readonly tookMs: number } {
  if (job >= FIRST_PROBE) return { how: 'done', tookMs: 0 }
  if (job % 101 === 7) return { how: 'fail', tookMs: 1 }
  if (job % 41 === 3 && attempt === 1) return { how: 'throw', tookMs: 1 }
  return { how: 'done', tookMs: job % 97 === 5 ? 400 : job % 8 }
}
