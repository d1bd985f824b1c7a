/** The options of a table writer. */
import { availableParallelism, hostname } from 'node:os'
import { checkedChoice, checkedInteger } from '@stratalog/client'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import { type CatalogOptions, checkCatalogOptions } from '../catalog/catalog-options.ts'
import type { TableEvent } from './table-events.ts'

export interface TableWriterOptions {
  /** Default: all topics that have a `table.location` and that the client may read. */
  readonly topics?: readonly string[] | undefined
  /**
   * Identifies the writer, so that writers can share the tables. A restarted writer with the same name resumes without
   * waiting for its predecessor to time out. Default: the host name and the process id.
   */
  readonly name?: string | undefined
  /** The number of worker threads, 1..64. Default: the core count, up to 4. */
  readonly parallelism?: number | undefined
  /** Brings the tables up to date and returns, whichever writer owns them. Default false. */
  readonly once?: boolean | undefined
  /** With `once`, a diverged table fails the run after its commit, unless this is `ignore`. */
  readonly onIncomplete?: 'fail' | 'ignore' | undefined
  /** Replaces the cluster's own schema registry. */
  readonly schemaRegistry?: string | SchemaRegistryOptions | undefined
  /** The Iceberg REST catalog in which tables with `table.catalog` are kept current. */
  readonly catalog?: CatalogOptions | undefined
  readonly onEvent?: ((event: TableEvent) => void) | undefined
  /** Stops the writer. Work that is not committed is repeated by the next writer. */
  readonly signal?: AbortSignal | undefined
}

export interface WriterSettings extends Pick<TableWriterOptions, 'schemaRegistry' | 'catalog' | 'signal'> {
  readonly topics: readonly string[]
  readonly name: string
  readonly parallelism: number
  readonly once: boolean
  readonly onIncomplete: 'fail' | 'ignore'
  readonly onEvent: (event: TableEvent) => void
}

const OPTION_NAMES: OptionNames<TableWriterOptions> = {
  topics: 'list',
  name: true,
  parallelism: true,
  once: true,
  onIncomplete: true,
  schemaRegistry: true,
  catalog: true,
  onEvent: true,
  signal: true,
}

/** Errors: INVALID_CONFIG naming the option. */
export function checkWriterOptions(options: TableWriterOptions): WriterSettings {
  checkOptions('runTableWriter', options, OPTION_NAMES)
  const { topics = [], name = `${hostname()}-${process.pid}`, once = false, onEvent = () => {} } = options
  const range = { default: Math.min(availableParallelism(), 4), min: 1, max: 64 }
  const parallelism = checkedInteger('parallelism', options.parallelism, range)
  const { schemaRegistry, catalog, signal } = options
  if (catalog !== undefined) checkCatalogOptions(catalog)
  const onIncomplete = checkedChoice('onIncomplete', options.onIncomplete, ['fail', 'ignore'] as const, 'fail')
  return { topics, name, parallelism, once, onIncomplete, onEvent, schemaRegistry, catalog, signal }
}
