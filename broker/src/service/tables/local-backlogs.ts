/**
 * Observes this broker's replicas of the topics that have a table, and reports what a table lacks of them. Followers
 * are observed too, so that staleness survives a change of leader.
 */

import { NOT_STARTED, nextOffsetOf } from '@stratalog/iceberg'
import { logConfigOf } from '../../log/log-config.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ServiceContext } from '../service-context.ts'
import { ArrivalTimes } from './arrival-times.ts'
import type { ReplicaBacklog, TablePosition } from './peer-requests.ts'
import { NO_RISK, retentionRiskAt } from './retention-risk.ts'
import type { TopicTable, TopicTables } from './topic-tables.ts'

export interface LocalBacklogsOptions extends ServiceContext {
  readonly tables: Pick<TopicTables, 'all'>
}

export class LocalBacklogs {
  readonly #options: LocalBacklogsOptions
  readonly #arrivals = new WeakMap<Partition, ArrivalTimes>()

  constructor(options: LocalBacklogsOptions) {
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
    const arrivals = this.#arrivals.get(replica) ?? new ArrivalTimes(logEndOffset, nowMs)
    this.#arrivals.set(replica, arrivals)
    arrivals.sample(visibleEnd, logEndOffset, nowMs)
    return arrivals
  }
}
