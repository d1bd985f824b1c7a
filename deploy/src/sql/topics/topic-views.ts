/** The temporary views through which one statement reads its topics. */

import { REST_FIELD_ID, type TableColumns, UNAVAILABLE_FIELD } from '@stratalog/consumer/tables'
import type { IcebergField, IcebergType } from '@stratalog/iceberg'
import { pluralize } from '@stratalog/proto'
import type { Warning } from '../../diagnostics/warning.ts'
import { type Engine, quoteName } from '../engine.ts'
import { EVERYTHING, isEverything } from '../query/selection.ts'
import { restWarning } from './read-warnings.ts'
import type { ReadRequest, TopicData, TopicSource } from './topic-data.ts'
import { viewQuery } from './topic-view.ts'

const LATEST_ROW_WORDS = ['desc', 'max', 'max_by', 'arg_max', 'argmax', 'last']

const REST_SAMPLE_ROW_COUNT = 1000
const NAMED_FIELD_COUNT_MAX = 10

export const WHOLE_TOPIC: ReadRequest = {
  selection: EVERYTHING,
  rowBudget: Number.POSITIVE_INFINITY,
  isDescribed: false,
}

export class TopicViews {
  /** By topic. */
  readonly current: Map<string, TopicData> = new Map()
  readonly #engine: Engine
  readonly #source: TopicSource
  /** The topics that were read completely. Later statements reuse their files. */
  readonly #complete = new Map<string, TopicData>()

  constructor(engine: Engine, source: TopicSource) {
    this.#engine = engine
    this.#source = source
  }

  /** Reads a topic, and creates or replaces its view. */
  async create(topic: string, request: ReadRequest): Promise<TopicData> {
    const data = this.#complete.get(topic) ?? (await this.#source.read(topic, request))
    if (isEverything(request.selection) && !data.isCutShort) this.#complete.set(topic, data)
    await this.#define(topic, data)
    this.current.set(topic, data)
    return data
  }

  /**
   * Returns the warnings about the records and columns of a current view.
   * @param statementWords the names and keywords of the statement that has read it.
   */
  async warningsOf(topic: string, statementWords: readonly string[]): Promise<readonly Warning[]> {
    const { warnings: readWarnings, restCount, omitsRows, columns } = this.current.get(topic)!
    const words = new Set(statementWords.map((word) => word.toLowerCase()))
    const warnings = [...readWarnings, ...columnWarnings(topic, columns, words)]
    if (ordersKeysByOffset(words) && (await this.#hasSpreadKeys(topic))) warnings.push(spreadKeysWarning(topic))
    if (omitsRows && columns.fields.some(({ name }) => name === UNAVAILABLE_FIELD)) {
      const count = await this.#countValues(topic, UNAVAILABLE_FIELD)
      if (count > 0) warnings.push(unavailableWarning(topic, count))
    }
    if (restCount <= 0) return warnings
    // Another engine may have dropped or renamed the column.
    const rest = columns.fields.find(({ id }) => id === REST_FIELD_ID)
    if (rest === undefined) return [...warnings, restWarning(topic, restCount, [])]
    const column = quoteName(rest.name)
    const count = omitsRows ? await this.#countValues(topic, column) : restCount
    return count === 0 ? warnings : [...warnings, restWarning(topic, count, await this.#fieldsIn(topic, column))]
  }

  /** Creates the views again after a rollback. */
  async restore(): Promise<void> {
    for (const [topic, data] of this.current) await this.#define(topic, data)
  }

  async dropAll(): Promise<void> {
    for (const topic of this.current.keys())
      await this.#engine.rows(`DROP VIEW IF EXISTS temp.main.${quoteName(topic)}`)
    this.current.clear()
  }

  async #hasSpreadKeys(topic: string): Promise<boolean> {
    const keys = `FROM temp.main.${quoteName(topic)} WHERE _key IS NOT NULL GROUP BY _key`
    return (await this.#engine.rows(`SELECT 1 ${keys} HAVING min(_partition) < max(_partition) LIMIT 1`)).length > 0
  }

  async #countValues(topic: string, column: string): Promise<number> {
    const query = `SELECT count(*) FROM temp.main.${quoteName(topic)} WHERE ${column}::VARCHAR <> 'null'`
    return Number((await this.#engine.rows(query))[0]![0])
  }

  async #fieldsIn(topic: string, column: string): Promise<string[]> {
    const view = `temp.main.${quoteName(topic)}`
    const sample = `SELECT ${column} AS rest FROM ${view} WHERE ${column} IS NOT NULL LIMIT ${REST_SAMPLE_ROW_COUNT}`
    const query = `SELECT DISTINCT unnest(json_keys(rest)) FROM (${sample}) ORDER BY 1 LIMIT ${NAMED_FIELD_COUNT_MAX}`
    return (await this.#engine.rows(query)).map(([name]) => String(name))
  }

  async #define(topic: string, { columns, query }: TopicData): Promise<void> {
    await this.#engine.rows(`CREATE OR REPLACE TEMP VIEW ${quoteName(topic)} AS ${viewQuery(columns, query)}`)
  }
}

/**
 * The warnings about columns that a statement names, and whose values may not be what it assumes.
 * @param words those of the statement, in lower case.
 */
function columnWarnings(topic: string, { fields, notes }: TableColumns, words: ReadonlySet<string>): Warning[] {
  const holdsNumbers = (id: number, type: IcebergType): boolean => {
    if (typeof type === 'string') return notes[id]?.type?.hasNumbers === true
    if (type.type === 'list') return holdsNumbers(type['element-id'], type.element)
    return type.type === 'map' && holdsNumbers(type['value-id'], type.value)
  }
  const warningsIn = (siblings: readonly IcebergField[]): Warning[] =>
    siblings.flatMap(({ id, name, type }) => {
      const nested = warningsIn(nestedFieldsOf(type))
      if (!words.has(name.toLowerCase())) return nested
      const rival = siblings.find(
        (other) =>
          other.id !== id &&
          notes[other.id]?.role === undefined &&
          notes[other.id]?.field?.toLowerCase() === name.toLowerCase(),
      )
      return [
        ...(holdsNumbers(id, type) ? [numbersWarning(topic, name)] : []),
        ...(rival === undefined ? [] : [rivalWarning(topic, name, notes[rival.id]!.field!, rival.name)]),
        ...nested,
      ]
    })
  return warningsIn(fields)
}

/** Whether a statement seems to choose each key's latest row by its offset alone. */
function ordersKeysByOffset(words: ReadonlySet<string>): boolean {
  return (
    words.has('_key') &&
    words.has('_offset') &&
    !words.has('_timestamp') &&
    LATEST_ROW_WORDS.some((word) => words.has(word))
  )
}

function spreadKeysWarning(topic: string): Warning {
  return {
    code: 'KEYS_IN_SEVERAL_PARTITIONS',
    message: `${topic} has keys in more than one partition, so the greatest _offset of a key may not be its latest record`,
    hint: '--latest gives the current row of each key',
  }
}

function unavailableWarning(topic: string, rowCount: number): Warning {
  return {
    code: 'VALUES_UNAVAILABLE',
    message: `${topic} has nulls in place of large values that Debezium did not send, in ${pluralize(rowCount, 'row')} of those read`,
    hint: 'the column _unavailable names the fields; a new snapshot of the source table provides them',
  }
}

function nestedFieldsOf(type: IcebergType): readonly IcebergField[] {
  if (typeof type === 'string') return []
  return type.type === 'struct' ? type.fields : nestedFieldsOf(type.type === 'list' ? type.element : type.value)
}

function numbersWarning(topic: string, column: string): Warning {
  return {
    code: 'NUMBERS_AS_TEXT',
    message: `the column ${column} of ${topic} is text, because no numeric type holds all its values, so its numbers compare as text`,
    hint: `use try_cast("${column}" as double), or declare a type in table.fields`,
  }
}

function rivalWarning(topic: string, name: string, field: string, column: string): Warning {
  return {
    code: 'COLUMN_RENAMED',
    message: `the field "${field}" of ${topic} is in the column ${column}, because ${name} names another column`,
    hint: 'SQL ignores the case of names; DESCRIBE lists the columns',
  }
}
