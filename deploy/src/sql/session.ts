/**
 * Runs the statements of a script. Each topic that a statement names becomes a view for the duration of that statement.
 *
 * If DuckDB gives a statement's syntax tree, it shows the topics and which of their records are needed. Otherwise, as
 * for PIVOT or a query of a view, a topic is read completely when DuckDB reports it as a missing table.
 */
import type { DuckDBResult } from '@duckdb/node-api'
import { isTopicId } from '@stratalog/bucket'
import { fallbackOn, formatCount, isStratalogError, messageOf, nearestName, StratalogError } from '@stratalog/proto'
import { type Engine, queryFailed, quoteName, quoteText, STREAM_FAILED } from './engine.ts'
import { hasIndirectReferences, Pruning } from './query/pruning.ts'
import { findReferences, type TableReference, usedColumnsOf } from './query/references.ts'
import type { Statement } from './query/statements.ts'
import { allNodes, parseQuery, type SyntaxNode } from './query/syntax-tree.ts'
import type { Reporter } from './reporter.ts'
import { ColumnChecks } from './topics/column-checks.ts'
import type { ReadRequest, TopicSource } from './topics/topic-data.ts'
import { TopicViews, WHOLE_TOPIC } from './topics/topic-views.ts'

const LISTED_NAMES_MAX = 10

export interface SessionOptions {
  readonly engine: Engine
  readonly source: TopicSource
  readonly reporter: Reporter
  /** False with `--no-prune`. */
  readonly mayPrune: boolean
  readonly print: (result: DuckDBResult) => Promise<void>
}

/** By topic. */
type TopicReferences = ReadonlyMap<string, readonly TableReference[]>

/** Other statements may begin a transaction, or define a view or a macro that refers to a topic. */
const COPY_TARGET = / to '[^']*\.(tsv|arrows?|feather|avro|orc|xls|xml|zip)(?:\.gz|\.zst)?'(.*)/s
const STATELESS_KEYWORDS = ['select', 'from', 'with', 'pivot', 'unpivot', 'copy', 'set', 'reset']
const MISSING_TABLE =
  /^(?:Catalog Error: Table with name "?(.+?)"? does not exist|IO Error: No files found that match the pattern "(.+)")/
/** The rows that a query with a LIMIT reads at least, and the factor by which they grow while they are not enough. */
const ROW_BUDGET = { min: 2048, growth: 16 }
/** A query that names an unknown column is retried without pruning if that reads at most this many more offsets. */
const RETRY_OFFSET_COUNT_MAX = 500_000

export async function runScript(statements: readonly Statement[], options: SessionOptions): Promise<void> {
  for (const statement of statements) {
    rejectExtensions(statement)
    checkCopyFormat(statement)
    await options.engine.checkSyntax(statement.text)
  }
  const session = new Session(options, statements)
  for (const statement of statements) await session.run(statement)
}

function rejectExtensions({ keyword, words }: Statement): void {
  const text = words.join(' ').toLowerCase()
  const isSetting =
    ['set', 'reset', 'pragma'].includes(keyword) && /\bauto(install|load)_|\bextension_director/.test(text)
  if (isSetting || ['install', 'force', 'load'].includes(keyword) || text.startsWith('update extensions')) {
    throw queryFailed('an extension cannot be installed or loaded')
  }
}

/** DuckDB writes comma-separated text to a file whose extension it does not know. */
function checkCopyFormat({ keyword, words }: Statement): void {
  const [, extension, copyOptions = ''] = COPY_TARGET.exec(words.join(' ').toLowerCase()) ?? []
  if (keyword !== 'copy' || extension === undefined || /\b(?:format|csv|delim|delimiter|sep)\b/.test(copyOptions))
    return
  const remedy = extension === 'tsv' ? "add (DELIMITER '\\t')" : 'use .parquet, .csv or .json, or add (FORMAT csv)'
  throw queryFailed(`COPY would write comma-separated text to a .${extension} file: ${remedy}`)
}

class Session {
  readonly #options: SessionOptions
  readonly #engine: Engine
  readonly #views: TopicViews
  readonly #scriptWords: ReadonlySet<string>
  /** Several statements share the files of a topic, which must then have all columns. */
  readonly #isOnlyStatement: boolean
  /** Whether the syntax tree of a statement shows all its references to topics. */
  #isStateless = true
  #mayHaveTables = false
  /** Of the current statement. */
  #checks: ColumnChecks | null = null

  constructor(options: SessionOptions, statements: readonly Statement[]) {
    this.#options = options
    this.#engine = options.engine
    this.#views = new TopicViews(options.engine, options.source)
    this.#scriptWords = new Set(statements.flatMap(({ words }) => words))
    this.#isOnlyStatement = statements.length === 1
  }

  async run(statement: Statement): Promise<void> {
    const { source, reporter, mayPrune, print } = this.#options
    const sql = /^show tables$/i.test(statement.words.join(' ')) ? await showTablesQuery(source) : statement.text
    const query = await parseQuery(this.#engine, statement.queryText)
    if (query === null && !STATELESS_KEYWORDS.includes(statement.keyword)) this.#isStateless = false
    this.#checks = new ColumnChecks(this.#engine, statement, query)
    const topics = query === null ? new Map() : await this.#findTopics(query)
    const isTransparent = query !== null && this.#isStateless && !hasIndirectReferences(query)
    const pruned =
      isTransparent && mayPrune && topics.size > 0 ? await this.#startPruned(statement, query, topics) : null
    const result = pruned ?? (await this.#startUnpruned(sql, [...topics.keys()], isTransparent))
    const isSelect = result.statementType === this.#engine.module.StatementType.SELECT
    await print(result).catch(async (error: unknown) => {
      throw isSelect && messageOf(error) === STREAM_FAILED
        ? await this.#findStreamError(sql, pruned !== null, error)
        : error
    })
    if (pruned !== null) await this.#engine.rows('COMMIT')
    for (const [topic, { report }] of this.#views.current) {
      reporter.reportRead(report)
      for (const warning of await this.#views.warningsOf(topic, statement.words)) reporter.warn(warning)
    }
    await this.#views.dropAll(!STATELESS_KEYWORDS.includes(statement.keyword))
    this.#mayHaveTables ||= !STATELESS_KEYWORDS.includes(statement.keyword)
  }

  /** Errors: UNKNOWN_TOPIC_OR_PARTITION, before any topic is read. */
  async #findTopics(query: SyntaxNode): Promise<TopicReferences> {
    const { source } = this.#options
    const cteNames = allNodes(query).flatMap(({ cte_map }) => cte_map?.map.map(({ key }) => key.toLowerCase()) ?? [])
    const topics = new Map<string, TableReference[]>()
    for (const reference of findReferences(query)) {
      const { name } = reference
      if (this.#mayHaveTables && (await this.#findRelation(name)) === 'created') continue
      // A name with other characters is a file.
      const topic = /^[\w.-]+$/.test(name) ? await findTopic(source, name) : null
      if (topic !== null) topics.set(topic, [...(topics.get(topic) ?? []), reference])
      else if (/^[\w-]+$/.test(name) && !cteNames.includes(name.toLowerCase())) {
        if ((await this.#findRelation(name)) === null) throw await unknownTopic(source, name)
      }
    }
    for (const topic of topics.keys()) {
      const conflicting = (await topicsIgnoringCase(source, topic)).filter((each) => topics.has(each))
      if (conflicting.length > 1) throw caseConflict(conflicting)
    }
    return topics
  }

  /** Looks for a table or view that the script has created, or that DuckDB provides. */
  async #findRelation(name: string): Promise<'created' | 'internal' | null> {
    const [row] = await this.#engine.rows(`
      SELECT bool_or(NOT internal) FROM (
        SELECT table_name AS name, internal, database_name, schema_name FROM duckdb_tables()
        UNION ALL SELECT view_name, internal, database_name, schema_name FROM duckdb_views()
      ) WHERE lower(name) = lower(${quoteText(name)})
        AND (internal OR database_name = 'temp' OR in_search_path(database_name, schema_name))`)
    const [isCreated] = row!
    if (isCreated === null) return null
    return isCreated ? 'created' : 'internal'
  }

  /** Starts the statement in a transaction, which fixes `now()`. Returns null if it must run without pruning instead. */
  async #startPruned(statement: Statement, query: SyntaxNode, topics: TopicReferences): Promise<DuckDBResult | null> {
    await this.#engine.rows('BEGIN')
    const pruning = new Pruning(this.#engine, query, [...topics.values()].flat())
    try {
      const usedColumns = this.#isOnlyStatement ? usedColumnsOf(query) : undefined
      if (await this.#createPrunedViews(statement, pruning, topics, usedColumns))
        return await this.#start(statement.text)
    } catch (error) {
      if (!isStratalogError(error, 'QUERY_FAILED')) throw error
      const unseenCount = [...this.#views.current.values()].reduce((sum, data) => sum + data.unseenOffsetCount, 0)
      if (!error.message.startsWith('Binder Error') || unseenCount === 0) throw await this.#explained(error)
      if (unseenCount > RETRY_OFFSET_COUNT_MAX) {
        const hint = `The columns come from the records that were read, which omit ${formatCount(unseenCount)} offsets. If only those have the column, give --no-prune.`
        throw queryFailed(error.message, hint)
      }
    }
    await this.#engine.rows('ROLLBACK')
    return null
  }

  /** Returns false if the conditions cannot be used. */
  async #createPrunedViews(
    { queryText }: Statement,
    pruning: Pruning,
    topics: TopicReferences,
    usedColumns: ReadRequest['usedColumns'],
  ): Promise<boolean> {
    const limit = await pruning.plainLimit()
    for (const [topic, references] of topics) {
      // The statement itself reports the error, if it evaluates that constant at all.
      const selection = await pruning.selectionOf(references).catch(fallbackOn('QUERY_FAILED', null))
      if (selection === null) return false
      const isDescribed = references.some((reference) => reference.isDescribed)
      let rowBudget = limit === null ? Number.POSITIVE_INFINITY : Math.max(ROW_BUDGET.min, limit)
      for (; ; rowBudget *= ROW_BUDGET.growth) {
        const request: ReadRequest = { selection, rowBudget, isDescribed, usedColumns }
        const { columns, isCutShort } = await this.#views.create(topic, request)
        if (columns.fields.some(({ name }) => pruning.keywords.includes(name.toLowerCase()))) return false
        if (!isCutShort || (await this.#rowCountOf(queryText)) === limit) break
      }
    }
    return true
  }

  async #rowCountOf(queryText: string): Promise<number> {
    // The query is bound on its own first, so that an error quotes only its text.
    await this.#engine.checkBinding(queryText)
    return Number((await this.#engine.rows(`SELECT count(*) FROM (${queryText})`))[0]![0])
  }

  /** @param isTransparent whether `topics` are all that the statement reads. */
  async #startUnpruned(sql: string, topics: readonly string[], isTransparent: boolean): Promise<DuckDBResult> {
    const { source } = this.#options
    const create = async (topic: string): Promise<void> => {
      const named = (await topicsIgnoringCase(source, topic)).filter((each) => this.#scriptWords.has(each))
      if (!isTransparent && named.length > 1) throw caseConflict(named)
      await this.#views.create(topic, WHOLE_TOPIC)
    }
    for (const topic of topics) await create(topic)
    for (;;) {
      try {
        return await this.#start(sql)
      } catch (error) {
        const name = missingTableOf(error)
        const topic = name === null || isTransparent ? null : await findTopic(source, name)
        if (topic === null || this.#views.current.has(topic)) throw await this.#explained(error)
        await create(topic)
      }
    }
  }

  async #start(sql: string): Promise<DuckDBResult> {
    await this.#views.check(this.#checks!)
    using _progress = this.#options.reporter.showRunning(() => this.#engine.progress)
    return await this.#engine.start(sql)
  }

  /** Runs a query again and discards its rows, because only a result that is not streamed has an error message. */
  async #findStreamError(sql: string, hasOwnTransaction: boolean, original: unknown): Promise<unknown> {
    if (hasOwnTransaction) {
      await this.#engine.rows('ROLLBACK')
      await this.#views.restore()
    }
    const error = await this.#engine.rows(`EXPLAIN ANALYZE ${sql}`).then(
      () => original,
      (thrown: unknown) => thrown,
    )
    return messageOf(error).startsWith('TransactionContext') ? original : error
  }

  /** Replaces DuckDB's error about a missing table with one about topics. */
  async #explained(error: unknown): Promise<unknown> {
    const name = missingTableOf(error)
    if (name === null || !isStratalogError(error)) return error
    const { source } = this.#options
    if ((await findTopic(source, name)) !== null) {
      return queryFailed(error.message, `Put the name of the topic in double quotes: ${quoteName(name)}.`)
    }
    return error.message.startsWith('Catalog') ? await unknownTopic(source, name) : error
  }
}

function missingTableOf(error: unknown): string | null {
  const match = isStratalogError(error, 'QUERY_FAILED') ? MISSING_TABLE.exec(error.message) : null
  return match?.[1] ?? match?.[2] ?? null
}

async function showTablesQuery(source: TopicSource): Promise<string> {
  const names = (await listedTopics(source)).map(quoteText).join(', ')
  return `SELECT unnest([${names}]::VARCHAR[]) AS name UNION SELECT name FROM (SHOW TABLES) ORDER BY name`
}

/**
 * Matches the table names in a query with topics. DuckDB ignores the case of names, but topic names do not.
 * Prefers the exact name. Returns null if no topic matches. Errors: QUERY_FAILED if the name is ambiguous.
 */
async function findTopic(source: TopicSource, name: string): Promise<string | null> {
  const matches = await topicsIgnoringCase(source, name)
  if (matches.includes(name) || (source.acceptsIds && isTopicId(name))) return name
  if (matches.length <= 1) return matches[0] ?? null
  throw queryFailed(`${name} is ambiguous: there are the topics ${matches.join(' and ')}`, 'Use the exact name.')
}

async function topicsIgnoringCase(source: TopicSource, name: string): Promise<string[]> {
  return (await source.names()).filter((topic) => topic.toLowerCase() === name.toLowerCase()).sort()
}

/** Returns the topics in order of name, except internal ones. */
async function listedTopics(source: TopicSource): Promise<string[]> {
  return (await source.names()).filter((name) => !name.startsWith('__')).sort()
}

function caseConflict(topics: readonly string[]): StratalogError {
  return queryFailed(
    `the topics ${topics.join(' and ')} cannot be used together, because SQL ignores the case of names`,
    `Copy one in a statement of its own: CREATE TABLE copied AS FROM "${topics[0]}";`,
  )
}

async function unknownTopic(source: TopicSource, name: string): Promise<StratalogError> {
  const names = await listedTopics(source)
  const nearest = nearestName(name, names)
  const more = names.length > LISTED_NAMES_MAX ? ', and others that `SHOW TABLES` lists' : ''
  const list =
    names.length === 0
      ? 'There are no topics.'
      : `The topics are ${names.slice(0, LISTED_NAMES_MAX).join(', ')}${more}.`
  const hint = nearest === null ? list : `Did you mean "${nearest}"?`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${name}`, { topic: name, hint })
}
