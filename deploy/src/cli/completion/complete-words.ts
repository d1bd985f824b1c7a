/**
 * Computes the candidates for shell completion from the CLI's command definitions.
 *
 * It performs no I/O except through the callback `namesOf`, which looks up names such as a cluster's topics and groups.
 */
import type { Argument, Command, Option } from 'commander'

/** Kinds of names that are looked up in the cluster or on disk. */
export type NameKind = 'topics' | 'tables' | 'groups' | 'queues' | 'subjects' | 'profiles'

/** Options given so far, by commander's names for them. */
export type GivenOptions = Readonly<Record<string, string>>

/** A special candidate that makes the shell complete file names. */
export const COMPLETE_FILES = ':files'

/**
 * Matches the candidates that are safe to offer. The filter is needed because a group id can contain shell
 * metacharacters.
 */
const SHELL_SAFE = /^[\w.:@%+,/=-]+$/

interface ParseState {
  readonly command: Command
  /** Options and arguments so far. */
  readonly options: GivenOptions
  readonly argumentCount: number
  /** The option whose value comes next, or null. */
  readonly pendingOption: Option | null
}

/** @param words the command line after the program name; the last word is being typed and may be empty. */
export async function completeWords(
  program: Command,
  words: readonly string[],
  namesOf: (kind: NameKind, options: GivenOptions) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const partialWord = words.at(-1) ?? ''
  const { command, options, argumentCount, pendingOption } = parseStateAfter(program, words.slice(0, -1))
  const matching = (candidates: readonly string[]): string[] =>
    candidates.filter((each) => each.startsWith(partialWord) && SHELL_SAFE.test(each))
  const valuesOf = async (
    choices: readonly string[] | undefined,
    kind: NameKind | 'files' | null,
  ): Promise<string[]> => {
    if (choices !== undefined) return matching(choices)
    if (kind === null) return []
    return kind === 'files' ? [COMPLETE_FILES] : matching(await namesOf(kind, options))
  }
  if (pendingOption !== null) {
    const found = await valuesOf(pendingOption.argChoices, kindOfOption(pendingOption))
    return found.length === 0 && pendingOption.long === '--profile' ? [COMPLETE_FILES] : found
  }
  if (partialWord.startsWith('-')) {
    return matching(command.options.flatMap((option) => (option.hidden || !option.long ? [] : [option.long])))
  }
  const subcommands = argumentCount > 0 ? [] : command.commands.filter((each) => !isHidden(each))
  const argument = argumentAt(command, argumentCount)
  const values = argument === undefined ? [] : await valuesOf(argument.argChoices, kindOfArgument(command, argument))
  return [...matching(subcommands.map((each) => each.name())), ...values]
}

function parseStateAfter(program: Command, words: readonly string[]): ParseState {
  let command = program
  let argumentCount = 0
  let pending: Option | null = null
  const options: Record<string, string> = {}
  for (const word of words) {
    if (pending !== null) {
      options[pending.attributeName()] = word
      pending = null
    } else if (word.startsWith('-')) {
      const [name, value] = word.split(/=(.*)/s, 2)
      const option = command.options.find(({ long, short }) => long === name || short === name)
      if (option !== undefined && value !== undefined) options[option.attributeName()] = value
      else if (option?.required || option?.optional) pending = option
    } else {
      const next = argumentCount > 0 ? undefined : command.commands.find((each) => each.name() === word)
      if (next === undefined) argumentCount++
      else command = next
    }
  }
  return { command, options, argumentCount, pendingOption: pending }
}

/** Reads a private field, because Commander has no public API that tells whether a command is hidden. */
function isHidden(command: Command): boolean {
  return (command as unknown as { _hidden?: boolean })._hidden === true
}

function argumentAt({ registeredArguments }: Command, count: number): Argument | undefined {
  const last = registeredArguments.at(-1)
  return registeredArguments[count] ?? (last?.variadic ? last : undefined)
}

function kindOfOption({ long, flags }: Option): NameKind | 'files' | null {
  if (long === '--topic' || long === '--into') return 'topics'
  if (long === '--group') return 'groups'
  if (long?.endsWith('-subject')) return 'subjects'
  if (long === '--profile') return 'profiles'
  return /<(file|dir|dir-or-url|folder|path)>/.test(flags) ? 'files' : null
}

function kindOfArgument(command: Command, argument: Argument): NameKind | 'files' | null {
  const name = argument.name()
  if (name === 'topic' || name === 'topics') return command.parent?.name() === 'table' ? 'tables' : 'topics'
  if (name === 'group') return 'groups'
  if (name === 'subject') return 'subjects'
  if (/^(file|path|dir|folder)s?$/.test(name)) return 'files'
  if (name !== 'name' || command.name() === 'create' || command.name() === 'add') return null
  const kinds: Readonly<Record<string, NameKind>> = {
    topic: 'topics',
    queue: 'queues',
    profile: 'profiles',
  }
  return kinds[command.parent?.name() ?? ''] ?? null
}
