/**
 * Inspects tables: their metadata in storage, and what they lack of their topics. Every broker gives
 * the same result, because the replicas keep the observations.
 */

import type { TableInfo } from '@stratalog/proto'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { LocalBacklogs, type LocalBacklogsOptions } from './local-backlogs.ts'
import { type ReplicaBacklog, TABLE_BACKLOGS, type TablePosition } from './peer-requests.ts'
import { SummaryCache } from './summary-cache.ts'
import { tableInfoOf } from './table-status.ts'
import { TableStores } from './table-stores.ts'
import type { TableWriters } from './table-writers.ts'
import type { TopicTable } from './topic-tables.ts'

export interface TableInspectorOptions extends LocalBacklogsOptions {
  readonly writers: Pick<TableWriters, 'ownershipOf'>
}

const SAMPLE_INTERVAL_MS = 2000

export class TableInspector {
  readonly local: LocalBacklogs
  readonly stores: TableStores
  readonly #options: TableInspectorOptions
  readonly #summaries: SummaryCache
  readonly #stopSampling: () => void

  constructor(options: TableInspectorOptions) {
    const { clock, tables } = options
    this.#options = options
    this.local = new LocalBacklogs(options)
    this.stores = new TableStores(clock)
    this.#summaries = new SummaryCache(this.stores, clock)
    this.local.sample()
    this.#stopSampling = clock.every(SAMPLE_INTERVAL_MS, () => {
      this.local.sample()
      this.#summaries.retain(tables.all().values())
      this.stores.closeIdle()
    })
  }

  /**
   * Never rejects.
   * @param ageMsMax how old a table's cached metadata may be.
   * @param waitMs how long storage is awaited. A table that takes longer is described by its previous metadata.
   */
  async inspect(
    tables: readonly TopicTable[],
    ageMsMax: (table: TopicTable) => number,
    waitMs: number,
  ): Promise<TableInfo[]> {
    const { writers, clock } = this.#options
    if (tables.length === 0) return []
    await this.#summaries.refresh(tables, ageMsMax, waitMs)
    const known = tables.map((table) => ({ table, summary: this.#summaries.get(table) }))
    const backlogsById = await this.#queryBacklogs(
      known.map(({ table: { topicId }, summary: { offsets, contents } }) => {
        return { topicId, offsets: offsets ?? [], completeAtMs: contents?.completeAtMs ?? null }
      }),
    )
    return known.map(({ table, summary }) => {
      const backlogs = backlogsById.get(table.topicId) ?? []
      return tableInfoOf({ table, summary, backlogs, ownership: writers.ownershipOf(table) }, clock.nowMs())
    })
  }

  /**
   * Omits the tables that do not exist yet, or whose metadata cannot be loaded. A slow read or a retriable error does
   * not remove a table, because clients would take it as dropped. Never rejects. Parameters: as for {@link inspect}.
   */
  async loadable(tables: readonly TopicTable[], ageMsMax: number, waitMs: number): Promise<TopicTable[]> {
    const isLoadable = (table: TopicTable): boolean => {
      const { contents, offsets, error } = this.#summaries.get(table)
      return (contents !== null || offsets === null) && (error === null || error.retriable)
    }
    // A table is listed as soon as it can be loaded, so its absence is never taken from the cache.
    await this.#summaries.refresh(tables, (table) => (isLoadable(table) ? ageMsMax : 0), waitMs)
    return tables.filter(isLoadable)
  }

  close(): void {
    this.#stopSampling()
    this.stores.close()
  }

  async #queryBacklogs(tables: readonly TablePosition[]): Promise<ReadonlyMap<string, readonly ReplicaBacklog[]>> {
    const { cluster, requests } = this.#options
    const liveIds = [...cluster.liveness()].flatMap(([brokerId, { isUp }]) => (isUp ? [brokerId] : []))
    const responses = await Promise.all(liveIds.map((id) => nullOnError(requests.send(id, TABLE_BACKLOGS, { tables }))))
    const backlogsById = new Map(tables.map(({ topicId }) => [topicId, [] as ReplicaBacklog[]]))
    for (const backlog of responses.flatMap((each) => each ?? [])) backlogsById.get(backlog.topicId)?.push(backlog)
    return backlogsById
  }
}
