/**
 * Assembles a broker's services for Iceberg tables. The parts that read storage or run periodically are loaded once the
 * cluster has a table, so that other brokers spend nothing on them.
 */
import { StratalogError } from '@stratalog/proto'
import type { TopicDefaults } from '../../config/topic-config.ts'
import type { ControllerClient } from '../../controller/controller-client.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import { TABLE_BACKLOGS } from './peer-requests.ts'
import { TableApi, type TableApiOptions } from './table-api.ts'
import type { TableInspector, TableInspectorOptions } from './table-inspector.ts'
import { TableWriters } from './table-writers.ts'
import { TopicTables } from './topic-tables.ts'

export interface TableServicesOptions
  extends Omit<TableApiOptions, 'tables' | 'writers' | 'inspector'>,
    Omit<TableInspectorOptions, 'tables' | 'writers'> {
  readonly controller: () => Pick<ControllerClient, 'onChange'>
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly topicDefaults: TopicDefaults
  readonly logger: EventLog
}

export class TableServices {
  readonly api: TableApi
  readonly #options: TableServicesOptions
  readonly #tables: TopicTables
  readonly #writers: TableWriters
  #inspector: TableInspector | null = null
  #stopWatching: (() => void) | null = null
  #isClosed = false

  constructor(options: TableServicesOptions) {
    this.#options = options
    this.#tables = new TopicTables(options.image, options.topicDefaults)
    this.#writers = new TableWriters(options.clock)
    const inspector = (): Promise<TableInspector> => this.#load()
    this.api = new TableApi({ ...options, tables: this.#tables, writers: this.#writers, inspector })
    options.requests.serve(TABLE_BACKLOGS, async ({ tables }) => (await inspector()).local.report(tables))
  }

  /** Starts to watch for the first table. Must be called once the partitions are open. */
  begin(): void {
    const { controller, logger } = this.#options
    const loadIfUsed = (): void => {
      if (this.#inspector !== null || this.#tables.all().size === 0) return
      this.#load().catch((err: unknown) => {
        if (!this.#isClosed) logger.warn({ err }, 'tables cannot be monitored')
      })
    }
    this.#stopWatching = controller().onChange(loadIfUsed)
    loadIfUsed()
  }

  close(): void {
    this.#isClosed = true
    this.#stopWatching?.()
    this.#inspector?.close()
  }

  /** Errors: LEADER_NOT_AVAILABLE while the broker starts; SHUTTING_DOWN. */
  async #load(): Promise<TableInspector> {
    this.#options.assertStarted()
    const { TableInspector } = await import('./table-inspector.ts')
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    this.#inspector ??= new TableInspector({ ...this.#options, tables: this.#tables, writers: this.#writers })
    return this.#inspector
  }
}
