/** Declares the options with which `produce` and `queue put` read their input. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import {
  COLUMN_TYPES,
  DECIMAL_SEPARATORS,
  isSeparator,
  SEPARATORS,
  type TypeDeclaration,
} from '../input/csv/csv-options.ts'
import { integerArgument, listArgument } from './argument-parsers.ts'

const LINES_MAX = Number.MAX_SAFE_INTEGER
const HEADER_LINE_MAX = 10_000

/**
 * Adds the input options to a command.
 * @param noun the word for one input item in the help text, such as `record`.
 * @param fields the help text that describes the fields of a `jsonl` line.
 */
export function withInputOptions(command: Command, noun: string, fields: string): Command {
  const formats = `default: by file name (.csv, .tsv, .json, .jsonl), else lines. lines: the line is the value; jsonl: ${fields}; csv: the row is the value, as a JSON object; json-array: the item is the value; whole: the file is the value`
  command
    .option('--file <path>', 'input file, or - for standard input, which is the default (repeatable)', listArgument)
    .option(
      '--skip-lines <number>',
      'skip this many lines (json-array: items) of the first input',
      integerArgument(1, LINES_MAX),
    )
    .option('--encoding <name>', 'input encoding: auto, binary, or a name such as utf-16le or windows-1252', 'auto')
    .addOption(new Option('--format <format>', formats).choices(['lines', 'jsonl', 'csv', 'json-array', 'whole']))
    .option('--key-separator <text>', 'separator between key and value, such as : or \\t (--format lines only)')
    .option('--key-field <name>', 'JSON field or CSV column to use as the key, such as id or user.id')
    .option('--header <key=value>', `header to add to every ${noun} (repeatable)`, listArgument)
  for (const option of csvOptions()) command.addOption(option.helpGroup('Options for --format csv:'))
  return command
}

function csvOptions(): Option[] {
  return [
    new Option('--separator <name>', 'comma, semicolon, tab, pipe or a character (default: detected)').argParser(
      separatorArgument,
    ),
    new Option('--header-line <number>', 'the line with the column names (default: detected)').argParser(
      integerArgument(1, HEADER_LINE_MAX),
    ),
    new Option(
      '--columns <name,...>',
      'column names for input without a header; with --header-line, they replace it',
    ).argParser(columnsArgument),
    new Option(
      '--column-type <[name=]type>',
      `${COLUMN_TYPES.join(', ')}; without a name, for all other columns (repeatable)`,
    ).argParser(columnTypeArgument),
    new Option('--decimal-separator <name>', 'the decimal separator, if the numbers do not show it').choices(
      DECIMAL_SEPARATORS,
    ),
    new Option('--allow-ragged-rows', 'accept rows with missing cells, or with extra empty ones'),
    new Option('--spreadsheet', 'remove the apostrophes that protect cells in a spreadsheet'),
    new Option('--no-spreadsheet', 'keep those apostrophes'),
  ]
}

function separatorArgument(text: string): string {
  const separator = SEPARATORS.get(text === '\\t' ? 'tab' : text) ?? text
  if (isSeparator(separator)) return separator
  throw new InvalidArgumentError('It must be comma, semicolon, tab, pipe, or one ASCII character other than a quote.')
}

function columnsArgument(text: string): string[] {
  const names = text.split(',').map((name) => name.trim())
  if (!names.includes('') && new Set(names).size === names.length) return names
  throw new InvalidArgumentError('It must be a list of unique names, such as id,name.')
}

function columnTypeArgument(text: string, previous: TypeDeclaration[] = []): TypeDeclaration[] {
  const at = text.lastIndexOf('=')
  const type = COLUMN_TYPES.find((each) => each === text.slice(at + 1))
  if (type === undefined) throw new InvalidArgumentError(`The type must be one of ${COLUMN_TYPES.join(', ')}.`)
  return [...previous, { name: at === -1 ? null : text.slice(0, at), type }]
}
