/** The parts of the table services that read storage or run periodically. They are loaded once the cluster has a table. */
import type { Problem } from '../health/problem.ts'
import { TableInspector, type TableInspectorOptions } from './table-inspector.ts'
import { TableLoader } from './table-loader.ts'
import { TableMonitor, type TableMonitorOptions } from './table-monitor.ts'
import { tableProblems } from './table-problems.ts'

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
