/** Reports how to continue after a command that stopped in the middle of its input. */

import { isStratalogError, StratalogError } from '@stratalog/client'
import { formatCount } from '@stratalog/proto'
import { CommandError } from '../command-error.ts'
import type { InputPosition } from '../input/input-ledger.ts'
import { type InputSource, STANDARD_INPUT } from './input-source.ts'

/**
 * Extends an error with the line up to which all records are acknowledged, and the options to resume after that line.
 */
export function withResumeHint(
  error: unknown,
  acknowledgedPosition: InputPosition | null,
  inputs: readonly InputSource[],
  { acks, skipLines = 0 }: { readonly acks?: string; readonly skipLines?: number },
): unknown {
  if (!(error instanceof CommandError) && !isStratalogError(error)) return error
  const { code, message, metadata } = error
  const { inputIndex, lineNumber } = acknowledgedPosition ?? { inputIndex: 0, lineNumber: skipLines }
  const file = inputs[inputIndex]?.name ?? null
  const line = `line ${formatCount(lineNumber)}${inputs.length > 1 ? ` of ${file ?? 'standard input'}` : ''}`
  const done = acks === 'none' ? 'sent' : 'acknowledged'
  const isNothing = acknowledgedPosition === null
  const reached = isNothing ? `nothing is ${done}` : `everything up to ${line} is ${done}`
  const rest = inputs.slice(inputIndex).map(({ name }) => `--file ${name ?? STANDARD_INPUT} `)
  const same = inputs.length > 1 ? rest.join('') : 'the same input and '
  const resume = lineNumber === 0 ? 'start again' : `resume with ${same}--skip-lines ${lineNumber}`
  const hint = error.hint === '' ? resume : `${error.hint.replace(/\.$/, '')}; ${resume}`
  const details = { ...metadata, acknowledgedLine: String(lineNumber), ...(file === null ? {} : { file }) }
  const text =
    code === 'INTERRUPTED'
      ? `${message} after ${line}: ${isNothing ? reached : `everything up to there is ${done}`}`
      : `${message}; ${reached}`
  if (error instanceof CommandError) return new CommandError(error.code, text, hint, error.exitStatus, details)
  return new StratalogError(error.code, text, { cause: error, hint, metadata: details })
}
