/**
 * Notices are warnings about background problems, which no call returns as an error. They go to the client's logger,
 * or are emitted as process warnings if there is no logger.
 *
 * `reportOnce` suppresses repeats of the same message about the same subject. A subject is a key that identifies one
 * ongoing problem.
 */
import type { NoticeCode } from '@stratalog/proto/diagnostic-codes'
import { type Logger, SILENT_LOGGER } from './logger.ts'

export type { NoticeCode }

export interface Notice {
  /** Becomes the `code` of Node's `warning` event. */
  readonly code: NoticeCode
  readonly message: string
  /** The suggested action. */
  readonly hint: string
  /** Further fields for a logger. */
  readonly details?: object
}

/** Maximum subjects to remember. Beyond it, the oldest is forgotten and may be reported again. */
const SUBJECTS_MAX = 1_000
/** The shortest time between two process warnings about events of one kind. */
const RECURRING_INTERVAL_MS = 10_000

export class Notices {
  readonly #logger: Logger
  /** Last message by subject. */
  readonly #reported = new Map<string, string>()
  readonly #recurring = new Map<NoticeCode, { readonly reportedMs: number; omittedCount: number }>()

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** Whether the application has configured a logger. */
  get hasLogger(): boolean {
    return this.#logger !== SILENT_LOGGER
  }

  /**
   * Reports the notice, even if it was reported before. Without a logger, Node prints it unless `--no-warnings` is set.
   */
  report({ code, message, hint, details = {} }: Notice): void {
    if (this.hasLogger) this.#logger.warn({ code, hint, ...details }, message)
    else process.emitWarning(message, { type: 'StratalogWarning', code, detail: hint })
  }

  /**
   * Reports the notice unless the last one about this subject had the same message.
   * @returns whether it was reported.
   */
  reportOnce(subject: string, notice: Notice): boolean {
    if (this.#reported.get(subject) === notice.message) return false
    this.#reported.delete(subject)
    this.#reported.set(subject, notice.message)
    const [oldest = subject] = this.#reported.keys()
    if (this.#reported.size > SUBJECTS_MAX) this.#reported.delete(oldest)
    this.report(notice)
    return true
  }

  /**
   * Reports an event that can occur for every record. A logger receives each, with `logMessage` as its text. Without a
   * logger, events of the same code are only counted for 10 seconds after a warning.
   */
  reportRecurring(logMessage: string, notice: Notice): void {
    if (this.hasLogger) {
      this.report({ ...notice, message: logMessage })
      return
    }
    const last = this.#recurring.get(notice.code)
    const nowMs = performance.now()
    if (last !== undefined && nowMs - last.reportedMs < RECURRING_INTERVAL_MS) {
      last.omittedCount++
      return
    }
    this.#recurring.set(notice.code, { reportedMs: nowMs, omittedCount: 0 })
    const omitted = last?.omittedCount ? ` (and ${last.omittedCount} more since the last warning)` : ''
    const hint = `${notice.hint} This warning appears at most every 10 s; a \`logger\` receives every case.`
    this.report({ ...notice, message: `${notice.message}${omitted}`, hint })
  }

  /** Marks the subject's problem as resolved, and logs `message` if the problem was reported. */
  settle(subject: string, message: string, details: object = {}): void {
    if (this.#reported.delete(subject)) this.#logger.info(details, message)
  }
}

/** A likely mistake in the application; reported once. */
export interface ClientWarning {
  /** `TIMESTAMP_UNIT`: timestamps give implausible dates, so they are probably not in milliseconds. */
  readonly code: 'TIMESTAMP_UNIT'
  readonly message: string
  /** The suggested action. */
  readonly hint: string
  readonly topic: string
}
