/**
 * Infers columns from a sample of JSON objects. Each field gets the narrowest type that holds all its values exactly:
 * - `double` for a mix of integers and other numbers, unless a double would lose digits;
 * - `json` for arrays and objects;
 * - `string` for any other mix, and for fields that are always null.
 */

import { doubleOf, int64Of, isJsonObject, rawNumberText } from '@stratalog/proto/exact-json'
import { isMissingNumber } from '@stratalog/proto/json-text'
import type { Column, ColumnType } from './columns.ts'

/**
 * Maximum number of inferred columns. A limit is needed because every record may have different keys. Further fields go
 * into the catch-all column `_rest`.
 */
export const INFERRED_FIELDS_MAX = 1_000

const SMALL_SAMPLE_COUNT = 10_000
const ID_NAME = /(?:^|[^a-zA-Z])(?:id|ID|Id)$|[a-z](?:Id|ID)$/

export interface InferenceOptions {
  /** Whether later records must fit too, so that a small sample does not show an integer field. */
  readonly expectsMore?: boolean | undefined
  /** Whether the output has numeric columns. Texts such as `n/a` among numbers then go to `_rest`. */
  readonly isTyped?: boolean
}

export class SchemaInference {
  /** Type of each field, in the order in which the fields appeared; null = only null values so far. */
  readonly #types = new Map<string, ColumnType | null>()
  /** Fields that had a number that a double cannot represent exactly. */
  readonly #fieldsExceedingDouble = new Set<string>()
  /** The types that the fields have without texts such as `n/a`. */
  readonly #typesOfPresent = new Map<string, ColumnType>()
  objectCount = 0
  /** The number of sampled values that are not JSON objects. */
  nonObjectCount = 0

  /** @param value parsed JSON, or undefined if the value is not JSON. */
  add(value: unknown): void {
    if (!isJsonObject(value)) {
      this.nonObjectCount++
      return
    }
    this.objectCount++
    for (const name of Object.keys(value)) {
      const previousType = this.#types.get(name)
      if (previousType === undefined && this.#types.size === INFERRED_FIELDS_MAX) continue
      const field = value[name]
      const number = rawNumberText(field)
      if (number !== null && doubleOf(number) === null) this.#fieldsExceedingDouble.add(name)
      if (field === null) this.#types.set(name, previousType ?? null)
      else this.#types.set(name, commonType(previousType ?? null, typeOf(field), this.#fieldsExceedingDouble.has(name)))
      if (field === null || (typeof field === 'string' && isMissingNumber(field))) continue
      const previous = this.#typesOfPresent.get(name) ?? null
      this.#typesOfPresent.set(name, commonType(previous, typeOf(field), this.#fieldsExceedingDouble.has(name)))
    }
  }

  hasOnlyMissingNumbers(name: string): boolean {
    return !this.#typesOfPresent.has(name)
  }

  exceedsDouble(name: string): boolean {
    return this.#fieldsExceedingDouble.has(name)
  }

  fields({ expectsMore = false, isTyped = false }: InferenceOptions = {}): Column[] {
    const mayGetFraction = (name: string): boolean =>
      expectsMore && this.objectCount < SMALL_SAMPLE_COUNT && !ID_NAME.test(name) && !this.exceedsDouble(name)
    return [...this.#types].map(([name, common]) => {
      const present = this.#typesOfPresent.get(name)
      const type = isTyped && (present === 'int64' || present === 'double') ? present : (common ?? 'string')
      return { name, type: type === 'int64' && mayGetFraction(name) ? 'double' : type }
    })
  }
}

function typeOf(value: unknown): ColumnType {
  if (typeof value === 'string') return 'string'
  if (typeof value === 'boolean') return 'boolean'
  const number = typeof value === 'number' ? value : rawNumberText(value)
  if (number === null) return 'json'
  // A number that was written with a decimal point or an exponent is not treated as an integer.
  if (typeof number === 'number' ? Number.isSafeInteger(number) : /^-?\d+$/.test(number)) {
    return int64Of(number) === null ? 'string' : 'int64'
  }
  return doubleOf(number) === null ? 'string' : 'double'
}

function commonType(previousType: ColumnType | null, type: ColumnType, exceedsDouble: boolean): ColumnType {
  if (previousType === null || previousType === type) return type
  const isNumeric = (each: ColumnType): boolean => each === 'int64' || each === 'double'
  return isNumeric(previousType) && isNumeric(type) && !exceedsDouble ? 'double' : 'string'
}
