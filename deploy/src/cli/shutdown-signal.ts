/**
 * Signals that stop a long-running command.
 *
 * The first SIGINT or SIGTERM starts a graceful shutdown; a second Ctrl-C exits immediately. One Ctrl-C arrives several
 * times (from the terminal, npm and the parent process), so signals within SAME_PRESS_MS count as one. Repeated
 * SIGTERMs are ignored, because service managers send one to every process and each process forwards it.
 *
 * SIGHUP means that the terminal was closed. It stops the command only if a standard stream is a terminal, so a command
 * under `nohup`, which detaches all three streams, keeps running. `nohup` also sets SIGHUP to be ignored, but that is
 * not enough, because Node resets ignored signals at startup.
 */
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { interruptedError } from '../diagnostics/command-error.ts'

export type StopSignal = 'SIGINT' | 'SIGTERM' | 'SIGHUP'

const SIGNALS: readonly StopSignal[] = ['SIGINT', 'SIGTERM', 'SIGHUP']
const SAME_PRESS_MS = 500

export class ShutdownSignal implements Disposable {
  /** Resolves with the first signal; never rejects. */
  readonly received: Promise<StopSignal>
  readonly #abort = new AbortController()
  readonly #listener: (signal: StopSignal) => void

  constructor() {
    const hasTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor))
    let firstAtMs: number | null = null
    const { promise, resolve } = Promise.withResolvers<StopSignal>()
    this.received = promise
    this.#listener = (signal) => {
      if (signal === 'SIGHUP' && !hasTerminal) return
      if (firstAtMs === null) {
        firstAtMs = performance.now()
        this.#abort.abort()
        resolve(signal)
      } else if (signal === 'SIGINT' && performance.now() - firstAtMs > SAME_PRESS_MS) {
        process.exit(128 + constants.signals[signal])
      }
    }
    for (const signal of SIGNALS) process.on(signal, this.#listener)
  }

  get signal(): AbortSignal {
    return this.#abort.signal
  }

  /** Returns `INTERRUPTED` in place of an error that a signal has caused, and otherwise the error itself. */
  explain(error: unknown, message: string, hint: string): unknown {
    return this.signal.aborted ? interruptedError(message, hint) : error
  }

  /** Restores the default action of the signals. */
  [Symbol.dispose](): void {
    for (const signal of SIGNALS) process.off(signal, this.#listener)
  }
}
