/** Declares the options with which `produce` and `queue put` read their input. */
import type { Command } from 'commander'
import { choice, integerArgument, listArgument } from './shared-options.ts'

const LINES_MAX = Number.MAX_SAFE_INTEGER

/**
 * Adds the input options to a command.
 * @param noun the word for one input item in the help text, such as `record`.
 * @param fields the help text that describes the fields of a `jsonl` line.
 */
export function withInputOptions(command: Command, noun: string, fields: string): Command {
  return command
    .option('--file <path>', 'input file, or - for standard input, which is the default (repeatable)', listArgument)
    .option('--skip-lines <number>', 'skip this many lines of the first input', integerArgument(1, LINES_MAX))
    .option('--encoding <name>', 'input encoding: auto, binary, or a name such as utf-16le or windows-1252', 'auto')
    .addOption(choice('--format <format>', `lines: the line is the value; jsonl: ${fields}`, ['lines', 'jsonl']))
    .option('--key-separator <text>', 'separator between key and value (--format lines only)')
    .option('--key-field <name>', 'JSON field to use as the key, such as id or user.id')
    .option('--header <key=value>', `header to add to every ${noun} (repeatable)`, listArgument)
}
