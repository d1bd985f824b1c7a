/**
 * Converts any error to an exit status and a text for standard error. The text is `error: CODE: message` followed by
 * `hint: what to do`, or one line of JSON. An unexpected error is a defect, so its text includes the stack.
 */

import { StratalogError, shortText } from '@stratalog/proto'
import type { CommandErrorCode } from '@stratalog/proto/diagnostic-codes'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS, exitStatusOf } from '../../diagnostics/exit-status.ts'
import type { OutputFormat } from './printer.ts'

/** Longer messages, which may quote large input, are shortened. The limit fits a list of all configuration errors. */
const MESSAGE_LENGTH_MAX = 16_000

/** In other messages, a line break comes from a name, and could forge a line. */
const MULTI_LINE_CODES = ['CONFIG_INVALID', 'QUERY_FAILED', 'UNEXPECTED']

export interface Failure {
  readonly code: string
  readonly message: string
  readonly hint: string
  readonly retriable: boolean
  readonly metadata: Readonly<Record<string, string>>
  readonly exitStatus: number
  /** Only for unexpected errors. */
  readonly stack?: string
}

export function describeFailure(thrown: unknown): Failure {
  if (thrown instanceof StratalogError) {
    const { code, message, hint, retriable, metadata } = thrown
    return { code, message, hint, retriable, metadata, exitStatus: exitStatusOf(code) }
  }
  // An aggregate such as SendBatchError keeps its own message, which has the number of failed records.
  if (thrown instanceof AggregateError && thrown.errors[0] instanceof StratalogError) {
    return { ...describeFailure(thrown.errors[0]), message: thrown.message }
  }
  if (thrown instanceof CommandError) {
    const { code, message, hint, exitStatus, metadata } = thrown
    return { code, message, hint, retriable: false, metadata, exitStatus }
  }
  if (thrown instanceof Error) {
    const knownFields = knownErrorFields(thrown)
    if (knownFields !== null) {
      return { ...knownFields, message: thrown.message, retriable: false, metadata: {} }
    }
  }
  const error = thrown instanceof Error ? thrown : new Error(String(thrown))
  return {
    code: 'UNEXPECTED' satisfies CommandErrorCode,
    message: error.message,
    hint: 'this is a bug: please report it with the lines above',
    retriable: false,
    metadata: {},
    exitStatus: EXIT_STATUS.failure,
    ...(error.stack === undefined ? {} : { stack: error.stack }),
  }
}

/** Formats a failure for standard error. The result ends with a newline. */
export function renderFailure(failure: Failure, format: OutputFormat): string {
  const message = shortText(failure.message, MESSAGE_LENGTH_MAX)
  if (format !== 'table') {
    const { stack: _, exitStatus, ...rest } = { ...failure, message }
    return `${JSON.stringify({ error: { ...rest, exitStatus } })}\n`
  }
  const stack = failure.stack === undefined ? '' : `${failure.stack}\n`
  const text = MULTI_LINE_CODES.includes(failure.code) ? message : escapeLine(message)
  return `${stack}error: ${failure.code}: ${text}\nhint: ${escapeLine(failure.hint)}\n`
}

/** Extracts the code, hint and exit status from an error of a Stratalog package; `null` for any other error. */
function knownErrorFields(error: Error): { code: string; hint: string; exitStatus: number } | null {
  if (!('code' in error) || typeof error.code !== 'string') return null
  if (!('hint' in error) || typeof error.hint !== 'string') return null
  const status = 'exitStatus' in error && typeof error.exitStatus === 'number' ? error.exitStatus : EXIT_STATUS.failure
  return { code: error.code, hint: error.hint, exitStatus: status }
}
