/**
 * Inspects tables: their metadata in storage, and what they lack of their topics. Every broker gives
 * the same result, because the replicas keep the observations.
 */

import { NOT_STARTED, nextOffsetOf } from '@stratalog/iceberg'
import type { TableInfo } from '@stratalog/proto'
import { logConfigOf } from '../../log/log-config.ts'
import type { Partition } from '../../partition/partition.ts'
import { queryLiveBrokers } from '../live-brokers.ts'
import type { ServiceContext } from '../service-context.ts'
import { ArrivalTimes } from './arrival-times.ts'
import type { ReplicaBacklog, TablePosition } from './peer-requests.ts'
import { TABLE_BACKLOGS } from './peer-requests.ts'
import { NO_RISK, retentionRiskAt } from './retention-risk.ts'
import { SummaryCache } from './summary-cache.ts'
import { tableInfoOf } from './table-status.ts'
import { TableStores } from './table-stores.ts'
import type { TableWriters } from './table-writers.ts'
import type { TopicTable, TopicTables } from './topic-tables.ts'

export interface TableInspectorOptions extends ServiceContext {
  readonly writers: Pick<TableWriters, 'ownershipOf'>
  readonly tables: Pick<TopicTables, 'all'>
}

/**
 * Observes this broker's replicas of the topics that have a table, and reports what a table lacks of them. Followers
 * are observed too, so that staleness survives a change of leader.
 */
class LocalBacklogs {
  readonly #options: TableInspectorOptions
  readonly #arrivals = new WeakMap<Partition, ArrivalTimes>()

  constructor(options: TableInspectorOptions) {
    this.#options = options
  }

  /** Must be called periodically. The interval is the precision of staleness. */
  sample(): void {
    const { registry, tables, clock } = this.#options
    const [tablesByTopic, nowMs] = [tables.all(), clock.nowMs()]
    for (const replica of registry.all()) {
      if (!tablesByTopic.has(replica.topic)) this.#arrivals.delete(replica)
      else if (replica.problem() === null) this.#sampleReplica(replica, nowMs)
    }
  }

  report(positions: readonly TablePosition[]): ReplicaBacklog[] {
    const tablesByTopic = this.#options.tables.all()
    const positionsById = new Map(positions.map((position) => [position.topicId, position]))
    const backlogs: ReplicaBacklog[] = []
    for (const replica of this.#options.registry.all()) {
      const table = tablesByTopic.get(replica.topic)
      const position = table && positionsById.get(table.topicId)
      if (table === undefined || position === undefined || replica.problem() !== null) continue
      if (replica.topicId.toString('hex') === table.topicId) backlogs.push(this.#backlogOf(replica, table, position))
    }
    return backlogs
  }

  #backlogOf(replica: Partition, { topicId, config }: TopicTable, position: TablePosition): ReplicaBacklog {
    const nowMs = this.#options.clock.nowMs()
    const arrivals = this.#sampleReplica(replica, nowMs)
    const { partition, isServing: isLeader } = replica
    const { logStartOffset, visibleEnd: endOffset } = replica.bounds()
    const identity = { topicId, partition, isLeader, logStartOffset, endOffset }
    const nextOffset = nextOffsetOf(position, partition)
    const offset = nextOffset === NOT_STARTED ? logStartOffset : replica.resumeOffset(nextOffset)
    if (offset >= endOffset) return { ...identity, stalenessMs: 0, ...NO_RISK }
    const { segments } = replica.inspection
    const { completeAtMs } = position
    const segmentMs = segments.find((segment) => segment.endOffset > offset)?.newestMs ?? null
    // During the backfill, old records count as waiting since the table was configured.
    const arrivedMs = arrivals.estimate(offset, {
      afterMs: completeAtMs,
      notAfterMs: completeAtMs === null || segmentMs === null ? null : Math.max(segmentMs, completeAtMs),
    })
    const log = { logStartOffset, segments, pointer: replica.history?.pointer ?? null }
    const risk = retentionRiskAt(log, offset, logConfigOf(config), nowMs)
    return { ...identity, stalenessMs: Math.max(0, Math.round(nowMs - arrivedMs)), ...risk }
  }

  #sampleReplica(replica: Partition, nowMs: number): ArrivalTimes {
    const { visibleEnd, logEndOffset } = replica.bounds()
    const arrivals = this.#arrivals.getOrInsertComputed(replica, () => new ArrivalTimes(logEndOffset, nowMs))
    arrivals.sample(visibleEnd, logEndOffset, nowMs)
    return arrivals
  }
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
    const responses = await queryLiveBrokers(this.#options, TABLE_BACKLOGS, { tables })
    const backlogs = responses.values().flatMap((each) => each ?? [])
    return Map.groupBy(backlogs, ({ topicId }) => topicId)
  }
}
