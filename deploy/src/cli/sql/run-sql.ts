/**
 * `stratalog sql`: converts the records that a query needs to temporary Parquet files, and lets DuckDB query those
 * together with the files of the topics' Iceberg tables.
 */
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { DuckDBResult } from '@duckdb/node-api'
import { type Client, throwIfAborted } from '@stratalog/client'
import { PARALLELISM } from '@stratalog/consumer/option-values'
import { FilePool } from '@stratalog/consumer/tables'
import { decodeText, formatCount, pluralize } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { CommandError, fileError, interruptedError, outputError, usageError } from '../../diagnostics/command-error.ts'
import type { Warning } from '../../diagnostics/warning.ts'
import { Engine, loadDuckDb } from '../../sql/engine.ts'
import { type Statement, splitStatements } from '../../sql/query/statements.ts'
import type { ReadReport, Reporter } from '../../sql/reporter.ts'
import { runScript } from '../../sql/session.ts'
import { checkedSource } from '../../sql/topics/checked-source.ts'
import type { ReadContext } from '../../sql/topics/read-context.ts'
import { openTableSource } from '../../sql/topics/table-source.ts'
import type { TopicSource } from '../../sql/topics/topic-data.ts'
import { logSource } from '../../sql/topics/topic-reader.ts'
import { WorkDirectory } from '../../sql/work-directory.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { onOutputClosed } from '../output/closed-output.ts'
import type { LocalOptions } from '../output/printer.ts'
import { ProgressLine, progressBar } from '../output/progress.ts'
import { formatBytes, formatDuration } from '../output/quantity.ts'
import { writeDiagnostic, writeRecordData } from '../output/standard-streams.ts'
import { printWarning } from '../output/warning.ts'
import { withCliFlags } from '../replay/cli-flags.ts'
import { checkSourceOptions, openSource, type SourceOptions } from '../replay/replay-source.ts'
import { type RegistryFlags, resolveSchemaRegistry } from '../schema/registry-options.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { createRenderer, planRenderer, type ResultFormat } from './results/result-formats.ts'
import { ValueText } from './results/value-text.ts'

const WRITE_LENGTH = 256 * 1024

/** Streams the results of statements to standard output. A slow reader applies backpressure to the query. */
class ResultPrinter {
  /** Whether the reader of standard output has closed the pipe. */
  isOutputClosed = false
  readonly #engine: Engine
  readonly #format: ResultFormat
  readonly #isExact: boolean
  readonly #signal: AbortSignal
  #hasPrinted = false

  constructor(engine: Engine, options: SqlOptions, signal: AbortSignal) {
    this.#engine = engine
    this.#format = options.format ?? (options.output === 'jsonl' ? 'ndjson' : options.output)
    this.#isExact = !options.spreadsheet
    this.#signal = signal
  }

  /** Prints nothing for a statement that returns no rows, such as COPY. Errors: QUERY_FAILED; `OUTPUT_FAILED`. */
  async print(result: DuckDBResult): Promise<void> {
    const { module } = this.#engine
    const { CHANGED_ROWS, NOTHING } = module.ResultReturnType
    if (result.returnType === CHANGED_ROWS || result.returnType === NOTHING) return
    const values = new ValueText(module)
    const isPlan = result.statementType === module.StatementType.EXPLAIN && this.#format === 'table'
    const renderer = isPlan ? planRenderer(values) : createRenderer(this.#format, result, values, this.#isExact)
    let text = this.#hasPrinted && (this.#format === 'table' || this.#format === 'csv') ? '\n' : ''
    this.#hasPrinted = true
    const types = result.columnTypes()
    for await (const chunk of this.#engine.chunks(result)) {
      const { rowCount } = chunk
      const columns = types.map((type, index) => ({ vector: chunk.getColumnVector(index), type }))
      for (let index = 0; index < rowCount; index++) {
        text += renderer.row(columns, index)
        if (text.length < WRITE_LENGTH && index < rowCount - 1) continue
        await this.#write(text)
        text = ''
      }
    }
    await this.#write(text + renderer.end())
  }

  async #write(text: string): Promise<void> {
    throwIfAborted(this.#signal)
    if (text === '') return
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const stopListening = whenAborted(this.#signal, () => resolve())
    writeRecordData(text).then(resolve, (error: NodeJS.ErrnoException) => {
      this.isOutputClosed = error.code === 'EPIPE'
      reject(outputError(error))
    })
    await promise.finally(stopListening)
  }
}

type ReportOptions = LocalOptions<'quiet' | 'verbose'>

const PROGRESS_INTERVAL_MS = 200

/** The output of `stratalog sql` on standard error: progress, warnings, and what was read. */
class TerminalReporter implements Reporter {
  readonly #options: ReportOptions
  readonly #line: ProgressLine
  /** The codes of the printed warnings, by message. */
  readonly #printedWarnings = new Map<string, string>()

  constructor(options: ReportOptions) {
    this.#options = options
    this.#line = new ProgressLine(options.output)
  }

  showReading(topic: string, totalBytes: number, bytesRead: () => number): Disposable {
    return this.#show((elapsedMs) => {
      const bytes = Math.min(bytesRead(), totalBytes)
      const share = totalBytes === 0 ? 1 : bytes / totalBytes
      const bytesPerSecond = (1000 * bytes) / elapsedMs
      const timeLeftMs = bytes === 0 ? null : (elapsedMs * (totalBytes - bytes)) / bytes
      const amount = `${formatBytes(bytes)} of ${formatBytes(totalBytes)}, ${formatBytes(bytesPerSecond)}/s`
      const timeLeftText = timeLeftMs === null ? '' : `, ${formatDuration(timeLeftMs)} left`
      const data = { phase: 'read', topic, share, bytes, totalBytes, bytesPerSecond, timeLeftMs, elapsedMs }
      this.#line.show(`${progressBar(share)}  reading ${topic}: ${amount}${timeLeftText}`, data)
    })
  }

  showRunning(currentShare: () => number): Disposable {
    return this.#show((elapsedMs) => {
      const share = currentShare()
      const data = { phase: 'query', share, elapsedMs }
      this.#line.show(`${progressBar(share)}  running the query, ${formatDuration(elapsedMs)}`, data)
    })
  }

  /** Prints each warning only once. */
  warn(warning: Warning): void {
    if (!this.#printedWarnings.has(warning.message)) printWarning(warning, this.#options.output)
    this.#printedWarnings.set(warning.message, warning.code)
  }

  hasWarned(code: string): boolean {
    return [...this.#printedWarnings.values()].includes(code)
  }

  reportRead(read: ReadReport): void {
    const { verbose, output } = this.#options
    if (verbose === true) writeDiagnostic(`${output === 'table' ? readText(read) : JSON.stringify({ read })}\n`)
  }

  #show(draw: (elapsedMs: number) => void): Disposable {
    const startMs = performance.now()
    const timer = setInterval(() => this.#options.quiet ?? draw(performance.now() - startMs), PROGRESS_INTERVAL_MS)
    return {
      [Symbol.dispose]: () => {
        clearInterval(timer)
        this.#line.stop()
      },
    }
  }
}

export interface SqlOptions
  extends ClusterOptions<'skipCorrupt' | 'allowIncomplete'>,
    SourceOptions,
    RegistryFlags,
    ReportOptions {
  readonly file?: string
  readonly format?: ResultFormat
  readonly latest?: boolean
  readonly envelope?: ReadContext['envelope']
  /** False with `--no-spreadsheet`. */
  readonly spreadsheet: boolean
  /** False with `--no-table`. */
  readonly table: boolean
  /** False with `--no-prune`. */
  readonly prune: boolean
}

/** Errors: QUERY_FAILED; `PACKAGE_MISSING`; `INTERRUPTED` (status 130) after Ctrl-C; those of the source. */
export async function runSql(query: string | undefined, options: SqlOptions): Promise<void> {
  checkSourceOptions(options)
  if (options.data !== undefined && options.bootstrap !== undefined) {
    throw usageError('--data and --bootstrap cannot be used together', 'omit one of them')
  }
  const { latest, envelope } = options
  if (envelope !== undefined && latest !== true) throw usageError('--envelope needs --latest', 'add --latest')
  const statements = await readStatements(query, options.file)
  const duckdb = await loadDuckDb()
  using shutdown = new ShutdownSignal()
  const { signal } = shutdown
  // The failed write ends the run instead, which stops DuckDB before the process exits.
  using _outputHandler = onOutputClosed(() => {})
  let printer: ResultPrinter | undefined
  try {
    using directory = new WorkDirectory()
    using engine = await Engine.open(duckdb, directory.path, signal)
    const reporter = new TerminalReporter(options)
    printer = new ResultPrinter(engine, options, signal)
    const print = printer.print.bind(printer)
    await withSource(options, { engine, reporter, directory: directory.path, signal, latest, envelope }, (source) =>
      runScript(statements, {
        engine,
        source: checkedSource(source, engine, options.allowIncomplete === true),
        reporter,
        mayPrune: options.prune,
        print,
      }),
    )
    if (reporter.hasWarned('RECORDS_SKIPPED')) {
      const message = 'the result is incomplete, because corrupt batches were skipped'
      throw new CommandError('INCOMPLETE', message, 'the warnings above locate them')
    }
  } catch (error) {
    if (signal.aborted) throw interruptedError('the query was interrupted', 'its output may be incomplete')
    if (printer?.isOutputClosed !== true) throw withCliFlags(error)
  }
}

async function readStatements(query: string | undefined, file: string | undefined): Promise<Statement[]> {
  if (query !== undefined && file !== undefined) {
    throw usageError('a query and --file cannot be used together', 'omit one of them')
  }
  const noQuery = usageError('no query given', 'give it as an argument, with --file, or on standard input')
  const path = file ?? (query === undefined || query === '-' ? '-' : null)
  if (query === undefined && file === undefined && process.stdin.isTTY) throw noQuery
  const statements = splitStatements(path === null ? query! : await readScript(path))
  if (statements.length === 0) throw noQuery
  return statements
}

async function readScript(path: string): Promise<string> {
  try {
    return decodeText(path === '-' ? await buffer(process.stdin) : await readFile(path))
  } catch (error) {
    const name = path === '-' ? 'standard input' : path
    if (!(error instanceof RangeError)) throw fileError(name, error)
    throw new CommandError('INPUT_INVALID', `${name} cannot be read: ${error.message}`, 'check that it contains SQL')
  }
}

async function withSource(
  options: SqlOptions,
  context: ReadContext,
  action: (source: TopicSource) => Promise<void>,
): Promise<void> {
  const { data } = options
  if (data === undefined) return await withClient(options, (client) => withLog(options, context, client, action))
  const table = await openTableSource(data, context)
  if (table === null) return await withLog(options, context, null, action)
  const logOptions = {
    '--cluster-id': options.clusterId,
    '--unsafe-to-log-end': options.unsafeToLogEnd,
    '--skip-corrupt': options.skipCorrupt,
    '--schema-registry': options.schemaRegistry,
    '--no-table': options.table ? undefined : true,
  }
  const [flag] = Object.entries(logOptions).find(([, value]) => value !== undefined) ?? []
  if (flag !== undefined) throw usageError(`${flag} cannot be used, because --data is a table`, 'omit it')
  await action(table)
}

async function withLog(
  options: SqlOptions,
  context: ReadContext,
  client: Client | null,
  action: (source: TopicSource) => Promise<void>,
): Promise<void> {
  const schemaRegistry = resolveSchemaRegistry(options) ?? undefined
  const parallelism = options.parallel ?? PARALLELISM.default
  await using source = await openSource(options, client)
  await using inProcess = new FilePool({ source, schemaRegistry, threadCount: 0 })
  await using threads = new FilePool({ source, schemaRegistry, threadCount: parallelism })
  const { skipCorrupt = false, table: usesTables, allowIncomplete: allowsIncomplete = false } = options
  const settings = { parallelism, skipCorrupt, usesTables, allowsIncomplete, schemaRegistry }
  await action(logSource({ ...context, ...settings, source, client, pools: { inProcess, threads } }))
}

function readText({ topic, table, log }: ReadReport): string {
  const parts: string[] = []
  if (table !== null) {
    const total = pluralize(table.totalFileCount, 'table file')
    parts.push(`${formatCount(table.fileCount)} of ${total} (${formatBytes(table.bytes)})`)
  }
  const offsets = `${formatCount(log.offsetCount)} of ${pluralize(log.totalOffsetCount, 'log offset')}`
  parts.push(`${offsets} in ${pluralize(log.partitions.length, 'partition')} (${formatBytes(log.bytes)})`)
  if (log.sampleOffsetCount > 0) parts.push(`${pluralize(log.sampleOffsetCount, 'offset')} to find the columns`)
  return `${topic}: read ${parts.join(', ')}`
}
