/** Reports how to continue after a command that stopped in the middle of its input. */

import { isStratalogError, StratalogError } from '@stratalog/client'
import { formatCount } from '@stratalog/proto'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import type { InputPosition } from '../input/input-line-map.ts'
import { formatOf, type InputOptions } from '../input/input-options.ts'
import { type InputSource, STANDARD_INPUT } from './input-source.ts'

/**
 * Adds to an error the input line up to which all records are acknowledged, and the CLI options that resume after it.
 */
export function withResumeHint(
  error: unknown,
  acknowledgedPosition: InputPosition | null,
  inputs: readonly InputSource[],
  options: Partial<InputOptions> & { readonly acks?: string },
): unknown {
  if (!(error instanceof CommandError) && !isStratalogError(error)) return error
  const { acks, skipLines = 0 } = options
  const { code, message, metadata } = error
  const { inputIndex, lineNumber } = acknowledgedPosition ?? { inputIndex: 0, lineNumber: skipLines }
  const file = inputs[inputIndex]?.name ?? null
  const unit = ['json', 'json-array'].includes(formatOf(options, file)) ? 'item' : 'line'
  const line = `${unit} ${formatCount(lineNumber)}${inputs.length > 1 ? ` of ${file ?? 'standard input'}` : ''}`
  const deliveryVerb = acks === 'none' ? 'sent' : 'acknowledged'
  const isNothingAcknowledged = acknowledgedPosition === null
  const progressText = isNothingAcknowledged
    ? `nothing is ${deliveryVerb}`
    : `everything up to ${line} is ${deliveryVerb}`
  const remainingFileOptions = inputs
    .slice(inputIndex)
    .map(({ name }) => `--file ${name === null ? STANDARD_INPUT : shellQuote(name)} `)
  const inputText = inputs.length > 1 ? remainingFileOptions.join('') : 'the same input and '
  const resume = lineNumber === 0 ? 'run the command again' : `resume with ${inputText}--skip-lines ${lineNumber}`
  const hint = error.hint === '' ? resume : `${error.hint.replace(/\.$/, '')}; ${resume}`
  const details = { ...metadata, acknowledgedLine: String(lineNumber), ...(file === null ? {} : { file }) }
  const text =
    code === 'INTERRUPTED'
      ? `${message} after ${line}: ${isNothingAcknowledged ? progressText : `everything up to there is ${deliveryVerb}`}`
      : `${message}; ${progressText}`
  if (error instanceof CommandError) return new CommandError(error.code, text, hint, error.exitStatus, details)
  return new StratalogError(error.code, text, { cause: error, hint, metadata: details })
}
