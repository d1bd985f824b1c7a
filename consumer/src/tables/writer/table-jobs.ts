/** The tables that one writer owns. It starts and stops their jobs as the brokers' assignments change. */
import type { Client, TableAssignment, TableWriterError } from '@stratalog/client'
import { asStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { connectSchemaRegistry } from '@stratalog/registry/client'
import { clusterSource } from '../../replay/cluster/cluster-source.ts'
import { CatalogClient } from '../catalog/catalog-client.ts'
import { loadParquetWriter } from '../files/buffered-file.ts'
import { FilePool } from '../files/file-pool.ts'
import { loadParquetReader } from '../files/parquet-pages.ts'
import { TableJob, type TableJobParts } from './table-job.ts'
import type { WriterSettings } from './writer-options.ts'

const TASK_BYTES = 64 * 1024 * 1024
/** A read that fails for this long fails its round, which makes the error visible. */
const READ_RETRY_TIMEOUT_MS = 15_000
const ONCE_TABLES_IN_FLIGHT_MAX = 4

export class TableJobs implements AsyncDisposable {
  readonly #name: string
  readonly #parts: TableJobParts
  /** By topic name, topic id and location. */
  readonly #jobs = new Map<string, TableJob>()
  /** Jobs that have not ended, including stopped ones. */
  readonly #running = new Set<Promise<void>>()

  private constructor(client: Client, { name, parallelism, schemaRegistry, catalog, onEvent }: WriterSettings) {
    const source = clusterSource(client, { readFrom: 'leader', retryTimeoutMs: READ_RETRY_TIMEOUT_MS })
    const pool = new FilePool({ source, threadCount: parallelism, schemaRegistry })
    pool.warmUp()
    this.#name = name
    const limits = { taskCount: parallelism, taskBytes: TASK_BYTES }
    this.#parts = {
      client,
      pool,
      catalog: catalog ? new CatalogClient(catalog) : null,
      limits,
      schemaRegistry,
      onEvent,
    }
  }

  /** Errors: UNSUPPORTED_FORMAT if a package is missing; INVALID_CONFIG for the registry. */
  static async open(client: Client, settings: WriterSettings): Promise<TableJobs> {
    if (settings.schemaRegistry !== undefined) connectSchemaRegistry(settings.schemaRegistry)
    await Promise.all([loadParquetWriter(), loadParquetReader()])
    return new TableJobs(client, settings)
  }

  get errors(): TableWriterError[] {
    return [...this.#jobs.values()].flatMap(({ assignment: { topic }, error }) => {
      return error === null ? [] : { topic, code: error.code, message: error.message, hint: error.hint }
    })
  }

  /** A table that has failed here is retried even while another writer owns it, so that its error is current. */
  assign(tables: readonly TableAssignment[]): void {
    const { onEvent } = this.#parts
    const isWanted = (table: TableAssignment): boolean =>
      table.writerName === this.#name || (this.#jobs.get(keyOf(table))?.error ?? null) !== null
    const wanted = new Map(tables.filter(isWanted).map((table) => [keyOf(table), table]))
    for (const [key, job] of this.#jobs) {
      if (wanted.has(key)) continue
      this.#jobs.delete(key)
      this.#track(job.stop())
      onEvent({ type: 'stopped', topic: job.assignment.topic })
    }
    for (const [key, table] of wanted) {
      const existing = this.#jobs.get(key)
      if (existing !== undefined) {
        existing.assignment = table
        continue
      }
      const job = new TableJob(table, this.#parts)
      this.#jobs.set(key, job)
      onEvent({ type: 'started', topic: table.topic, location: table.location })
      this.#track(job.run())
    }
  }

  /** Brings each table up to date. Errors: that of the first table that failed, after the others have finished. */
  async runOnce(tables: readonly TableAssignment[], signal: AbortSignal | undefined): Promise<void> {
    const errors: StratalogError[] = []
    const run = async (table: TableAssignment): Promise<void> => {
      if (signal?.aborted) return
      const job = new TableJob(table, this.#parts)
      const stop = (): void => this.#track(job.stop())
      const stopListening = whenAborted(signal, stop)
      this.#parts.onEvent({ type: 'started', topic: table.topic, location: table.location })
      const error = await job.runOnce().then(() => null, asStratalogError)
      stopListening()
      stop()
      if (error === null || signal?.aborted) return
      errors.push(error)
      if (tables.length > 1) this.#parts.onEvent({ type: 'failed', topic: table.topic, error })
    }
    await mapConcurrently(tables, ONCE_TABLES_IN_FLIGHT_MAX, run)
    if (errors.length > 0) throw errors[0]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const job of this.#jobs.values()) this.#track(job.stop())
    await this.#parts.pool[Symbol.asyncDispose]()
    await Promise.all(this.#running)
  }

  #track(work: Promise<void>): void {
    const tracked: Promise<void> = work.finally(() => this.#running.delete(tracked))
    this.#running.add(tracked)
  }
}

function keyOf({ topic, topicId, location }: TableAssignment): string {
  return `${topic} ${topicId} ${location}`
}
