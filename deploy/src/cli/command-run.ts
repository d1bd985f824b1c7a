/**
 * One CLI invocation: parses the arguments, runs the action, and converts a failure into a message and an exit status.
 */

import { CommanderError } from 'commander'
import { usageError } from '../diagnostics/command-error.ts'
import { DESTRUCTIVE } from './alias-table.ts'
import { resolveAliases } from './aliases.ts'
import { writeDiagnostic } from './output/standard-streams.ts'
import { createProgram } from './program.ts'

export class CommandRun {
  #args: readonly string[]
  /** The exit status of the first failure. Later failures are consequences of it, and are not printed. */
  #failureStatus: Promise<number> | null = null

  /** @param args the command-line arguments, without the program's name. */
  constructor(args: readonly string[]) {
    this.#args = args
  }

  /** Resolves with the exit status; never rejects. */
  async start(): Promise<number> {
    try {
      const program = createProgram()
      this.#args = resolveAliases(program, this.#args)
      await program.parseAsync(this.#args, { from: 'user' })
      return (await this.#failureStatus) ?? 0
    } catch (thrown) {
      if (!(thrown instanceof CommanderError)) return await this.fail(thrown)
      return thrown.exitCode === 0 ? 0 : await this.fail(fromCommander(thrown))
    }
  }

  /**
   * Prints a failure on standard error.
   * @returns the exit status of the first failure.
   */
  fail(thrown: unknown): Promise<number> {
    this.#failureStatus ??= this.#print(thrown)
    return this.#failureStatus
  }

  async #print(thrown: unknown): Promise<number> {
    const { describeFailure, renderFailure } = await import('./output/failure.ts')
    const failure = describeFailure(thrown)
    writeDiagnostic(renderFailure(failure, this.#wantsJson() ? 'json' : 'table'))
    return failure.exitStatus
  }

  /**
   * Whether JSON output was requested. Checks the raw arguments, because a failure may occur before they are parsed.
   */
  #wantsJson(): boolean {
    if (['bucket', 'key', 'schema', 'sql', 'table'].includes(this.#args[0] ?? '') && this.#args.includes('--json'))
      return true
    return /(^| )--output[ =]jsonl?( |$)/.test(this.#args.join(' '))
  }
}

/** Converts Commander's usage error, which has exit code 1 and several lines, to a one-line error with status 2. */
function fromCommander(error: CommanderError): Error {
  const help = 'run the command with --help for its options'
  if (error.code === 'commander.help') return usageError('no command given', help)
  const message = error.message.replace(/\n\(Did you mean (?:one of )?(.*)\?\)/, (suggestion, names: string) =>
    names.split(', ').some((name) => DESTRUCTIVE.test(name)) ? '' : suggestion,
  )
  return usageError(withoutStrayValues(message.replace(/^error: /, '').replaceAll('\n', ' ')), help)
}

/** Removes the values that belong to no option or argument, because they may be passwords. */
function withoutStrayValues(message: string): string {
  return message
    .replace(/^(unknown option '(?:--[^=]*(?==)|-[^-])).*'/, "$1'")
    .replace(/^(too many arguments.*? but got \d+):.*/, '$1.')
    .replace(/ argument '.*'(?= is invalid\. It must be key=value)/, '')
}
