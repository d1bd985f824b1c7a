/** Reads serialized options. The result has fully qualified names, and one value for each singular option. */
import { ValueError } from '../../../values/value-error.ts'
import { LENGTH_DELIMITED, START_GROUP, WireReader } from '../codec/wire-reader.ts'
import {
  errorAt,
  type Field,
  fullName,
  itemsOf,
  type Message,
  mapEntryOf,
  NESTING_MAX,
  type Option,
  type OptionEntry,
  type OptionsKind,
  type OptionValue,
} from '../schema/model.ts'
import { optionValueText } from '../schema/text-builder.ts'
import type { OptionContext } from './encode-options.ts'
import { optionsMessage, readScalar, scalarOf } from './option-values.ts'
import { fromUninterpreted, UNINTERPRETED } from './uninterpreted.ts'

/**
 * Errors: INVALID_SCHEMA. An option without a definition has no name, and therefore no text form. It is an error if the
 * context is strict, and is skipped otherwise.
 */
export function decodeOptions(context: OptionContext, bytes: Uint8Array, kind: OptionsKind): Option[] {
  try {
    return readEntries(context, optionsMessage(context.pool, kind), Buffer.from(bytes), 1).flatMap(([key, value]) => {
      const path = [key.replace('[', '(').replace(']', ')')]
      return itemsOf(value).map((item) => (key === UNINTERPRETED ? fromUninterpreted(item) : { path, value: item }))
    })
  } catch (error) {
    throw error instanceof ValueError ? errorAt(context.file, 0, `invalid ${kind}Options: ${error.message}`) : error
  }
}

function readEntries(context: OptionContext, message: Message, bytes: Buffer, depth: number): OptionEntry[] {
  if (depth > NESTING_MAX) throw new ValueError(`an option is nested more than ${NESTING_MAX} levels deep`)
  const extensions = context.pool.extensionsOf(message)
  const reader = new WireReader(bytes)
  const occurrences = new Map<Field, (OptionValue | Buffer)[]>()
  while (reader.position < reader.end) {
    const tag = reader.tag()
    const number = tag >>> 3
    const field = message.fields.find((each) => each.number === number) ?? extensions.get(number)
    if (field !== undefined) {
      readOccurrence(reader, field, tag, occurrences.getOrInsert(field, []))
    } else if (context.isStrict) {
      throw new ValueError(`no imported file defines the option with number ${number} in ${fullName(message)}`)
    } else {
      reader.skip(tag)
    }
  }
  const entries = [...occurrences].map(([field, found]): OptionEntry => {
    const key = extensions.get(field.number) === field ? `[${fullName(field)}]` : keyOf(field)
    return [key, combine(context, field, found, depth)]
  })
  return entries.sort(([a], [b]) => (a < b ? -1 : 1))
}

function keyOf(field: Field): string {
  return field.isGroup ? field.target!.name : field.name
}

/** Adds scalar values, or the bytes of a message, to `found`. */
function readOccurrence(reader: WireReader, field: Field, tag: number, found: (OptionValue | Buffer)[]): void {
  const wireType = tag & 7
  if (field.target?.kind === 'message' && wireType === START_GROUP) {
    found.push(reader.buffer.subarray(reader.position, reader.skipGroup(tag)))
  } else if (field.target?.kind === 'message' && wireType === LENGTH_DELIMITED) {
    found.push(reader.bytes())
  } else if (field.target?.kind !== 'message' && wireType === scalarOf(field).wireType) {
    found.push(readScalar(reader, field))
  } else if (field.label === 'repeated' && wireType === LENGTH_DELIMITED) {
    const packed = new WireReader(reader.bytes())
    while (packed.position < packed.end) found.push(readScalar(packed, field))
  } else {
    throw new ValueError(`unexpected wire type ${wireType}`, [field.name])
  }
}

function combine(context: OptionContext, field: Field, found: (OptionValue | Buffer)[], depth: number): OptionValue {
  const { target } = field
  const toValue = (each: OptionValue | Buffer): OptionValue =>
    Buffer.isBuffer(each)
      ? { kind: 'message', entries: readEntries(context, target as Message, each, depth + 1) }
      : each
  if (field.label !== 'repeated') {
    return toValue(target?.kind === 'message' ? Buffer.concat(found as Buffer[]) : found.at(-1)!)
  }
  const items = mapEntryOf(field) === null ? found.map(toValue) : sortedByKey(found.map(toValue))
  return items.length === 1 ? items[0]! : { kind: 'list', items }
}

function sortedByKey(entries: readonly OptionValue[]): OptionValue[] {
  const byKey = new Map<string, OptionValue>()
  for (const entry of entries) {
    const key = entry.kind === 'message' ? entry.entries.find(([name]) => name === 'key') : undefined
    byKey.set(key === undefined ? '' : optionValueText(key[1]), entry)
  }
  return [...byKey.keys()].sort().map((key) => byKey.get(key)!)
}
