/** The options with which `produce` and `queue put` read their input. */

import { extname } from 'node:path'
import { usageError } from '../../diagnostics/command-error.ts'
import type { ClusterOptions } from '../cluster/connect.ts'
import { expandEscapes } from '../output/record-format.ts'
import { type EncodeFlags, encodedPartsOf } from '../schema/encode-flags.ts'
import { CSV_FLAGS, type CsvOptions } from './csv/csv-options.ts'
import { type InputFormat, type InputHeader, type InputRules, isJsonInput, type LineLocation } from './input-record.ts'

/** The longest line, and the largest record. */
export const RECORD_BYTES_MAX: number = 48 * 1024 * 1024

export interface InputOptions extends EncodeFlags, CsvOptions, Pick<ClusterOptions, 'output'> {
  /** The files to read; `-` is standard input. */
  readonly file?: readonly string[]
  /** `auto`, `binary` or a name that `TextDecoder` knows. */
  readonly encoding: string
  readonly skipLines?: number
  /** Default: by the name of each file; see {@link formatOf}. */
  readonly format?: InputFormat
  readonly keySeparator?: string
  readonly keyField?: string
  readonly header?: readonly string[]
  readonly quiet?: true
}

const FORMATS_BY_EXTENSION: ReadonlyMap<string, InputFormat> = new Map([
  ['.csv', 'csv'],
  ['.tsv', 'csv'],
  ['.json', 'json'],
  ['.jsonl', 'json-lines'],
  ['.ndjson', 'json-lines'],
])

/** Returns the format of one input. Options that apply only to plain lines take precedence over its name. */
export function formatOf(options: Partial<InputOptions>, source: string | null): InputFormat {
  const isPlain = options.keySeparator !== undefined || options.encoding === 'binary'
  const named = isPlain ? undefined : FORMATS_BY_EXTENSION.get(extname(source ?? '').toLowerCase())
  return options.format ?? named ?? 'lines'
}

/**
 * Builds the rules for converting lines to records, with the format of the first input.
 * Errors: `USAGE` for options that contradict each other.
 */
export function inputRulesFromOptions(
  options: InputOptions & { readonly partition?: number },
  key?: string,
): InputRules {
  const { keySeparator, keyField, partition, file = [null] } = options
  const formats = file.map((source) => formatOf(options, source))
  const format = formats[0]!
  for (const [name, flag] of Object.entries(CSV_FLAGS)) {
    if (!formats.includes('csv') && name in options)
      throw usageError(`${flag} requires --format csv`, 'add --format csv')
  }
  if (keySeparator !== undefined && format !== 'lines') {
    throw usageError(
      '--key-separator requires --format lines',
      format === 'jsonl' ? 'with --format jsonl the key is the field "key", or use --key-field' : 'use --key-field',
    )
  }
  if (keySeparator !== undefined && keyField !== undefined) {
    throw usageError('--key-separator and --key-field cannot be used together', 'choose one of them')
  }
  if (key !== undefined && (format === 'jsonl' || (keySeparator ?? keyField) !== undefined)) {
    throw usageError('--key cannot be used with --key-separator, --key-field or --format jsonl', 'choose one of them')
  }
  if (keySeparator === '') throw usageError('--key-separator is empty', 'give the text between key and value')
  const encodedParts = encodedPartsOf(options)
  if (encodedParts.includes('key') && format !== 'jsonl' && (key ?? keySeparator ?? keyField) === undefined) {
    throw usageError(
      'a key schema is given, but the lines have no key',
      format === 'lines' ? 'add --key-separator, --key-field or --format jsonl' : 'add --key-field',
    )
  }
  const rules: InputRules = {
    format,
    key: key === undefined ? null : Buffer.from(key),
    keySeparator: keySeparator === undefined ? null : Buffer.from(expandEscapes(keySeparator)),
    keyField: keyField ?? null,
    headers: (options.header ?? []).map(parseHeader),
    partition,
    encodedParts,
  }
  if (isJsonInput(rules) && options.encoding === 'binary') {
    throw usageError(
      `--encoding binary cannot be used with ${format === 'csv' ? 'CSV' : 'JSON'} input`,
      'omit it, or specify the text encoding',
    )
  }
  return rules
}

/** Parses the value of `--header`. Errors: `USAGE`. */
export function parseHeader(text: string): InputHeader {
  const at = text.indexOf('=')
  if (at < 1) throw usageError(`--header ${JSON.stringify(text)} is not key=value`, 'write it as --header source=web')
  return { key: text.slice(0, at), value: Buffer.from(text.slice(at + 1)) }
}

/** Rejects `--skip-lines` beyond the end of the input, which indicates a different input than in the previous run. */
export function checkSkipLines(skipLines: number, { lineNumber, source, label }: LineLocation): void {
  if (lineNumber >= skipLines) return
  const message = `--skip-lines is ${skipLines}, and ${source ?? 'the input'} has ${lineNumber} ${label === undefined ? 'lines' : 'items'}`
  throw usageError(message, 'use the same input as in the interrupted run')
}
