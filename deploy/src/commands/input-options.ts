/** Declares the options with which `produce` and `queue put` read their input. */
import type { Command } from 'commander'
import { choice, integerArgument, listArgument } from './shared-options.ts'

const LINES_MAX = Number.MAX_SAFE_INTEGER

/** @param noun what a line becomes. @param fields the fields of a line in the format `jsonl`. */
export function withInputOptions(command: Command, noun: string, fields: string): Command {
  return command
    .option('--file <path>', 'read this file instead of standard input (-); repeat for more', listArgument)
    .option('--skip-lines <number>', 'skip this many lines of the first input', integerArgument(1, LINES_MAX))
    .option('--encoding <name>', 'of the input: auto, binary, or utf-16le, windows-1252, ...', 'auto')
    .addOption(choice('--format <format>', `lines: the line is the value; jsonl: ${fields}`, ['lines', 'jsonl']))
    .option('--key-separator <text>', 'text between key and value in a line (lines only)')
    .option('--key-field <name>', 'field of the JSON value that is the key, such as id or user.id')
    .option('--header <key=value>', `a header of every ${noun}; repeat for more`, listArgument)
}
