/** Converts DuckDB's values to text and to JSON, without losing digits. */
import type * as DuckDb from '@duckdb/node-api'
import { dateText, type FractionDigits, timestampText } from '@stratalog/proto/time-text'
import type { DuckDbModule } from '../../../sql/engine.ts'

export interface ResultColumn {
  readonly vector: DuckDb.DuckDBVector
  /** The vector's own type does not distinguish JSON from VARCHAR. */
  readonly type: DuckDb.DuckDBType
}

const JSON_NUMBER = /^-?\d/
/** The most digits that a 32-bit float needs. */
const FLOAT_DIGITS_MAX = 9

export class ValueText {
  readonly #duckdb: DuckDbModule

  constructor(duckdb: DuckDbModule) {
    this.#duckdb = duckdb
  }

  isNumeric({ typeId }: DuckDb.DuckDBType): boolean {
    return /^(U?(TINY|SMALL|BIG|HUGE)INT|U?INTEGER|FLOAT|DOUBLE|DECIMAL|BIGNUM)$/.test(
      this.#duckdb.DuckDBTypeId[typeId],
    )
  }

  /** Returns the text of a cell in a table or in CSV; null for NULL. A nested value is JSON. */
  text(column: ResultColumn, index: number): string | null {
    const value = column.vector.getItem(index)
    if (value === null) return null
    return this.#scalarText(value, column.type) ?? this.json(column, index)
  }

  json({ vector, type }: ResultColumn, index: number): string {
    const { DuckDBStructVector, DuckDBListVector } = this.#duckdb
    // Structs are read from their vectors, because the value of an unnamed struct keeps only its last member.
    if (vector instanceof DuckDBStructVector) {
      if (!vector.isItemValid(index)) return 'null'
      const { entryNames, entryTypes } = type as DuckDb.DuckDBStructType
      return structJson(entryNames, (at) =>
        this.json({ vector: vector.entryVectorAt(at), type: entryTypes[at]! }, index),
      )
    }
    if (!(vector instanceof DuckDBListVector)) return this.#valueJson(vector.getItem(index), type)
    const items = vector.getItemVector(index)
    if (items === null) return 'null'
    const column = { vector: items, type: (type as DuckDb.DuckDBListType).valueType }
    return `[${Array.from({ length: items.itemCount }, (_, item) => this.json(column, item)).join(',')}]`
  }

  #valueJson(value: DuckDb.DuckDBValue, type: DuckDb.DuckDBType): string {
    if (value === null) return 'null'
    const text = this.#scalarText(value, type)
    if (text === null) return this.#nestedJson(value, type)
    if (typeof value === 'string') return type.alias === 'JSON' ? embeddedJson(text) : JSON.stringify(text)
    const isLiteral = typeof value !== 'object' || value instanceof this.#duckdb.DuckDBDecimalValue
    return typeof value === 'boolean' || (isLiteral && JSON_NUMBER.test(text)) ? text : JSON.stringify(text)
  }

  #nestedJson(value: DuckDb.DuckDBValue, type: DuckDb.DuckDBType): string {
    const { DuckDBTypeId: Id } = this.#duckdb
    switch (type.typeId) {
      case Id.STRUCT: {
        const { entries } = value as DuckDb.DuckDBStructValue
        const { entryNames, entryTypes } = type
        return structJson(entryNames, (entry) =>
          this.#valueJson(entries[entryNames[entry]!] ?? null, entryTypes[entry]!),
        )
      }
      case Id.LIST:
      case Id.ARRAY:
        return `[${(value as DuckDb.DuckDBListValue).items.map((item) => this.#valueJson(item, type.valueType)).join(',')}]`
      case Id.MAP: {
        const members = (value as DuckDb.DuckDBMapValue).entries.map(({ key, value: item }) => {
          const name = this.#scalarText(key, type.keyType) ?? this.#nestedJson(key, type.keyType)
          return `${JSON.stringify(name)}:${this.#valueJson(item, type.valueType)}`
        })
        return `{${members.join(',')}}`
      }
      case Id.UNION: {
        const member = value as DuckDb.DuckDBUnionValue
        return this.#valueJson(member.value, type.memberTypeForTag(member.tag))
      }
      default: {
        const variant = value as DuckDb.DuckDBVariantValue
        return variant.type ? this.#valueJson(variant.value, variant.type) : JSON.stringify(String(value))
      }
    }
  }

  /** Returns null for a nested type. */
  #scalarText(value: DuckDb.DuckDBValue, { typeId }: DuckDb.DuckDBType): string | null {
    const { DuckDBTypeId: Id } = this.#duckdb
    switch (typeId) {
      case Id.STRUCT:
      case Id.LIST:
      case Id.ARRAY:
      case Id.MAP:
      case Id.UNION:
      case Id.VARIANT:
        return null
      case Id.FLOAT:
        return Object.is(value, -0) ? '-0' : floatText(value as number)
      case Id.DOUBLE:
        return Object.is(value, -0) ? '-0' : String(value)
      case Id.BLOB:
        return Buffer.from((value as DuckDb.DuckDBBlobValue).bytes).toString('base64')
      case Id.DATE: {
        const date = value as DuckDb.DuckDBDateValue
        return date.isFinite ? (dateText(date.days) ?? String(date)) : infinityText(date.days)
      }
      case Id.TIMESTAMP_TZ:
      case Id.TIMESTAMP:
        return instantText((value as DuckDb.DuckDBTimestampValue).micros, 6, typeId === Id.TIMESTAMP) ?? String(value)
      case Id.TIMESTAMP_NS:
        return instantText((value as DuckDb.DuckDBTimestampNanosecondsValue).nanos, 9, true) ?? String(value)
      case Id.TIMESTAMP_MS:
        return instantText((value as DuckDb.DuckDBTimestampMillisecondsValue).millis, 3, true) ?? String(value)
      case Id.TIMESTAMP_S: {
        const timestamp = value as DuckDb.DuckDBTimestampSecondsValue
        if (!timestamp.isFinite) return infinityText(timestamp.seconds)
        return instantText(timestamp.seconds * 1000n, 3, true) ?? String(value)
      }
      default:
        return String(value)
    }
  }
}

/** The members of an unnamed struct become an array. */
function structJson(names: readonly string[], entryJson: (entry: number) => string): string {
  if (names[0] === '') return `[${names.map((_, entry) => entryJson(entry)).join(',')}]`
  return `{${names.map((name, entry) => `${JSON.stringify(name)}:${entryJson(entry)}`).join(',')}}`
}

/** DuckDB also accepts text that is not JSON, such as NaN. That becomes a string. */
function embeddedJson(text: string): string {
  try {
    JSON.parse(text)
    return text.replace(/[\r\n]/g, ' ')
  } catch {
    return JSON.stringify(text)
  }
}

/** Returns the shortest text that converts back to the same 32-bit float. */
function floatText(value: number): string {
  for (let digits = 1; digits <= FLOAT_DIGITS_MAX; digits++) {
    const rounded = Number(value.toPrecision(digits))
    if (Math.fround(rounded) === value) return String(rounded)
  }
  return String(value)
}

/** RFC 3339 with milliseconds, and with further digits only if they are not zero. */
function instantText(units: bigint, digits: FractionDigits, isLocal: boolean): string | null {
  if (units >= 2n ** 63n - 1n || units <= 1n - 2n ** 63n) return infinityText(units)
  return timestampText(units, digits, isLocal)?.replace(/(\.\d{3}(?:\d{3})*?)(?:000)*(Z?)$/, '$1$2') ?? null
}

function infinityText(sign: number | bigint): string {
  return sign > 0 ? 'infinity' : '-infinity'
}
