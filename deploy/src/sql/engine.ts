/** An in-memory DuckDB database. DuckDB is an optional install, so all other files import only its types. */
import nodeModule from 'node:module'
import { join } from 'node:path'
import type * as DuckDb from '@duckdb/node-api'
import { throwIfAborted } from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'
import { CommandError } from '../diagnostics/command-error.ts'

export type DuckDbModule = typeof DuckDb

export const DUCKDB_PACKAGE = '@duckdb/node-api@1.5.5-r.5'
export const STREAM_FAILED = 'the query failed after it had returned some rows'
/** The analysis of queries depends on the syntax tree of this series. */
const VERSION_PREFIX = 'v1.5.'
const INTERRUPT_INTERVAL_MS = 50

/** Errors: `PACKAGE_MISSING`. */
export async function loadDuckDb(
  load: () => Promise<DuckDbModule> = () => import('@duckdb/node-api'),
): Promise<DuckDbModule> {
  const missing = (problem: string): CommandError =>
    new CommandError(
      'PACKAGE_MISSING',
      `SQL queries need the package ${DUCKDB_PACKAGE}, ${problem}`,
      `run \`npm install --save-exact ${DUCKDB_PACKAGE}\` where stratalog is installed; add --global for a global installation`,
    )
  const module = await load().catch((error: NodeJS.ErrnoException) => {
    const isAbsent = error.code === 'ERR_MODULE_NOT_FOUND'
    throw missing(isAbsent ? 'which is not installed' : `which cannot be loaded: ${messageOf(error).split('\n')[0]}`)
  })
  if (!module.version().startsWith(VERSION_PREFIX)) throw missing(`but DuckDB ${module.version()} is installed`)
  keepByteOrderMarks()
  return module
}

/**
 * The package decodes strings with a default `TextDecoder`, which removes a leading U+FEFF, and has no option for that.
 * A release without this file is left as it is.
 */
function keepByteOrderMarks(): void {
  try {
    const accessors = nodeModule.createRequire(import.meta.url)('@duckdb/node-api/lib/vectors/dataAccessors.js')
    accessors.textDecoder = new TextDecoder('utf-8', { ignoreBOM: true })
  } catch (error) {
    if (!/^(MODULE_NOT_FOUND|ERR_PACKAGE_PATH_NOT_EXPORTED)$/.test((error as NodeJS.ErrnoException).code ?? ''))
      throw error
  }
}

/** Errors of all methods: QUERY_FAILED; CANCELLED. */
export class Engine implements Disposable {
  readonly module: DuckDbModule
  readonly #instance: DuckDb.DuckDBInstance
  readonly #connection: DuckDb.DuckDBConnection
  readonly #signal: AbortSignal

  /** @param directory receives the data that does not fit in memory. */
  static async open(module: DuckDbModule, directory: string, signal: AbortSignal): Promise<Engine> {
    const instance = await module.DuckDBInstance.create(':memory:', {
      autoinstall_known_extensions: 'false',
      autoload_known_extensions: 'false',
      // This directory does not exist, so extensions that another DuckDB has installed are not found.
      extension_directory: join(directory, 'extensions'),
      temp_directory: join(directory, 'spill'),
    })
    const connection = await instance.connect()
    await connection.run("SET TimeZone = 'UTC'; SET enable_progress_bar_print = false; SET enable_progress_bar = true")
    return new Engine(module, instance, connection, signal)
  }

  private constructor(
    module: DuckDbModule,
    instance: DuckDb.DuckDBInstance,
    connection: DuckDb.DuckDBConnection,
    signal: AbortSignal,
  ) {
    this.module = module
    this.#instance = instance
    this.#connection = connection
    this.#signal = signal
  }

  /** The completed share of the running statement, 0..1. */
  get progress(): number {
    return Math.min(1, Math.max(0, this.#connection.progress.percentage / 100))
  }

  /** Runs a statement with a small result. */
  rows(sql: string): Promise<DuckDb.DuckDBValue[][]> {
    return this.#call(async () => (await this.#connection.runAndReadAll(sql)).getRows())
  }

  /** Like {@link rows}, but a failure does not abort the current transaction. */
  async rowsOutsideTransaction(sql: string): Promise<DuckDb.DuckDBValue[][]> {
    const connection = await this.#instance.connect()
    try {
      return await this.#call(async () => (await connection.runAndReadAll(sql)).getRows(), connection)
    } finally {
      connection.closeSync()
    }
  }

  async checkSyntax(sql: string): Promise<void> {
    await this.#call(() => this.#connection.extractStatements(sql))
  }

  /** Resolves the names and types of a query without running it. */
  async checkBinding(sql: string): Promise<void> {
    await this.#call(async () => (await this.#connection.prepare(sql)).destroySync())
  }

  /** Starts a statement. Its rows are computed as {@link chunks} fetches them. */
  start(sql: string): Promise<DuckDb.DuckDBResult> {
    return this.#call(() => this.#connection.stream(sql))
  }

  /** If the statement fails meanwhile, the error has the message {@link STREAM_FAILED}. */
  async *chunks(result: DuckDb.DuckDBResult): AsyncGenerator<DuckDb.DuckDBDataChunk, void, undefined> {
    for (;;) {
      const chunk = await this.#call(() => result.fetchChunk())
      if (chunk === null || chunk.rowCount === 0) break
      yield chunk
    }
    // The bindings end a failed stream like a complete one, and do not expose its error. Only the return type differs.
    if (result.returnType !== this.module.ResultReturnType.INVALID) return
    throwIfAborted(this.#signal)
    throw queryFailed(STREAM_FAILED)
  }

  [Symbol.dispose](): void {
    this.#connection.closeSync()
    this.#instance.closeSync()
  }

  async #call<Result>(action: () => Promise<Result>, connection = this.#connection): Promise<Result> {
    throwIfAborted(this.#signal)
    // The interrupt is repeated, because DuckDB ignores one that arrives before the statement has started.
    const timer = setInterval(() => this.#signal.aborted && connection.interrupt(), INTERRUPT_INTERVAL_MS)
    try {
      return await action()
    } catch (error) {
      throwIfAborted(this.#signal)
      throw queryFailed(messageOf(error).replace(/^Failed to extract statements: /, ''))
    } finally {
      clearInterval(timer)
    }
  }
}

export function queryFailed(message: string, hint: string = hintFor(message)): StratalogError {
  return new StratalogError('QUERY_FAILED', message, { hint })
}

function hintFor(message: string): string {
  if (/No space left|quota exceeded/i.test(message)) return 'Free disk space, or set TMPDIR to a larger file system.'
  if (/\bextension\b/i.test(message.split('\nLINE ')[0]!)) {
    return 'Only the extensions icu, json and parquet are available. To use others, export with COPY and open the file in DuckDB.'
  }
  if (/^Parser Error: syntax error at or near "[-.]/.test(message)) {
    return 'Put a topic name with a hyphen or a dot in double quotes.'
  }
  if (/^Parser Error: syntax error at or near .*\nLINE 1: \S+\.sql\s/s.test(message))
    return 'To run a file, give --file.'
  if (/Can only (delete from|update) base table|\bis not an? table\b/.test(message)) {
    return 'Topics are read-only in SQL. Write to them with `stratalog produce`.'
  }
  if (/"_partition_id" not found/.test(message)) return 'In this command, the column is named _partition.'
  if (/Catalog "log" does not exist|schema "(log\.)?topics" does not exist/.test(message)) {
    return 'Name the topic alone, without a catalog or a namespace.'
  }
  return 'Correct the query. `SHOW TABLES` lists the topics, and `DESCRIBE topic` the columns.'
}

export function quoteName(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

export function quoteText(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}
