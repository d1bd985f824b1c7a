/**
 * Pauses this process during a transaction commit when the parent process requests it. The pause provokes races between
 * the commit response, the client's retry and the cluster's abort on timeout.
 */
import type { ClientMessage } from '../workload/job.ts'

/**
 * A pause request expires after this time. The parent process waits much longer for the pause, so this process never
 * pauses after the parent has given up.
 */
const REQUEST_EXPIRY_MS = 30_000
/** Probability of pausing before anything is sent. Otherwise the pause comes during the commit or soon after it. */
const IMMEDIATE_PAUSE_PROBABILITY = 0.2

export class CommitPause {
  #requestedAtMs = Number.NEGATIVE_INFINITY
  /** Duration of the last commit. */
  #lastCommitDurationMs = 5

  /** Requests that the process pause during its next commit. */
  request(): void {
    this.#requestedAtMs = performance.now()
  }

  /**
   * Called before a transaction is committed.
   * @returns a function to call when the commit has finished
   */
  begin(): () => void {
    const beganMs = performance.now()
    if (beganMs - this.#requestedAtMs < REQUEST_EXPIRY_MS) {
      this.#requestedAtMs = Number.NEGATIVE_INFINITY
      if (Math.random() < IMMEDIATE_PAUSE_PROBABILITY) pauseProcess()
      else setTimeout(pauseProcess, Math.random() * 1.5 * this.#lastCommitDurationMs)
    }
    return () => {
      this.#lastCommitDurationMs = performance.now() - beganMs
    }
  }
}

function pauseProcess(): void {
  process.send?.({ kind: 'pausing' } satisfies ClientMessage)
  // Signal the whole process group, because a client library may run in a child process.
  process.kill(0, 'SIGSTOP')
}
