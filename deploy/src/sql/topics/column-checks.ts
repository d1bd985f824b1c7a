/** Rejects a statement that would get a wrong result from a column of a topic. */
import { REST_FIELD_ID, type TableColumns } from '@stratalog/consumer/tables'
import type { IcebergField, IcebergType } from '@stratalog/iceberg'
import { MISSING_NUMBER } from '@stratalog/proto/json-text'
import { type Engine, queryFailed, quoteName, quoteText } from '../engine.ts'
import { type ComparedValue, comparedValues, pathOf, refersTo } from '../query/compared-values.ts'
import type { Statement } from '../query/statements.ts'
import { allNodes, columnNamesOf, type SyntaxNode } from '../query/syntax-tree.ts'
import { checkTimeOrder } from './time-order.ts'
import type { TopicData } from './topic-data.ts'

/** The number of values that show whether a path into a JSON column has numbers. */
const JSON_SAMPLE_COUNT = 10_000

export class ColumnChecks {
  readonly #engine: Engine
  readonly #statement: Statement
  /** Null if the statement has no syntax tree. */
  readonly #compared: readonly ComparedValue[] | null
  /** Those that may refer to columns, as written. */
  readonly #names: readonly string[]

  constructor(engine: Engine, statement: Statement, query: SyntaxNode | null) {
    this.#engine = engine
    this.#statement = statement
    this.#compared = query && comparedValues(query)
    this.#names = query ? allNodes(query).flatMap(columnNamesOf) : statement.words
  }

  /** Checks the columns that a script may also have copied to a table of its own. Errors: QUERY_FAILED. */
  async checkOrder(topic: string, data: TopicData): Promise<void> {
    const { fields, notes } = data.columns
    const holdsNumbers = (id: number, type: IcebergType): boolean => {
      if (typeof type === 'string') return notes[id]?.type?.hasNumbers === true
      if (type.type === 'list') return holdsNumbers(type['element-id'], type.element)
      return type.type === 'map' && holdsNumbers(type['value-id'], type.value)
    }
    const hasCast = /\bcast\b|try_cast|: :/i.test(this.#statement.words.join(' '))
    for (const { id, name, type } of structsIn(fields).flat()) {
      if (!holdsNumbers(id, type)) continue
      const isCompared = this.#compared?.some(({ expression }) => refersTo(expression, name))
      if (isCompared ?? (this.#isNamed(name) && !hasCast)) throw textOrderError(topic, quoteName(name), 'column')
    }
    const named = (hasCast ? [] : [...new Set(this.#names)]).map((name) => ({
      expression: { column_names: [name] },
      limits: [],
    }))
    await checkTimeOrder(this.#engine, topic, data, this.#compared ?? named)
  }

  /** Checks a topic whose view exists. Errors: QUERY_FAILED. */
  async checkView(topic: string, { columns, restCount }: TopicData): Promise<void> {
    for (const siblings of structsIn(columns.fields)) this.#checkNames(topic, siblings, columns)
    await this.#checkJsonOrder(topic, columns)
    if (restCount > 0) await this.#checkNulls(topic, columns)
  }

  #isNamed(name: string): boolean {
    return this.#names.some((each) => each.toLowerCase() === name.toLowerCase())
  }

  /** A field has another column if its name is taken, ignoring case. The name must then clearly mean its own column. */
  #checkNames(topic: string, siblings: readonly IcebergField[], { notes }: TableColumns): void {
    for (const { id, name: column } of siblings) {
      const { field, role } = notes[id] ?? {}
      if (field === undefined || role !== undefined) continue
      const owner = siblings.find(({ name }) => name.toLowerCase() === field.toLowerCase())?.name ?? field.toLowerCase()
      const isClear = (name: string): boolean =>
        name === owner && (name !== field || this.#statement.text.includes(quoteName(name)))
      const unclear = this.#names.find((name) => name.toLowerCase() === field.toLowerCase() && !isClear(name))
      if (unclear === undefined || (owner !== '_partition' && !siblings.some(({ name }) => name === owner))) continue
      throw queryFailed(
        `the column ${unclear} of ${topic} is ambiguous, because SQL ignores the case of names and has built-in columns`,
        `Write ${quoteName(column)} for the field ${JSON.stringify(field)}, or ${quoteName(owner)}, with the quotes, for the other column.`,
      )
    }
  }

  /** DuckDB orders JSON as text, and rounds it to compare it with an integer. */
  async #checkJsonOrder(topic: string, { fields, notes }: TableColumns): Promise<void> {
    const jsonColumns = fields.filter(({ id }) => notes[id]?.json || id === REST_FIELD_ID).map(({ name }) => name)
    for (const { expression, isBesideNumber } of this.#compared ?? []) {
      const path = pathOf(expression)
      const start = path.findIndex((step) => jsonColumns.some((name) => name.toLowerCase() === step.toLowerCase()))
      if (start === -1 || start === path.length - 1) continue
      const value = `${quoteName(path[start]!)}->${quoteText(`/${path.slice(start + 1).join('/')}`)}`
      const types = `SELECT json_type(${value}) AS type FROM ${viewOf(topic)} WHERE type IS NOT NULL LIMIT ${JSON_SAMPLE_COUNT}`
      const numeric = isBesideNumber ? `'DOUBLE'` : `'DOUBLE', 'BIGINT', 'UBIGINT'`
      const found = await this.#engine.rows(`FROM (${types}) WHERE type IN (${numeric}) LIMIT 1`)
      if (found.length > 0) throw textOrderError(topic, path.slice(start).map(quoteName).join('.'), 'JSON field')
    }
  }

  /** A declared type, or a statement that refers to `_rest`, accepts that values are only there. */
  async #checkNulls(topic: string, { fields, notes }: TableColumns): Promise<void> {
    const rest = fields.find(({ id }) => id === REST_FIELD_ID)?.name
    if (rest === undefined || this.#isNamed(rest)) return
    for (const { id, name } of fields) {
      const { field = name, origin } = notes[id] ?? {}
      if (id <= REST_FIELD_ID || origin === 'declared' || !this.#isNamed(name)) continue
      const pointer = `/${field.replaceAll('~', '~0').replaceAll('/', '~1')}`
      const value = `(${quoteName(rest)}->>${quoteText(pointer)})`
      const isLost = `${quoteName(name)} IS NULL AND NOT regexp_matches(${value}, ${quoteText(MISSING_NUMBER.source)}, 'i')`
      const [row] = await this.#engine.rows(`SELECT left(${value}, 60) FROM ${viewOf(topic)} WHERE ${isLost} LIMIT 1`)
      if (row === undefined) continue
      throw queryFailed(
        `the column ${name} of ${topic} is null for values that do not fit its type, such as ${JSON.stringify(row[0])}`,
        `They are in ${rest}. Refer to that column, as in \`where ${rest} is null\`, or declare a type in table.fields.`,
      )
    }
  }
}

function viewOf(topic: string): string {
  return `temp.main.${quoteName(topic)}`
}

/** Returns the fields of a row, and those of each struct within it. */
function structsIn(fields: readonly IcebergField[]): (readonly IcebergField[])[] {
  const structsOf = (type: IcebergType): (readonly IcebergField[])[] => {
    if (typeof type === 'string') return []
    return type.type === 'struct' ? structsIn(type.fields) : structsOf(type.type === 'list' ? type.element : type.value)
  }
  return [fields, ...fields.flatMap(({ type }) => structsOf(type))]
}

function textOrderError(topic: string, name: string, kind: string): Error {
  return queryFailed(
    `the ${kind} ${name} of ${topic} has numbers but no numeric type, so they would not be compared as numbers`,
    `Write try_cast(${name} as double), which makes other values null, or ${name}::text. A table can declare the type in table.fields.`,
  )
}
