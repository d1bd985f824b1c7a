/** Collects what new columns would need to hold: the schemas of the values, and whatever went to `_rest`. */
import { isJsonObject, parseVerbatim } from '@stratalog/proto/exact-json'
import { type DataType, subjectOf } from '@stratalog/registry'
import { withVersionOrder } from '../../replay/columnar/derive-type.ts'
import { FindingsCollector } from '../../replay/columnar/findings.ts'
import type { TableStruct } from '../../replay/columnar/table-type.ts'
import { idsSpannedBy, inVersionOrder, type VersionOrders } from '../../replay/columnar/version-order.ts'
import type { DecodedPart } from '../../replay/schemas/decoded-part.ts'
import { mergeRows, NO_COLUMNS, rowColumnsOf, schemaIdOf, turnsIntoText } from '../../replay/schemas/row-types.ts'
import type { SchemaLoader } from '../../replay/schemas/schema-loader.ts'
import { loadVersions } from '../../replay/schemas/version-types.ts'
import { isPrintableText } from '../../replay/sinks/field-cell.ts'
import { SchemaInference } from '../../replay/sinks/schema-inference.ts'
import { evolveColumns, type Observation } from './evolve-columns.ts'
import { recordStructOf } from './iceberg-types.ts'
import { isSameColumns, SCHEMA_COUNT_MAX, schemaIdsOf, type TableColumns } from './table-columns.ts'

interface SchemaRows {
  /** 0 if it has none. */
  readonly id: number
  readonly rows: readonly TableStruct[]
}

/**
 * The schemas of the values that a reader has seen, and the versions between them. Those may have no records, but still
 * drop or rename a field, or give it its default.
 */
class ObservedSchemas {
  readonly #existing: TableStruct
  readonly #knownIds: readonly number[]
  readonly #used = new Map<DataType, SchemaRows>()
  /** Of the Avro and Protobuf schemas that are new to the table. */
  readonly #newIds = new Set<number>()
  readonly #names = new Set<string | null>()
  #between: SchemaRows[] = []
  #orders: VersionOrders = []

  constructor(columns: TableColumns) {
    this.#existing = recordStructOf(columns)
    this.#knownIds = schemaIdsOf(columns)
  }

  /** Returns false if the schema was not added, or not for the first time. */
  add({ type: valueType, registered }: DecodedPart): boolean {
    const type = registered?.codec.declaredType ?? valueType
    if (this.#used.has(type) || this.#used.size >= SCHEMA_COUNT_MAX) return false
    const id = schemaIdOf(registered?.key) ?? 0
    this.#used.set(type, { id, rows: rowColumnsOf(type, registered?.key, this.#existing) })
    if (registered !== null && id !== 0 && registered.schema.schemaType !== 'JSON' && !this.#knownIds.includes(id)) {
      this.#newIds.add(id)
      this.#names.add(registered.codec.name)
    }
    return true
  }

  /** Asks the registry only if a schema is new to the table. Errors: those of the registry. */
  async loadVersions(loader: SchemaLoader, topic: string, unwrap = (type: DataType): DataType => type): Promise<void> {
    if (this.#newIds.size === 0) return
    this.#orders = await loader.versionOrders(subjectOf(topic, 'value'), this.#newIds)
    const used = [...this.#used.values()]
    const spanned = idsSpannedBy([...this.#knownIds, ...this.#newIds], this.#orders)
    const ids = spanned.filter((id) => !used.some((schema) => schema.id === id))
    const merged = mergeRows(this.#existing, this.#rowsOf(used), 'text')
    this.#between = (await loadVersions(loader, ids, this.#names))
      .map(({ id, codec }) => ({ id, rows: rowColumnsOf(unwrap(codec.type), id, this.#existing) }))
      .filter(({ rows }) => !turnsIntoText(merged, rows))
  }

  get observation(): Pick<Observation, 'schemas' | 'schemaIds' | 'orders'> {
    const added = this.#between.filter(({ id }) => !this.#knownIds.includes(id))
    return {
      schemas: [...this.#earlierVersions(), ...this.#rowsOf([...this.#used.values(), ...added])],
      schemaIds: [...this.#newIds, ...added.map(({ id }) => id)],
      orders: this.#orders,
    }
  }

  /** Versions are resolved forwards, so those before the table's first one are merged with that one first. */
  #earlierVersions(): TableStruct[] {
    return this.#orders.flatMap((order) => {
      const ids = order.slice(0, order.findIndex((id) => this.#knownIds.includes(id)) + 1)
      const versions = [...this.#used.values(), ...this.#between].filter(({ id }) => ids.includes(id))
      return versions.length > 2 ? mergeRows(NO_COLUMNS, this.#rowsOf(versions), 'text') : []
    })
  }

  #rowsOf(schemas: readonly SchemaRows[]): TableStruct[] {
    const rows = inVersionOrder(schemas, this.#orders).flatMap((schema) => schema.rows)
    return rows.map((row) => withVersionOrder(row, this.#orders))
  }
}

export class ValueObserver {
  readonly findings: FindingsCollector = new FindingsCollector()
  readonly schemas: ObservedSchemas
  readonly #columns: TableColumns
  /** Whether the observation may have changed since it was last taken. */
  #hasNews = false
  readonly #inference = new SchemaInference()
  readonly #counts = { values: 0, nonObjects: 0, printable: 0 }

  constructor(columns: TableColumns) {
    this.#columns = columns
    this.schemas = new ObservedSchemas(columns)
  }

  /** Whether the values since the last call need other columns. @param committedId as in {@link evolveColumns}. */
  needsColumns(committedId: number): boolean {
    if (!this.#hasNews && !this.findings.hasNews) return false
    return !isSameColumns(this.#columns, evolveColumns(this.#columns, committedId, this.take()).columns)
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
    const inferred = this.#inference.fields()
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
