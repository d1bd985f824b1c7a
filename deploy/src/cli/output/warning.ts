/** Prints warnings on standard error. The command continues. */

import { escapeLine } from '@stratalog/proto/terminal-text'
import type { Warning } from '../../diagnostics/warning.ts'
import type { OutputFormat } from './printer.ts'
import { writeDiagnostic } from './standard-streams.ts'

/** Prints `warning: CODE: message` and `hint: ...` in the table format, and a line of JSON in any other format. */
export function printWarning({ code, message, hint }: Warning, format: OutputFormat): void {
  // Clear any progress line.
  if (process.stderr.isTTY && format === 'table') process.stderr.write('\r\u001b[K')
  const text = `warning: ${code}: ${escapeLine(message)}\nhint: ${escapeLine(hint)}\n`
  writeDiagnostic(format === 'table' ? text : `${JSON.stringify({ warning: { code, message, hint } })}\n`)
}

/**
 * Prints how the time options were interpreted, so that the user sees which time zone was assumed.
 * @param times one text per option, such as `--from is 2026-01-31T00:00:00+09:00`; `null` if its value is not a time.
 */
export function printResolvedTimes(
  times: readonly (string | null)[],
  { quiet, output }: { readonly quiet?: boolean | undefined; readonly output: OutputFormat },
): void {
  const given = times.filter((time) => time !== null)
  if (given.length > 0 && quiet !== true && output === 'table') writeDiagnostic(`${given.join(', ')}\n`)
}
