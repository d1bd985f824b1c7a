/** Declares subcommands, and the options that several of them share. */
import { type Command, Option } from 'commander'
import { durationArgument, integerArgument } from './argument-parsers.ts'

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
