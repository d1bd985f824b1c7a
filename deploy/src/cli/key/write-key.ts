/** `stratalog key append` and `stratalog key delete`. All input is read first, because it is written as one batch. */

import { isUtf8 } from 'node:buffer'
import { buffer } from 'node:stream/consumers'
import type { AppendOptions, NewKeyRecord } from '@stratalog/producer'
import { pluralize } from '@stratalog/proto'
import { CommandError, usageError } from '../../diagnostics/command-error.ts'
import { parseHeader, RECORD_BYTES_MAX } from '../input/input-options.ts'
import { type InputRules, invalidLine, isJsonInput, type LineLocation, readInputRecord } from '../input/input-record.ts'
import { readerFactory } from '../input/open-reader.ts'
import { printDone } from '../output/printer.ts'
import { writeDiagnostic } from '../output/standard-streams.ts'
import { encodedPartsOf } from '../schema/encode-flags.ts'
import { argumentBytes, type KeyOptions, type OpenKey, withKey } from './open-key.ts'

interface WriteOptions extends KeyOptions, Pick<AppendOptions, 'ifVersion'> {
  readonly header?: readonly string[]
  readonly format?: 'raw' | 'lines' | 'jsonl'
  readonly encoding?: string
}

type InputItem = readonly [bytes: Buffer, location: LineLocation]

/** The broker's limit for one append. */
const RECORDS_MAX = 10_000
const SPLIT_HINT = 'split the input into several appends'

/** Errors: VERSION_CONFLICT, `USAGE`, `INPUT_INVALID`. */
export async function appendKey(
  topic: string,
  keyText: string,
  values: readonly string[],
  options: WriteOptions,
): Promise<void> {
  if (values.length > 0 && options.format !== undefined) {
    throw usageError('--format applies only to standard input', 'omit either --format or the values')
  }
  if (options.encoding !== undefined && (options.format ?? 'raw') === 'raw')
    throw usageError('--encoding applies only to lines', 'add --format lines or --format jsonl')
  const rules: InputRules = {
    format: options.format === 'jsonl' ? 'jsonl' : 'lines',
    keySeparator: null,
    keyField: null,
    headers: (options.header ?? []).map(parseHeader),
    partition: undefined,
    encodedParts: encodedPartsOf(options).filter((part) => part === 'value' || options.format === 'jsonl'),
  }
  const given = values.map(argumentItem)
  await withKey(topic, keyText, options, async (target) => {
    const records: NewKeyRecord<Buffer>[] = []
    for await (const [bytes, location] of given.length > 0 ? given : inputItems(target, rules, options)) {
      if (isJsonInput(rules) && !isUtf8(bytes)) throw invalidLine(location, 'is not UTF-8', 'convert it to UTF-8')
      const input = readInputRecord(bytes, location, rules)
      if (input === null && given.length > 0) throw invalidLine(location, 'is empty', 'give the value as JSON')
      if (input === null) continue
      const { key, value, headers, timestamp } = await target.encoder.encode(input, location)
      if (key !== null && !key.equals(target.key)) throw invalidLine(location, 'has another key than the command line')
      if (records.length === RECORDS_MAX)
        throw invalidLine(location, `exceeds the limit of ${RECORDS_MAX} records`, SPLIT_HINT)
      records.push({ value, headers, timestamp })
    }
    if (records.length === 0) throw usageError('standard input is empty', "for an empty value, give the argument ''")
    await append(target, records, options)
  })
}

/** Errors: VERSION_CONFLICT. */
export async function deleteKey(topic: string, keyText: string, options: WriteOptions): Promise<void> {
  const headers = (options.header ?? []).map(parseHeader)
  await withKey(topic, keyText, options, (target) => append(target, [{ value: null, headers }], options))
}

async function append(
  { store, topic, key }: OpenKey,
  records: readonly NewKeyRecord<Buffer>[],
  { ifVersion, output }: WriteOptions,
): Promise<void> {
  const result = await store.append(topic, key, records, ifVersion === undefined ? {} : { ifVersion })
  const state = result.version === 'absent' ? 'absent' : `at version ${result.version}`
  printDone(`appended ${pluralize(records.length, 'record')}; the key is ${state}`, result, output)
}

function argumentItem(text: string, index: number): InputItem {
  const label = `value argument ${index + 1}`
  return [argumentBytes(text, label, 'pass a binary value on standard input'), { source: null, lineNumber: 1, label }]
}

async function* inputItems(
  { encoder }: OpenKey,
  rules: InputRules,
  { format = 'raw', encoding = 'auto', output }: WriteOptions,
): AsyncGenerator<InputItem> {
  if (format === 'raw') {
    const value = await buffer(inputChunks())
    if (value.length > 0) yield [value, { source: null, lineNumber: 1, label: 'standard input' }]
    return
  }
  const [reader] = await readerFactory({ encoding, format, output }, rules, encoder)(null, 0)
  for await (const lines of reader.read(inputChunks())) {
    for (const line of lines) yield [line, reader]
  }
}

async function* inputChunks(): AsyncGenerator<Buffer> {
  if (process.stdin.isTTY) writeDiagnostic('reading standard input; end with Ctrl-D\n')
  let bytes = 0
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > RECORD_BYTES_MAX) {
      throw new CommandError('INPUT_INVALID', `standard input has more than ${RECORD_BYTES_MAX} bytes`, SPLIT_HINT)
    }
    yield chunk
  }
}
