/** Rejects options that Commander would parse and then discard without an error. */
import type { Command, Option } from 'commander'
import { usageError } from '../diagnostics/command-error.ts'

/** Adds the checks to a command and all its subcommands. */
export function rejectDroppedOptions(command: Command): void {
  for (const option of command.options) {
    if (option.required || option.optional) rejectRepetition(command, option)
  }
  command.hook('preSubcommand', rejectOptionsBeforeSubcommand)
  for (const subcommand of command.commands) rejectDroppedOptions(subcommand)
}

/** Rejects a second, different value for an option that keeps only the last one. */
function rejectRepetition(command: Command, option: Option): void {
  const texts = new Set<string>()
  // Commander's own listener runs first, so the option's value already includes `text`.
  command.on(`option:${option.name()}`, (text: string) => {
    const isRepetition = texts.size > 0 && !texts.has(text)
    texts.add(text)
    if (!isRepetition || collectsValues(command, option, text)) return
    throw usageError(`${option.long} is given more than once, but takes only one value`, 'give it only once')
  })
}

/** Whether the option's value has more entries than its last occurrence alone would produce. */
function collectsValues(command: Command, option: Option, lastText: string): boolean {
  const lastValue: unknown = option.parseArg?.(lastText, undefined)
  return entryCountOf(command.getOptionValue(option.attributeName())) > entryCountOf(lastValue)
}

function entryCountOf(value: unknown): number {
  return typeof value === 'object' && value !== null ? Object.keys(value).length : 0
}

/** In `broker --output json list`, the option belongs to `broker`, whose action does not run. */
function rejectOptionsBeforeSubcommand(command: Command, subcommand: Command): void {
  const given = command.options.find((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
  if (given === undefined) return
  throw usageError(
    `${given.long} has no effect before the subcommand ${subcommand.name()}`,
    `put the options after \`${command.name()} ${subcommand.name()}\``,
  )
}
