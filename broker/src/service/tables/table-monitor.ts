/**
 * Monitors all tables for metrics and health problems, independently of their writers. Only the active controller does
 * so. The metadata of a table that lacks no record is read rarely.
 */

import type { TableInfo } from '@stratalog/proto'
import type { ServiceContext } from '../service-context.ts'
import type { TableInspector } from './table-inspector.ts'
import { isOverdue } from './table-status.ts'
import type { TopicTable, TopicTables } from './topic-tables.ts'

export interface MonitoredTable extends TableInfo {
  /** Whether a record has waited too long. Unlike the state `stale`, it also applies to pending and failed tables. */
  readonly isOverdue: boolean
  /** Since when this broker has seen no writer, in ms since 1970; null if there is one. */
  readonly writerlessSinceMs: number | null
}

export interface TableMonitorOptions extends ServiceContext {
  readonly tables: Pick<TopicTables, 'all'>
  readonly inspector: Pick<TableInspector, 'inspect'>
}

const REFRESH_INTERVAL_MS = 15_000
const CACHE_TTL_MS = 1000
/** Metrics and health checks must not wait long for a slow bucket. */
const STORAGE_WAIT_MS = 400
const IDLE_AGE_MS_MAX = 10 * 60_000
/** A table that lacks records is read about four times per commit interval, within these bounds. */
const ACTIVE_AGE_MS = { min: 1000, max: 60_000 }

export class TableMonitor {
  readonly #options: TableMonitorOptions
  readonly #stopRefreshing: () => void
  #latest: readonly MonitoredTable[] = []
  /** As `Clock.monotonicMs`. */
  #refreshedMs = Number.NEGATIVE_INFINITY
  #refresh: Promise<void> | null = null

  constructor(options: TableMonitorOptions) {
    this.#options = options
    this.#stopRefreshing = options.clock.every(REFRESH_INTERVAL_MS, () => void this.tables())
  }

  /** Empty unless this broker is the active controller. Never rejects. */
  async tables(): Promise<readonly MonitoredTable[]> {
    const { brokerId, cluster, clock, logger } = this.#options
    if (cluster.controllerId() !== brokerId) this.#latest = []
    else if (clock.monotonicMs() - this.#refreshedMs >= CACHE_TTL_MS) {
      this.#refresh ??= this.#inspectAll()
        .catch((err: unknown) => logger.warn({ err }, 'the tables could not be inspected'))
        .finally(() => {
          this.#refresh = null
          this.#refreshedMs = clock.monotonicMs()
        })
      await this.#refresh
    }
    return this.#latest
  }

  close(): void {
    this.#stopRefreshing()
  }

  async #inspectAll(): Promise<void> {
    const { inspector, clock } = this.#options
    const tables = [...this.#options.tables.all().values()]
    const cached = await inspector.inspect(tables, () => IDLE_AGE_MS_MAX, STORAGE_WAIT_MS)
    const active = tables.filter((_, index) => !isIdle(cached[index]!))
    const refreshed = await inspector.inspect(active, activeAgeMsMax, STORAGE_WAIT_MS)
    const infos = new Map([...cached, ...refreshed].map((info) => [info.topicId, info]))
    const writerlessTimes = new Map(this.#latest.map(({ topicId, writerlessSinceMs }) => [topicId, writerlessSinceMs]))
    const nowMs = clock.nowMs()
    this.#latest = Array.from(infos.values(), (info) => ({
      ...info,
      isOverdue: isOverdue(info, nowMs),
      writerlessSinceMs: info.writerCount > 0 ? null : (writerlessTimes.get(info.topicId) ?? nowMs),
    }))
  }
}

function activeAgeMsMax({ config }: TopicTable): number {
  return Math.min(Math.max(config.tableCommitIntervalMs / 4, ACTIVE_AGE_MS.min), ACTIVE_AGE_MS.max)
}

function isIdle({ state, lagRecords, contents }: TableInfo): boolean {
  return state === 'current' && lagRecords === 0 && !contents?.catalogLag
}
