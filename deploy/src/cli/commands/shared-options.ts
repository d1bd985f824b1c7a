/** Options and parsers that several commands share. */
import { parseDuration } from '@stratalog/proto'
import { type Command, InvalidArgumentError, Option } from 'commander'

export const BROKER_ID_MAX = 65_535
export const brokerIdArgument: (text: string) => number = integerArgument(0, BROKER_ID_MAX)

/**
 * Returns a function that turns the name of a module's export into a command action. The module is loaded only when the
 * command runs, which keeps `--help` fast.
 */
export function lazyActions<Module>(
  load: () => Promise<Module>,
): (name: keyof Module) => (...args: unknown[]) => Promise<void> {
  return (name) =>
    async (...args) => {
      const action = (await load())[name] as (...args: unknown[]) => Promise<void>
      await action(...args)
    }
}

/** Adds a subcommand, which inherits its parent's settings such as error handling, and returns it. */
export function subcommand(parent: Command, nameAndArguments: string, description: string): Command {
  return parent.command(nameAndArguments).description(description).helpCommand(false)
}

/** Adds a subcommand that prints a result without connecting to a cluster, and returns it. */
export function localSubcommand(parent: Command, nameAndArguments: string, description: string): Command {
  return withOutputOption(subcommand(parent, nameAndArguments, description))
}

/** Adds a subcommand that connects to a cluster, and returns it. */
export function clusterSubcommand(parent: Command, nameAndArguments: string, description: string): Command {
  return withClusterOptions(subcommand(parent, nameAndArguments, description))
}

export function withClusterOptions(command: Command): Command {
  command
    .option(
      '--bootstrap <addresses>',
      'bootstrap brokers, HOST:PORT[,...] (or STRATALOG_BOOTSTRAP; default 127.0.0.1:9400)',
    )
    .option('--timeout <ms>', 'timeout of each request', integerArgument(1, 3_600_000))
  return withSecurityOptions(withOutputOption(command))
}

/** Adds the TLS and authentication options. None takes a password, as any local user can read process arguments. */
function withSecurityOptions(command: Command): Command {
  return withOptionGroup(command, 'Options for secured clusters:', [
    ['--profile <file>', 'profile name, or a connection file as written by `security init` (or STRATALOG_PROFILE)'],
    ['--tls-ca <file>', 'CA certificate; `system` for the CAs that Node trusts; `none` to log in without TLS'],
    ['--tls-cert <file>', 'client certificate for mTLS'],
    ['--tls-key <file>', 'private key of the client certificate'],
    ['--login <user>', 'user to authenticate as'],
    ['--password-file <file>', "file containing the user's password"],
    ['--token-file <file>', 'file containing an authentication token'],
  ])
}

/** Adds options that the help lists under their own heading. */
export function withOptionGroup(command: Command, heading: string, options: readonly [string, string][]): Command {
  for (const [flags, description] of options) command.addOption(new Option(flags, description).helpGroup(heading))
  return command
}

function withOutputOption(command: Command): Command {
  return command.addOption(choice('--output <format>', 'format of results and errors', ['table', 'json', 'jsonl']))
}

export function withJsonOption(command: Command): Command {
  return command.addOption(new Option('--json', 'the same as --output json').implies({ output: 'json' }))
}

/** Creates an option with fixed choices. The first choice is the default. */
export function choice(flags: string, description: string, choices: readonly string[]): Option {
  return new Option(flags, description).choices(choices).default(choices[0])
}

/** Creates an option whose value is a duration in ms. The default is text, such as `10s`. */
export function durationOption(flags: string, description: string, defaultText: string): Option {
  return new Option(flags, description).argParser(durationArgument).default(durationArgument(defaultText), defaultText)
}

/** Returns a parser for an integer from `min` to `max`, both inclusive. */
export function integerArgument(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value) || value < min || value > max) {
      throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.`)
    }
    return value
  }
}

/** Parses a duration into ms. */
export function durationArgument(text: string): number {
  const durationMs = parseDuration(text)
  if (durationMs === null) throw new InvalidArgumentError('It must be a duration such as 500ms, 90s, 15m, 2h or 1d.')
  return durationMs
}

export function positiveNumberArgument(text: string): number {
  const value = Number(text)
  if (!/^\d+(\.\d+)?$/.test(text) || value <= 0) throw new InvalidArgumentError('It must be a number above 0.')
  return value
}

/** Parses a size of at least 1 byte, such as `65536`, `64MiB`, `1.5g` or `10MB`. */
export function byteCountArgument(text: string): number {
  const [, amount = '', prefix = '', suffix = ''] = /^(\d+(?:\.\d+)?)\s*(?:([kmgt])(i?b)?|b)?$/i.exec(text) ?? []
  const base = suffix.toLowerCase() === 'b' ? 1000 : 1024
  const bytes = Math.round(Number(amount) * base ** '-kmgt'.indexOf(prefix.toLowerCase() || '-'))
  if (amount === '' || !Number.isSafeInteger(bytes) || bytes < 1) {
    throw new InvalidArgumentError('It must be a number of bytes above 0, such as 65536, 64MiB or 1.5g.')
  }
  return bytes
}

export function integerListArgument(min: number, max: number): (text: string, previous?: number[]) => number[] {
  const parse = integerArgument(min, max)
  return (text, previous = []) => [...previous, parse(text)]
}

/** Parses `key=value`. The value may be empty or contain `=`. A key cannot have two different values. */
export function pairArgument(text: string, previous: Record<string, string> = {}): Record<string, string> {
  const at = text.indexOf('=')
  if (at < 1) throw new InvalidArgumentError('It must be key=value.')
  const [key, value] = [text.slice(0, at), text.slice(at + 1)]
  if (Object.hasOwn(previous, key) && previous[key] !== value) {
    throw new InvalidArgumentError(`${key} is given more than once, but takes only one value.`)
  }
  return { ...previous, [key]: value }
}

/** Collects the values of a repeatable option. */
export function listArgument(text: string, previous: string[] = []): string[] {
  return [...previous, text]
}

/** Returns a parser for a repeatable option whose values must be among `choices`. */
export function choiceListArgument<Choice extends string>(
  choices: readonly Choice[],
): (text: string, previous?: Choice[]) => Choice[] {
  return (text, previous = []) => {
    const choice = choices.find((each) => each === text)
    if (choice === undefined) throw new InvalidArgumentError(`It must be one of ${choices.join(', ')}.`)
    return [...previous, choice]
  }
}

/** Parses broker ids that are separated by commas. */
export function brokerListArgument(text: string): number[] {
  if (!/^[\d\s,-]+$/.test(text)) throw new InvalidArgumentError('It must be a list of broker ids, such as 2,3.')
  const ids = text.split(',').map((id) => integerArgument(0, 0xffff)(id.trim()))
  if (new Set(ids).size !== ids.length) throw new InvalidArgumentError('Broker ids must be unique.')
  return ids
}
