/**
 * Calls back at fixed times. Timers have a resolution of 1 ms and polling would keep a core busy, so a thread sleeps
 * until each due time and posts a message. After a late call, the missed calls follow immediately.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

const MODULE_EXTENSION = import.meta.filename.slice(-3)

export interface PacerPlan {
  /** When the first call is due, by the clock of `nowNs`. */
  readonly startNs: number
  readonly intervalNs: number
  readonly count: number
}

/** Monotonic time that all processes of this machine share, in ns. */
export function nowNs(): number {
  return Number(process.hrtime.bigint())
}

/** Calls `onDue` at each due time, and resolves after the last call. Rejects if a call or the thread fails. */
export async function pace(plan: PacerPlan, onDue: () => void): Promise<void> {
  const worker = new Worker(new URL(`./pacer-thread${MODULE_EXTENSION}`, import.meta.url), { workerData: plan })
  const failed = new Promise<never>((_, reject) => {
    worker.on('message', () => {
      try {
        onDue()
      } catch (error) {
        reject(error)
      }
    })
  })
  try {
    await Promise.race([once(worker, 'exit'), failed])
  } finally {
    await worker.terminate()
  }
}
