/**
 * Writes log lines to a file descriptor, and copes with a full disk and with a reader that is gone or has stalled.
 *
 * Logging never stops or blocks the broker. A line is written immediately or dropped; a later line reports how many
 * were dropped.
 *
 * Writes fail with ENOSPC on a full disk, possibly after part of the line; with EPIPE when a pipe's reader is gone; and
 * with EIO when a terminal is gone. An unread pipe or socket buffers about 64 KiB. After that, a blocking write hangs
 * and a non-blocking write fails with EAGAIN. pino's own destination is unsuitable, because it can throw write errors
 * at the caller and sleeps on EAGAIN.
 */
import { constants, openSync, writeSync } from 'node:fs'
import { isatty } from 'node:tty'

/** Interval between attempts to report dropped lines while nothing else is logged. */
const RETRY_MS = 1000
/** How long an exiting process waits to write its last line, ms. */
const LAST_LINE_WAIT_MS = 1000
const LAST_LINE_RETRY_MS = 10

const NEWLINE = 0x0a

/**
 * Formats the line that reports how many log lines were dropped.
 * @param reason a code such as `ENOSPC`.
 */
export type LossNotice = (lostCount: number, reason: string) => string

/** A destination for pino. Never throws. */
export class LogDestination {
  readonly #descriptor: number
  readonly #formatLossNotice: LossNotice
  #lostCount = 0
  #lastLostLine = ''
  #lastErrorCode = ''
  /** Set if part of a lost line was written, so that the next line must begin with a newline. */
  #hasPartialLine = false
  #retryTimer: NodeJS.Timeout | null = null

  /** @param to a file descriptor, or a path to append to. */
  constructor(to: number | string, notice: LossNotice) {
    this.#descriptor = typeof to === 'string' ? openSync(to, 'a') : nonBlockingDescriptor(to)
    this.#formatLossNotice = notice
  }

  /** @param line ends with a newline. */
  write(line: string): void {
    if (this.#reportLoss() && this.#tryWrite(line)) return
    this.#lostCount++
    this.#lastLostLine = line
    this.#retryTimer ??= setInterval(() => this.#reportLoss(), RETRY_MS).unref()
  }

  /**
   * Retries the last line for up to a second if the destination was full. pino calls this after a `fatal` line, which
   * is worth blocking for because the process is about to exit.
   */
  flushSync(): void {
    const pause = new Int32Array(new SharedArrayBuffer(4))
    const endMs = performance.now() + LAST_LINE_WAIT_MS
    while (this.#lostCount > 0 && this.#lastErrorCode === 'EAGAIN' && performance.now() < endMs) {
      Atomics.wait(pause, 0, 0, LAST_LINE_RETRY_MS)
      if (!this.#tryWrite(this.#lastLostLine)) continue
      this.#lostCount--
      this.#reportLoss()
      return
    }
  }

  /**
   * Writes a notice about dropped lines, if there are any.
   * @returns false if the notice could not be written.
   */
  #reportLoss(): boolean {
    if (this.#lostCount === 0) return true
    if (!this.#tryWrite(this.#formatLossNotice(this.#lostCount, this.#lastErrorCode))) return false
    this.#lostCount = 0
    this.#lastLostLine = ''
    if (this.#retryTimer !== null) clearInterval(this.#retryTimer)
    this.#retryTimer = null
    return true
  }

  #tryWrite(line: string): boolean {
    const bytes = Buffer.from(this.#hasPartialLine ? `\n${line}` : line)
    let written = 0
    try {
      let bytesWrittenNow: number
      do {
        bytesWrittenNow = writeSync(this.#descriptor, bytes, written)
        written += bytesWrittenNow
      } while (bytesWrittenNow > 0 && written < bytes.length)
    } catch (error) {
      this.#lastErrorCode = (error as NodeJS.ErrnoException).code ?? String(error)
    }
    if (written > 0) this.#hasPartialLine = bytes[written - 1] !== NEWLINE
    return written === bytes.length
  }
}

/**
 * Returns a non-blocking descriptor. Node makes pipes and sockets non-blocking when their stream is first created; a
 * terminal has to be reopened.
 */
function nonBlockingDescriptor(descriptor: number): number {
  if (descriptor === 1) void process.stdout
  if (descriptor === 2) void process.stderr
  if (process.platform !== 'linux' || !isatty(descriptor)) return descriptor
  try {
    const { O_WRONLY, O_NONBLOCK, O_NOCTTY } = constants
    return openSync(`/proc/self/fd/${descriptor}`, O_WRONLY | O_NONBLOCK | O_NOCTTY)
  } catch {
    return descriptor
  }
}
