/** Rewrites the commands and options of other tools into ours. Arguments that are valid as they are never change. */
import type { Command, Option } from 'commander'
import { usageError } from '../diagnostics/command-error.ts'
import { COMMAND_ALIASES, MODES, OPTION_ALIASES, OPTION_REDIRECTIONS, REDIRECTIONS, VERBS } from './alias-table.ts'

/** Errors: `USAGE` with the right command, for one that has no exact equivalent. */
export function resolveAliases(program: Command, given: readonly string[]): string[] {
  let args = withCommandFirst(program, given)
  let [command, depth] = [program, 0]
  while (command.commands.length > 0) {
    const replaced = subcommandOf(command, args[depth]) ? null : replaceCommand(command, args, depth)
    if (replaced !== null) [args, command, depth] = [replaced, program, 0]
    const subcommand = subcommandOf(command, args[depth])
    if (subcommand === undefined) break
    command = subcommand
    depth++
  }
  return [...args.slice(0, depth), ...replaceOptions(command, args.slice(0, depth).join(' '), args.slice(depth))]
}

function subcommandOf(command: Command, word = ''): Command | undefined {
  return command.commands.find((each) => each.name() === word || each.aliases().includes(word))
}

function entryOf(table: Readonly<Record<string, string>>, name: string): string | undefined {
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** Moves options that precede the command behind its words. */
function withCommandFirst(program: Command, args: readonly string[]): string[] {
  if (!args[0]?.startsWith('-') || /^(-h|--help|-V|--version)$/.test(args[0])) return [...args]
  const mode = args.find((word) => entryOf(MODES, word) !== undefined)
  if (mode !== undefined) {
    const [name, ...words] = (mode === '-L' && args.includes('-t') ? 'topic describe' : MODES[mode]!).split(' ')
    const at = args.indexOf(mode)
    return words[0]?.startsWith('-')
      ? [name!, ...args.toSpliced(at, 1, ...words)]
      : [name!, ...words, ...args.toSpliced(at, 1)]
  }
  const followsOption = (index: number): boolean => /^-[^=]*$/.test(args[index - 1] ?? '')
  const at = args.findIndex(
    (word, index) => !followsOption(index) && (subcommandOf(program, word) ?? entryOf(COMMAND_ALIASES, word)),
  )
  if (at === -1) return [...args]
  const end = args.includes('--') ? args.indexOf('--') : args.length
  return [...args.slice(at, end), ...args.slice(0, at), ...args.slice(end)]
}

/** Returns all arguments, with another command in place of the unknown one at `depth`; null if there is none. */
function replaceCommand(parent: Command, args: readonly string[], depth: number): string[] | null {
  const [path, word = '', rest] = [args.slice(0, depth), args[depth], args.slice(depth + 1)]
  if (word === '' || word.startsWith('-')) {
    // Kafka's tools select a subcommand with an option, such as `--list`.
    const names = args
      .slice(depth)
      .map((each) => (each === '--reset-offsets' ? 'seek' : (/^--(.*)/.exec(each)?.[1] ?? '')))
    const at = depth === 0 || parent.options.length > 0 ? -1 : names.findIndex((name) => subcommandOf(parent, name))
    return at === -1 ? null : [...path, names[at]!, ...args.slice(depth).toSpliced(at, 1)]
  }
  const typed = [...path, word.replace(/^kafka-|\.sh$/g, '')].join(' ')
  const noun = entryOf(COMMAND_ALIASES, rest[0] ?? '')?.split(' ')[0] ?? rest[0]
  if (depth === 0 && VERBS.includes(word) && subcommandOf(parent, noun)?.commands.length)
    return [noun!, word, ...rest.slice(1)]
  const advice = entryOf(REDIRECTIONS, typed)
  if (advice !== undefined) throw usageError(`there is no command \`${typed}\``, advice)
  const alias = entryOf(COMMAND_ALIASES, typed)
  if (alias !== undefined) {
    if (typed === 'tail') return [alias, ...tailOptions(rest)]
    const target = subcommandOf(parent, alias)
    const isList = depth === 0 && typed.endsWith('s') && target !== undefined && !selectsSubcommand(target, rest)
    return [...alias.split(' '), ...(isList ? ['list'] : []), ...rest]
  }
  const alternatives = depth === 0 ? [] : (entryOf(COMMAND_ALIASES, `* ${word}`)?.split('|') ?? [])
  const name = alternatives.find((each) => subcommandOf(parent, each))
  return name === undefined ? null : [...path, name, ...rest]
}

function selectsSubcommand(command: Command, args: readonly string[]): boolean {
  const selects = (word: string): boolean =>
    /^(-h|--help|--reset-offsets)$/.test(word) || subcommandOf(command, word.replace(/^--/, '')) !== undefined
  return args[0]?.startsWith('-') === false || args.some(selects)
}

/** As in the Unix command, `-n 3` and `-3` are the number of last records, which is 10 by default. */
function tailOptions(given: readonly string[]): string[] {
  const args = given.flatMap((word, index) => {
    const [, count] =
      (/^-/.test(given[index - 1] ?? '') && given[index - 1] !== '-f' ? null : /^-n?(\d+)$/.exec(word)) ?? []
    return count !== undefined ? ['--tail', count] : ['-n', '--last'].includes(word) ? '--tail' : word
  })
  return args.some((word) => /^--tail(=|$)/.test(word)) ? args : ['--tail', '10', ...args]
}

function replaceOptions(command: Command, path: string, given: readonly string[]): string[] {
  const optionOf = (flag: string): Option | undefined => command.options.find(({ long }) => long === flag)
  const [positional, result, args] = [[] as string[], [] as string[], [...given]]
  for (let word = args.shift(); word !== undefined; word = args.shift()) {
    if (word === '--') return [...positional, ...result, word, ...args]
    const [, flag = word, inlineValue] = /^(--[^=]+)=(.*)$/s.exec(word) ?? /^(-[a-zA-Z])(.+)$/s.exec(word) ?? []
    const isKnown = optionOf(flag) !== undefined
    const value = inlineValue ?? args[0] ?? ''
    const isTemplate = flag === '-f' && value.includes('%')
    const advice = isKnown
      ? undefined
      : entryOf(OPTION_REDIRECTIONS, `${path} ${isTemplate ? '--reader-property' : flag}`)
    if (advice !== undefined) throw usageError(`\`${path}\` has no option ${flag}`, advice)
    const replacement = isKnown
      ? undefined
      : entryOf(OPTION_ALIASES, flag === '-o' && value === 'json' ? '--output' : flag)
          ?.split('|')
          .find((each) => each === '' || (each === '<>' ? takesArgument(command, flag) : optionOf(each.split(' ')[0]!)))
    if (replacement === undefined) {
      result.push(word, ...args.splice(0, optionOf(word)?.required ? 1 : 0))
      continue
    }
    if (inlineValue !== undefined) args.unshift(inlineValue)
    if (replacement === '<>') positional.push(...args.splice(0, 1))
    else if (replacement === '--from' && /^-\d+$/.test(args[0] ?? '') && optionOf('--tail-each'))
      result.push('--tail-each', args.shift()!.slice(1))
    else if (replacement === '--from' && value.endsWith(':end'))
      result.push('--from', args.shift()!.slice(0, -':end'.length) || 'earliest')
    else if (replacement === '--from' && /^[se]@/.test(value))
      result.push(value[0] === 's' ? '--from' : '--until', args.shift()!.slice(1))
    else if (replacement === '--follow' && isTemplate) result.push('--format', templateOf(args.shift()!))
    else if (replacement !== '')
      result.push(...replacement.split(' '), ...args.splice(0, optionOf(replacement)?.required ? 1 : 0))
  }
  return [...positional, ...result]
}

/** Whether the command's first argument is what the option names. */
function takesArgument(command: Command, flag: string): boolean {
  const name = command.registeredArguments[0]?.name() ?? ''
  const kind = name === 'name' ? command.parent?.name() : name
  return flag === '--name' ? name === 'name' : kind === (['-g', '--group'].includes(flag) ? 'group' : 'topic')
}

/** kcat's `%s` is the value. */
function templateOf(text: string): string {
  return text.replace(/%./g, (field) => ({ '%s': '%v', '%S': '%V' })[field] ?? field)
}
