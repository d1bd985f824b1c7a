/** The parts of the table services that read storage or run periodically. They are loaded once the cluster has a table. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { CoalescedTask } from '../../runtime/coalesced-task.ts'
import type { Problem } from '../health/problem.ts'
import { TableInspector, type TableInspectorOptions } from './table-inspector.ts'
import { TableMonitor, type TableMonitorOptions } from './table-monitor.ts'
import { tableProblems } from './table-problems.ts'
import type { StoredTable, TableStores } from './table-stores.ts'
import type { TopicTable } from './topic-tables.ts'

/** The loads of one table that are in progress. */
interface Loads {
  readonly task: CoalescedTask
  latest: StoredTable | null
  count: number
}

/** Loads the current metadata of tables for the catalog. Nothing is cached, but concurrent loads share a read. */
class TableLoader {
  readonly #stores: Pick<TableStores, 'read'>
  readonly #loads = new Map<TopicTable, Loads>()

  constructor(stores: Pick<TableStores, 'read'>) {
    this.#stores = stores
  }

  /**
   * Returns the result of a read that began after this call.
   * Errors: TABLE_NOT_FOUND if no writer has created the table; those of TableStores.read.
   */
  async load(table: TopicTable): Promise<StoredTable> {
    const loads = this.#loads.get(table) ?? this.#newLoads(table)
    loads.count++
    try {
      await loads.task.run()
    } catch (error) {
      if (!isStratalogError(error, 'TABLE_MISMATCH')) throw error
      const message = `${error.message}. The catalog does not serve it, but it is still readable by its path`
      throw new StratalogError(error.code, message, { hint: error.hint, metadata: error.metadata })
    } finally {
      if (--loads.count === 0) this.#loads.delete(table)
    }
    if (loads.latest !== null) return loads.latest
    const { topic } = table
    const hint = 'Start `stratalog table run`. If it runs, make sure that the brokers can read table.location.'
    throw new StratalogError('TABLE_NOT_FOUND', `the table of topic ${topic} has not been created yet`, { topic, hint })
  }

  #newLoads(table: TopicTable): Loads {
    const read = async (): Promise<void> => {
      loads.latest = await this.#stores.read(table, 'catalog')
    }
    const loads: Loads = { task: new CoalescedTask(read), latest: null, count: 0 }
    this.#loads.set(table, loads)
    return loads
  }
}

export type ActiveTablesOptions = TableInspectorOptions & Omit<TableMonitorOptions, 'inspector'>

export class ActiveTables {
  readonly inspector: TableInspector
  readonly loader: TableLoader
  readonly monitor: TableMonitor
  readonly #clock: ActiveTablesOptions['clock']

  constructor(options: ActiveTablesOptions) {
    this.#clock = options.clock
    this.inspector = new TableInspector(options)
    this.loader = new TableLoader(this.inspector.stores)
    this.monitor = new TableMonitor({ ...options, inspector: this.inspector })
  }

  /** Empty unless this broker is the active controller. */
  async problems(): Promise<readonly Problem[]> {
    return tableProblems(await this.monitor.tables(), this.#clock.nowMs())
  }

  close(): void {
    this.monitor.close()
    this.inspector.close()
  }
}
