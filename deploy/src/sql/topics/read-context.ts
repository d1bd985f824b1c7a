/** What the readers of topics share during one run. */
import type { Client } from '@stratalog/client'
import type { ReplayOptions, ReplaySource } from '@stratalog/consumer'
import type { FilePool } from '@stratalog/consumer/tables'
import type { TableSettings } from '@stratalog/proto'
import type { Engine } from '../engine.ts'
import type { Reporter } from '../reporter.ts'

export interface ReadContext {
  readonly engine: Engine
  readonly reporter: Reporter
  /** For temporary files. */
  readonly directory: string
  readonly signal: AbortSignal
  /** Whether a topic has a row for each key instead of each record. By default, its table's mode decides. */
  readonly latest: boolean | undefined
  /** Applies to current rows. The default is the envelope of the topic's table. */
  readonly envelope: TableSettings['envelope'] | undefined
}

export interface LogContext extends ReadContext {
  readonly source: ReplaySource
  /** Null unless the source is a cluster. */
  readonly client: Client | null
  readonly schemaRegistry?: ReplayOptions['schemaRegistry']
  /** The pools convert records to Parquet files. Small reads use `inProcess`, because a thread takes time to start. */
  readonly pools: { readonly inProcess: FilePool; readonly threads: FilePool }
  readonly parallelism: number
  readonly skipCorrupt: boolean
  /** Whether a query may omit the records that the source lacks. */
  readonly allowsIncomplete: boolean
  /** False with `--no-table`. */
  readonly usesTables: boolean
}
