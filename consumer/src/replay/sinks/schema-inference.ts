/**
 * Infers columns from JSON objects. Each field gets the narrowest type that holds all its values exactly:
 * - `double` for a mix of integers and other numbers, unless a double would lose digits;
 * - `json` for arrays and objects;
 * - `string` for any other mix, and for fields that are always null.
 *
 * Among numbers, a string such as `"12"` is a number, and a placeholder such as `"n/a"` is null.
 */

import { StratalogError } from '@stratalog/proto'
import { doubleOf, int64Of, isJsonObject, rawNumberText } from '@stratalog/proto/exact-json'
import { JsonOutline } from '@stratalog/proto/json-outline'
import { isMissingNumber, isMostlyNumeric, isQuotedNumber } from '@stratalog/proto/json-text'
import { shellQuote } from '@stratalog/proto/terminal-text'
import type { Column, ColumnType } from './columns.ts'

/**
 * Maximum number of inferred columns. A limit is needed because every record may have different keys. Further fields go
 * into the catch-all column `_rest`.
 */
export const INFERRED_FIELDS_MAX = 1_000

const ANY_CONTAINER = {}
const SMALL_SAMPLE_COUNT = 10_000
const ID_NAME = /(?:^|[^a-zA-Z])(?:id|ID|Id)$|[a-z](?:Id|ID)$/

export interface InferredField {
  readonly name: string
  readonly type: ColumnType
  /** The type that it has among numbers; null if it has only nulls and placeholders. */
  readonly numericType: ColumnType | null
  /** Whether it has a number that a double cannot represent exactly. */
  readonly exceedsDouble: boolean
  /** Whether most of its values are numbers, but no numeric type holds all. */
  readonly isAmbiguous: boolean
}

class FieldValues {
  #type: ColumnType | null = null
  #numericType: ColumnType | null = null
  #exceedsDouble = false
  #numberCount = 0
  #quotedCount = 0
  #valueCount = 0

  add(value: unknown): void {
    if (value === null) return
    const isText = typeof value === 'string'
    const number = typeof value === 'number' ? value : isText && isQuotedNumber(value) ? value : rawNumberText(value)
    const type = number === null ? typeOf(value) : numberTypeOf(number)
    this.#type = commonType(this.#type, isText ? 'string' : type, false)
    if (isText && isMissingNumber(value)) return
    this.#exceedsDouble ||= number !== null && doubleOf(number) === null
    this.#numericType = commonType(this.#numericType, type, this.#exceedsDouble)
    this.#valueCount++
    if (number === null) return
    if (isText) this.#quotedCount++
    else this.#numberCount++
  }

  describe(name: string): InferredField {
    const numericType = this.#numericType
    const hasNumbers = this.#numberCount > 0
    const type = (hasNumbers ? numericType : this.#type) ?? 'string'
    const isAmbiguous =
      hasNumbers && type === 'string' && isMostlyNumeric(this.#numberCount + this.#quotedCount, this.#valueCount)
    return { name, type, numericType, exceedsDouble: this.#exceedsDouble, isAmbiguous }
  }
}

export class SchemaInference {
  /** In the order in which the fields appeared. */
  readonly #fields = new Map<string, FieldValues>()
  objectCount = 0

  /** The fields of the last outline, by position. */
  readonly #last: { readonly name: Buffer; readonly values: FieldValues | undefined }[] = []

  /** @param value parsed JSON, the outline of a plain object, or undefined if the value is not JSON. */
  add(value: unknown): void {
    if (!isJsonObject(value)) return
    this.objectCount++
    if (value instanceof JsonOutline) this.#addOutline(value)
    else for (const name of Object.keys(value)) this.#valuesOf(name)?.add(value[name])
  }

  #addOutline(outline: JsonOutline): void {
    for (let index = 0; index < outline.memberCount; index++) {
      const last = this.#last[index]
      if (last === undefined || !outline.hasName(index, last.name)) {
        const name = outline.nameAt(index)
        if (!this.#fields.has(name) && this.#fields.size < INFERRED_FIELDS_MAX) this.#addFields(outline)
        this.#last[index] = { name: Buffer.from(name), values: this.#valuesOf(name) }
      }
      this.#last[index]!.values?.add(outline.isContainerAt(index) ? ANY_CONTAINER : outline.valueAt(index))
    }
  }

  /** In the order of a parsed object, which begins with the names that are integers. */
  #addFields(outline: JsonOutline): void {
    const entries = Array.from({ length: outline.memberCount }, (_, index) => [outline.nameAt(index), null])
    for (const name of Object.keys(Object.fromEntries(entries))) this.#valuesOf(name)
  }

  #valuesOf(name: string): FieldValues | undefined {
    if (!this.#fields.has(name) && this.#fields.size < INFERRED_FIELDS_MAX) this.#fields.set(name, new FieldValues())
    return this.#fields.get(name)
  }

  fields(): InferredField[] {
    return Array.from(this.#fields, ([name, values]) => values.describe(name))
  }

  /**
   * Returns a field's column in an export. A small sample of an append does not show that a field has only integers.
   * Errors: INVALID_CONFIG if the field is ambiguous.
   */
  columnOf(
    { name, type, numericType, exceedsDouble, isAmbiguous }: InferredField,
    { isColumnar, isAppend }: { readonly isColumnar: boolean; readonly isAppend?: boolean | undefined },
  ): Column {
    if (!isColumnar) return { name, type }
    if (isAmbiguous) throw ambiguousField(name)
    if (type === 'string' && numericType !== 'string') return { name, type, isUndecided: true }
    const mayGetFraction = isAppend && this.objectCount < SMALL_SAMPLE_COUNT && !ID_NAME.test(name) && !exceedsDouble
    return { name, type: type === 'int64' && mayGetFraction ? 'double' : type }
  }
}

export function isNumeric(type: string | null): boolean {
  return type === 'int64' || type === 'double'
}

function ambiguousField(name: string): StratalogError {
  const declare = (type: string): string => `--fields ${shellQuote(`*,${JSON.stringify(name)}:${type}`)}`
  const message = `most values of the field ${JSON.stringify(name)} are numbers, but no numeric type holds all of them`
  const hint = `Declare its type. ${declare('double')} moves the other values to _rest, and ${declare('string')} keeps all as text.`
  return new StratalogError('INVALID_CONFIG', message, { hint, metadata: { field: name } })
}

function typeOf(value: unknown): ColumnType {
  return typeof value === 'string' ? 'string' : typeof value === 'boolean' ? 'boolean' : 'json'
}

function numberTypeOf(number: number | string): ColumnType {
  // A number that was written with a decimal point or an exponent is not treated as an integer.
  if (typeof number === 'number' ? Number.isSafeInteger(number) : /^-?\d+$/.test(number)) {
    return int64Of(number) === null ? 'string' : 'int64'
  }
  return doubleOf(number) === null ? 'string' : 'double'
}

function commonType(previousType: ColumnType | null, type: ColumnType, exceedsDouble: boolean): ColumnType {
  if (previousType === null || previousType === type) return type
  return isNumeric(previousType) && isNumeric(type) && !exceedsDouble ? 'double' : 'string'
}
