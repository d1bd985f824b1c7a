/** The output of `stratalog sql` on standard error: progress, warnings, and what was read. */
import { formatCount, pluralize } from '@stratalog/proto'
import type { Warning } from '../../diagnostics/warning.ts'
import type { ReadReport, Reporter } from '../../sql/reporter.ts'
import type { OutputFormat } from '../output/failure.ts'
import { ProgressLine, progressBar } from '../output/progress.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { printWarning } from '../output/warning.ts'

export interface ReportOptions {
  readonly output: OutputFormat
  readonly quiet?: true
  readonly verbose?: true
}

const PROGRESS_INTERVAL_MS = 200

export class TerminalReporter implements Reporter {
  readonly #options: ReportOptions
  readonly #line: ProgressLine
  /** The codes of the printed warnings, by message. */
  readonly #printedWarnings = new Map<string, string>()

  constructor(options: ReportOptions) {
    this.#options = options
    this.#line = new ProgressLine(process.stderr, options.output)
  }

  showReading(topic: string, totalBytes: number, bytesRead: () => number): Disposable {
    return this.#show((elapsedMs) => {
      const bytes = Math.min(bytesRead(), totalBytes)
      const share = totalBytes === 0 ? 1 : bytes / totalBytes
      const bytesPerSecond = (1000 * bytes) / elapsedMs
      const timeLeftMs = bytes === 0 ? null : (elapsedMs * (totalBytes - bytes)) / bytes
      const amount = `${formatBytes(bytes)} of ${formatBytes(totalBytes)}, ${formatBytes(bytesPerSecond)}/s`
      const timeLeftText = timeLeftMs === null ? '' : `, ${formatDuration(timeLeftMs)} left`
      const data = { phase: 'read', topic, share, bytes, totalBytes, bytesPerSecond, timeLeftMs, elapsedMs }
      this.#line.show(`${progressBar(share)}  reading ${topic}: ${amount}${timeLeftText}`, data)
    })
  }

  showRunning(currentShare: () => number): Disposable {
    return this.#show((elapsedMs) => {
      const share = currentShare()
      const data = { phase: 'query', share, elapsedMs }
      this.#line.show(`${progressBar(share)}  running the query, ${formatDuration(elapsedMs)}`, data)
    })
  }

  /** Prints each warning only once. */
  warn(warning: Warning): void {
    if (!this.#printedWarnings.has(warning.message)) printWarning(warning, this.#options.output)
    this.#printedWarnings.set(warning.message, warning.code)
  }

  hasWarned(code: string): boolean {
    return [...this.#printedWarnings.values()].includes(code)
  }

  reportRead(read: ReadReport): void {
    const { verbose, output } = this.#options
    if (verbose === true) writeDiagnostic(`${output === 'table' ? readText(read) : JSON.stringify({ read })}\n`)
  }

  #show(draw: (elapsedMs: number) => void): Disposable {
    const startMs = performance.now()
    const timer = setInterval(() => this.#options.quiet ?? draw(performance.now() - startMs), PROGRESS_INTERVAL_MS)
    return {
      [Symbol.dispose]: () => {
        clearInterval(timer)
        this.#line.stop()
      },
    }
  }
}

function readText({ topic, table, log }: ReadReport): string {
  const parts: string[] = []
  if (table !== null) {
    const total = pluralize(table.totalFileCount, 'table file')
    parts.push(`${formatCount(table.fileCount)} of ${total} (${formatBytes(table.bytes)})`)
  }
  const offsets = `${formatCount(log.offsetCount)} of ${pluralize(log.totalOffsetCount, 'log offset')}`
  parts.push(`${offsets} in ${pluralize(log.partitions.length, 'partition')} (${formatBytes(log.bytes)})`)
  if (log.sampleOffsetCount > 0) parts.push(`${pluralize(log.sampleOffsetCount, 'offset')} to find the columns`)
  return `${topic}: read ${parts.join(', ')}`
}
