/** Converts google.protobuf.Struct, Value and ListValue to and from JSON text. */
import { doubleOf, isJsonObject, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import { jsonNumberText } from '@stratalog/proto/input-values'
import type { DataObject, DataValue } from '../../../values/data-type.ts'
import { toJsonText } from '../../../values/to-json.ts'
import { ValueError } from '../../../values/value-error.ts'
import type { Conversion } from './conversion.ts'
import { mismatch } from './scalars.ts'

const JSON_TYPE = { kind: 'json' } as const
const OBJECT_TYPE = { kind: 'map', value: JSON_TYPE } as const
const ARRAY_TYPE = { kind: 'list', element: JSON_TYPE } as const

/** A part of a JSON text that has already been parsed. */
class Parsed {
  readonly json: unknown

  constructor(json: unknown) {
    this.json = json
  }
}

function jsonOf(value: DataValue): unknown {
  if (value instanceof Parsed) return value.json
  if (value === null) return null
  if (typeof value !== 'string') throw mismatch('JSON text', value)
  try {
    return parseVerbatim(value)
  } catch {
    throw mismatch('JSON text', value)
  }
}

export const STRUCT: Conversion = {
  type: JSON_TYPE,
  fromStruct: ({ fields }) => toJsonText(OBJECT_TYPE, fields),
  toStruct(value) {
    const json = jsonOf(value)
    if (!isJsonObject(json)) throw mismatch('a JSON object', json)
    return { fields: Object.fromEntries(Object.entries(json).map(([key, member]) => [key, new Parsed(member)])) }
  },
}

export const LIST_VALUE: Conversion = {
  type: JSON_TYPE,
  fromStruct: ({ values }) => toJsonText(ARRAY_TYPE, values),
  toStruct(value) {
    const json = jsonOf(value)
    if (!Array.isArray(json)) throw mismatch('a JSON array', json)
    return { values: json.map((element) => new Parsed(element)) }
  },
}

export const VALUE: Conversion = {
  type: JSON_TYPE,
  includesNull: true,
  fromStruct(struct) {
    const number = struct['number_value']
    if (number !== null && !Number.isFinite(number)) throw new ValueError(`${number} is not a JSON number`)
    if (number !== null) return jsonNumberText(number as number)
    const scalar = struct['string_value'] ?? struct['bool_value']
    return struct['struct_value'] ?? struct['list_value'] ?? JSON.stringify(scalar)
  },
  toStruct(value): DataObject {
    const json = jsonOf(value)
    if (json === null) return { null_value: 'NULL_VALUE' }
    if (typeof json === 'string') return { string_value: json }
    if (typeof json === 'boolean') return { bool_value: json }
    if (Array.isArray(json)) return { list_value: new Parsed(json) }
    if (isJsonObject(json)) return { struct_value: new Parsed(json) }
    const text = rawNumberText(json)
    const number = text === null ? json : doubleOf(text)
    if (!Number.isFinite(number)) throw mismatch('a number that a double holds exactly', text ?? json)
    return { number_value: number }
  },
}
