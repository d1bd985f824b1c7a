/**
 * Pauses this process during a transaction commit when the run requests it. This is where the response to the client,
 * its retry and the cluster's own abort race.
 */
import type { ClientMessage } from '../workload/job.ts'

/** A request expires after this time. The run waits much longer, so no process pauses unexpectedly. */
const ASKED_MS_MAX = 30_000
/** Probability of pausing before anything is sent. Otherwise the pause comes during the commit or soon after it. */
const AT_ONCE_CHANCE = 0.2

export class CommitPause {
  #askedMs = Number.NEGATIVE_INFINITY
  /** Duration of the last commit. */
  #commitMs = 5

  /** Requests that the process pause during its next commit. */
  ask(): void {
    this.#askedMs = performance.now()
  }

  /** Called before a transaction is committed. @returns a function to call when the commit has finished */
  begin(): () => void {
    const beganMs = performance.now()
    if (beganMs - this.#askedMs < ASKED_MS_MAX) {
      this.#askedMs = Number.NEGATIVE_INFINITY
      if (Math.random() < AT_ONCE_CHANCE) stopProcess()
      else setTimeout(stopProcess, Math.random() * 1.5 * this.#commitMs)
    }
    return () => {
      this.#commitMs = performance.now() - beganMs
    }
  }
}

function stopProcess(): void {
  process.send?.({ kind: 'pausing' } satisfies ClientMessage)
  // Signal the whole process group, because a client library may run in a child process.
  process.kill(0, 'SIGSTOP')
}
