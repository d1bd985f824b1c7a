/** Collects what new columns would need to hold: the schemas of the values, and whatever went to `_rest`. */
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { FindingsCollector } from '../../replay/columnar/findings.ts'
import type { TableType } from '../../replay/columnar/table-type.ts'
import type { DecodedPart } from '../../replay/schemas/decoded-part.ts'
import { isPrintableText } from '../../replay/sinks/field-cell.ts'
import { SchemaInference } from '../../replay/sinks/schema-inference.ts'
import type { Observation } from './evolve-columns.ts'
import { ObservedSchemas } from './observed-schemas.ts'
import type { TableColumns } from './table-columns.ts'

export class ValueObserver {
  readonly findings: FindingsCollector = new FindingsCollector()
  readonly schemas: ObservedSchemas
  #hasNews = false
  readonly #inference = new SchemaInference()
  readonly #counts = { values: 0, nonObjects: 0, printable: 0 }

  constructor(columns: TableColumns) {
    this.schemas = new ObservedSchemas(columns)
  }

  /** Whether the observation may have changed since it was last taken. */
  get hasNews(): boolean {
    return this.#hasNews || this.findings.hasNews
  }

  /** Counts a value that is not a tombstone. */
  countValue(): void {
    this.#counts.values++
  }

  addSchema(value: DecodedPart): void {
    if (this.schemas.add(value)) this.#hasNews = true
  }

  /** @param rest the JSON object in `_rest`. */
  addFields(rest: string): void {
    try {
      const fields = parseVerbatim(rest)
      if (isJsonObject(fields)) this.#inference.add(fields)
      this.#hasNews = true
    } catch (error) {
      // Fields that are nested too deeply stay in `_rest`.
      if (!(error instanceof RangeError)) throw error
    }
  }

  addNonObject(value: Buffer): void {
    this.#counts.nonObjects++
    if (isPrintableText(value)) this.#counts.printable++
    this.#hasNews = true
  }

  /** The thresholds are those by which a replay chooses its column mode. */
  take(): Observation {
    this.#hasNews = false
    const { values, nonObjects, printable } = this.#counts
    const wholeValue = printable * 10 >= nonObjects * 9 ? 'string' : 'binary'
    const { schemas, ...versions } = this.schemas.observation
    const inferred = this.#inference.fields({ isTyped: true }).map(({ name, type }) => ({
      name,
      type: { kind: type } as TableType,
      exceedsDouble: this.#inference.exceedsDouble(name),
      hasOnlyMissingNumbers: this.#inference.hasOnlyMissingNumbers(name),
    }))
    const hasFields = inferred.length > 0 || schemas.some(({ fields }) => fields.some(({ role }) => role === undefined))
    const needsWholeValue = hasFields ? nonObjects * 10 > values : nonObjects > 0
    return {
      schemas,
      ...versions,
      inferred,
      findings: this.findings.take(),
      wholeValue: needsWholeValue ? wholeValue : null,
    }
  }
}
