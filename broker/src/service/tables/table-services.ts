/**
 * Assembles a broker's services for Iceberg tables. The parts that read storage or run periodically are loaded once the
 * cluster has a table, so that other brokers spend nothing on them.
 */

import { StratalogError } from '@stratalog/proto'
import { loadModule } from '../../runtime/load-module.ts'
import { type Problem, withSeverity } from '../health/problem.ts'
import type { ServiceContext } from '../service-context.ts'
import type { ActiveTables } from './active-tables.ts'
import { TABLE_BACKLOGS, TABLE_PROBLEMS } from './peer-requests.ts'
import { TableApi } from './table-api.ts'
import type { MonitoredTable } from './table-monitor.ts'
import { TableWriters } from './table-writers.ts'
import { TopicTables } from './topic-tables.ts'

export class TableServices {
  readonly api: TableApi
  readonly #broker: ServiceContext
  readonly #tables: TopicTables
  readonly #writers: TableWriters
  #active: ActiveTables | null = null
  #stopWatching: (() => void) | null = null
  #isClosed = false

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.#tables = new TopicTables(broker.image, broker.topicDefaults)
    this.#writers = new TableWriters(broker.clock)
    const load = (): Promise<ActiveTables> => this.#load()
    this.api = new TableApi({ ...broker, tables: this.#tables, writers: this.#writers, load })
    broker.requests.serve(TABLE_BACKLOGS, async ({ tables }) => (await load()).inspector.local.report(tables))
    broker.requests.serve(TABLE_PROBLEMS, async () => (await (await load()).problems()).map(withSeverity))
  }

  /** Starts to watch for the first table. Must be called once the partitions are open. */
  begin(): void {
    const { controller, logger } = this.#broker
    const loadIfUsed = (): void => {
      if (this.#active !== null || this.#tables.all().size === 0) return
      this.#load().catch((err: unknown) => {
        if (!this.#isClosed) logger.warn({ err }, 'tables cannot be monitored')
      })
    }
    this.#stopWatching = controller().onChange(loadIfUsed)
    loadIfUsed()
  }

  /** The tables that this broker monitors: all if it is the active controller, otherwise none. Never rejects. */
  async monitored(): Promise<readonly MonitoredTable[]> {
    return (await this.#active?.monitor.tables()) ?? []
  }

  /** Queries the active controller for the problems of all tables. Errors: those of a peer request. */
  async problems(): Promise<readonly Problem[]> {
    const { cluster, requests } = this.#broker
    const controllerId = this.#tables.all().size === 0 ? null : cluster.controllerId()
    return controllerId === null ? [] : await requests.send(controllerId, TABLE_PROBLEMS, null)
  }

  close(): void {
    this.#isClosed = true
    this.#stopWatching?.()
    this.#active?.close()
  }

  /** Errors: LEADER_NOT_AVAILABLE while the broker starts; SHUTTING_DOWN. */
  async #load(): Promise<ActiveTables> {
    this.#broker.assertStarted()
    const { ActiveTables } = await loadModule(() => import('./active-tables.ts'))
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    this.#active ??= new ActiveTables({ ...this.#broker, tables: this.#tables, writers: this.#writers })
    return this.#active
  }
}
