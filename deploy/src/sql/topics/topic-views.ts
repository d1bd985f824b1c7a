/** The temporary views through which one statement reads its topics. */

import { REST_FIELD_ID } from '@stratalog/consumer/tables'
import type { Warning } from '../../diagnostics/warning.ts'
import { type Engine, quoteName } from '../engine.ts'
import { EVERYTHING, isEverything } from '../query/selection.ts'
import type { ColumnChecks } from './column-checks.ts'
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
  readonly #copied = new Map<string, TopicData>()

  constructor(engine: Engine, source: TopicSource) {
    this.#engine = engine
    this.#source = source
  }

  /** Reads a topic, and creates or replaces its view. */
  async create(topic: string, request: ReadRequest): Promise<TopicData> {
    const data = this.#complete.get(topic) ?? (await this.#source.read(topic, request))
    if (isEverything(request.selection) && !data.isCutShort && request.usedColumns === undefined)
      this.#complete.set(topic, data)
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
    const warnings = [...readWarnings]
    if (ordersKeysByOffset(words) && (await this.#hasSpreadKeys(topic))) warnings.push(spreadKeysWarning(topic))
    if (restCount <= 0) return warnings
    // Another engine may have dropped or renamed the column.
    const rest = columns.fields.find(({ id }) => id === REST_FIELD_ID)
    if (rest === undefined) return [...warnings, restWarning(topic, restCount, [])]
    const column = quoteName(rest.name)
    const count = omitsRows ? await this.#countValues(topic, column) : restCount
    return count === 0 ? warnings : [...warnings, restWarning(topic, count, await this.#fieldsIn(topic, column))]
  }

  /** Errors: QUERY_FAILED if the statement would get a wrong result from a column. */
  async check(checks: ColumnChecks): Promise<void> {
    for (const [topic, data] of this.current) await checks.checkView(topic, data)
    for (const [topic, data] of [...this.current, ...this.#copied]) await checks.checkOrder(topic, data)
  }

  /** Creates the views again after a rollback. */
  async restore(): Promise<void> {
    for (const [topic, data] of this.current) await this.#define(topic, data)
  }

  /** @param mayBeCopied whether the statement may have copied rows to a table. */
  async dropAll(mayBeCopied: boolean): Promise<void> {
    if (mayBeCopied) for (const entry of this.current) this.#copied.set(...entry)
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
