/** Collects what new columns would need to hold: the schemas of the values, and whatever went to `_rest`. */
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import type { DataType } from '@stratalog/registry'
import { tableTypeOf } from '../../replay/columnar/derive-type.ts'
import type { TableField, TableType } from '../../replay/columnar/table-type.ts'
import { type DecodedPart, rowTypeOf } from '../../replay/schemas/decoded-part.ts'
import { isPrintableText } from '../../replay/sinks/field-cell.ts'
import { SchemaInference } from '../../replay/sinks/schema-inference.ts'
import type { Observation } from './evolve-columns.ts'

/** Bounds the memory for a topic in which many records have a schema of their own. */
const SCHEMA_COUNT_MAX = 1000

export class ValueObserver {
  /** Whether the observation may have changed since it was last taken. */
  hasNews = false
  readonly #schemas = new Map<DataType, readonly TableField[]>()
  readonly #inference = new SchemaInference()
  readonly #counts = { values: 0, nonObjects: 0, printable: 0 }

  /** Counts a value that is not a tombstone. */
  countValue(): void {
    this.#counts.values++
  }

  addSchema({ type: valueType, registered }: DecodedPart): void {
    const type = registered?.codec.declaredType ?? valueType
    if (type.kind === 'json' || this.#schemas.has(type) || this.#schemas.size >= SCHEMA_COUNT_MAX) return
    const rowType = tableTypeOf(rowTypeOf(type))
    this.#schemas.set(type, rowType.kind === 'struct' ? rowType.fields : [])
    this.hasNews = true
  }

  /** @param rest the JSON object in `_rest`. */
  addFields(rest: string): void {
    try {
      const fields = parseVerbatim(rest)
      if (isJsonObject(fields)) this.#inference.add(fields)
      this.hasNews = true
    } catch (error) {
      // Fields that are nested too deeply stay in `_rest`.
      if (!(error instanceof RangeError)) throw error
    }
  }

  addNonObject(value: Buffer): void {
    this.#counts.nonObjects++
    if (isPrintableText(value)) this.#counts.printable++
    this.hasNews = true
  }

  /** The thresholds are those by which a replay chooses its column mode. */
  take(): Observation {
    this.hasNews = false
    const { values, nonObjects, printable } = this.#counts
    const wholeValue = printable * 10 >= nonObjects * 9 ? 'string' : 'binary'
    const schemas = [...this.#schemas.values()]
    const inferred = this.#inference.fields().map(({ name, type }) => ({ name, type: { kind: type } as TableType }))
    const hasFields = inferred.length > 0 || schemas.some((fields) => fields.length > 0)
    const needsWholeValue = hasFields ? nonObjects * 10 > values : nonObjects > 0
    return { schemas, inferred, wholeValue: needsWholeValue ? wholeValue : null }
  }
}
