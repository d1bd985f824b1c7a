/** Progress of a command on standard error. */

import { formatCount, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import type { OutputFormat } from './printer.ts'
import { formatBytes, formatRate } from './quantity.ts'

const LOG_INTERVAL_MS = 10_000
const JSON_INTERVAL_MS = 1_000
const BAR_WIDTH = 24

/**
 * A progress line that is rewritten in place on a terminal. Elsewhere it is printed every 10 s, or every second as
 * JSON.
 */
export class ProgressLine implements Disposable {
  readonly #format: OutputFormat
  readonly #isQuiet: boolean
  #printedAtMs: number = performance.now()
  #isDrawn = false

  constructor(format: OutputFormat, isQuiet = false) {
    this.#format = format
    this.#isQuiet = isQuiet
  }

  /**
   * May be called at any rate.
   * @param data the progress for JSON output.
   */
  show(line: string, data: unknown = null): void {
    if (this.#isQuiet) return
    if (process.stderr.isTTY && this.#format === 'table') {
      this.#isDrawn = true
      process.stderr.write(`\r${escapeLine(line)}\u001b[K`)
      return
    }
    const intervalMs = this.#format === 'table' ? LOG_INTERVAL_MS : JSON_INTERVAL_MS
    if (performance.now() - this.#printedAtMs < intervalMs) return
    this.#printedAtMs = performance.now()
    process.stderr.write(`${escapeLine(this.#format === 'table' ? line : JSON.stringify({ progress: data }))}\n`)
  }

  /** Clears the line on a terminal. */
  stop(): void {
    if (this.#isDrawn) process.stderr.write('\r\u001b[K')
    this.#isDrawn = false
  }

  [Symbol.dispose](): void {
    this.stop()
  }
}

/** Draws a bar and a percentage for a share of 0..1. */
export function progressBar(share: number): string {
  const bar = '#'.repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, '.')
  return `[${bar}] ${String(Math.floor(share * 100)).padStart(3)} %`
}

/** The progress of `stratalog produce`. `totalBytes` is `null` for standard input. */
export interface ProduceProgress {
  readonly recordCount: number
  readonly bytes: number
  readonly totalBytes: number | null
  /** Shown so that the user notices when input is being read but the cluster accepts none of it. */
  readonly acknowledgedCount: number
}

export function formatProduceProgress(progress: ProduceProgress, elapsedMs: number): string {
  const { recordCount, bytes, totalBytes, acknowledgedCount } = progress
  const totalText = totalBytes
    ? ` of ${formatBytes(totalBytes)} (${Math.min(100, Math.floor((100 * bytes) / totalBytes))} %)`
    : ''
  const rate = formatRate(recordCount, bytes, elapsedMs)
  return `read ${pluralize(recordCount, 'record')}, ${formatBytes(bytes)}${totalText}, ${rate}; ${formatCount(acknowledgedCount)} acknowledged`
}
