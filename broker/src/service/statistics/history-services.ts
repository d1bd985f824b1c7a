/** Records and serves the cluster's history: per-minute statistics and recent changes. */

import { pluralize, StratalogError } from '@stratalog/proto'
import { invalidField } from '../invalid-field.ts'
import { liveBrokerIds } from '../live-brokers.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { ClusterChange } from './cluster-change.ts'
import { RecentChanges } from './cluster-change.ts'
import { History, type MinuteHistory, type MinuteValues } from './history.ts'
import { HistoryRecorder, type HistoryRecorderOptions, TOPIC_OR_GROUP_MINUTES_MAX } from './history-recorder.ts'
import type { LocalStatistics } from './local-statistics.ts'
import { MetadataChanges } from './metadata-changes.ts'
import { MetadataLogCursor } from './metadata-log-cursor.ts'

/** Cluster changes are collected for this long before one check, because a broker failure causes thousands. */
const CHECK_DELAY_MS = 200

/**
 * Records events that this broker observes and that no log contains: brokers that became unreachable or reachable
 * again, and the number of leader changes.
 */
class ClusterEvents {
  readonly recent: RecentChanges = new RecentChanges()
  readonly #broker: ServiceContext
  /** Brokers that were up at the last check. */
  #up: ReadonlySet<number> = new Set()
  /** Brokers that have been reported as unreachable. */
  readonly #unreachable = new Set<number>()
  #lastLeaderChangeCount: number
  #isCheckScheduled = false
  #unsubscribe: () => void = () => undefined

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.#lastLeaderChangeCount = broker.cluster.leaderChangeCount
  }

  begin(): void {
    const { cluster, clock } = this.#broker
    this.#check()
    this.#unsubscribe = cluster.onChange(() => {
      if (this.#isCheckScheduled) return
      this.#isCheckScheduled = true
      clock.schedule(CHECK_DELAY_MS, () => {
        this.#isCheckScheduled = false
        this.#check()
      })
    })
  }

  close(): void {
    this.#unsubscribe()
  }

  #check(): void {
    const { cluster, clock } = this.#broker
    const atMs = clock.nowMs()
    const liveness = cluster.liveness()
    const up = new Set(liveBrokerIds(cluster))
    const addEvent = (brokerId: number, text: string): void =>
      this.recent.add({ atMs, user: null, text: `Broker ${brokerId} ${text}`, place: { brokerId } })
    for (const brokerId of this.#up) {
      if (up.has(brokerId) || !liveness.has(brokerId)) continue
      this.#unreachable.add(brokerId)
      addEvent(brokerId, 'became unreachable')
    }
    for (const brokerId of this.#unreachable) {
      if (up.has(brokerId)) addEvent(brokerId, 'can be reached again')
      if (up.has(brokerId) || !liveness.has(brokerId)) this.#unreachable.delete(brokerId)
    }
    this.#up = up
    const count = cluster.leaderChangeCount - this.#lastLeaderChangeCount
    this.#lastLeaderChangeCount = cluster.leaderChangeCount
    if (count === 0) return
    const textOf = (sum: number): string => `${pluralize(sum, 'partition')} got a new leader`
    this.recent.addCounted({ kind: 'takeover', count, atMs, user: null, place: {}, textOf })
  }
}

interface HistoryQuery {
  /** The number of most recent minutes to return. */
  readonly minutes: number
  /** At most one of these three is set. With none, the query covers the whole cluster. */
  readonly brokerId?: number | undefined
  readonly topic?: string | undefined
  readonly group?: string | undefined
}

interface Trends {
  /** The end of the last reported minute, in ms since 1970. */
  readonly endAtMs: number
  /** Records written per second, by topic name. */
  readonly topics: ReadonlyMap<string, MinuteValues>
  /** Lag in records, by group id. */
  readonly groups: ReadonlyMap<string, MinuteValues>
}

interface HistoryApiOptions extends ServiceContext {
  readonly history: History
}

const TREND_NAMES_MAX = 200

/** Serves per-minute statistics of the cluster, a broker, a topic or a group to authorized callers. */
class HistoryApi {
  readonly #options: HistoryApiOptions

  constructor(options: HistoryApiOptions) {
    this.#options = options
  }

  /** Errors: authorization errors, UNKNOWN_TOPIC_OR_PARTITION, BROKER_ID_NOT_REGISTERED, INVALID_REQUEST. */
  async read(context: RequestContext, query: HistoryQuery): Promise<MinuteHistory> {
    const { access, lookup, image, history } = this.#options
    const { minutes, brokerId, topic, group } = query
    if ([brokerId, topic, group].filter((each) => each !== undefined).length > 1) {
      throw invalidField('topic', 'specify at most one of broker, topic and group')
    }
    if (topic !== undefined) {
      access.assert(context, 'describe', 'topic', topic)
      await lookup.topic(topic)
      return (await history.ofTopics([topic], minutes))[0]!
    }
    if (group !== undefined) {
      access.assert(context, 'describe', 'group', group)
      return (await history.ofGroups([group], minutes))[0]!
    }
    access.assertOnCluster(context, 'describe')
    if (brokerId !== undefined && !image().brokers.has(brokerId)) {
      throw new StratalogError('BROKER_ID_NOT_REGISTERED', `there is no broker ${brokerId}`)
    }
    return history.ofBrokers(minutes, brokerId ?? null)
  }

  /**
   * Returns each topic's write rate and each group's lag for the last hour. Omits the topics and groups that the caller
   * may not describe. Errors: INVALID_REQUEST for too many names.
   */
  async trends(context: RequestContext, topics: readonly string[], groups: readonly string[]): Promise<Trends> {
    const { access, history } = this.#options
    for (const [field, names] of Object.entries({ topics, groups })) {
      if (names.length <= TREND_NAMES_MAX) continue
      throw invalidField(field, `${field} has ${names.length} names; the limit is ${TREND_NAMES_MAX}`)
    }
    const visibleTopics = topics.filter((name) => access.allows(context, 'describe', 'topic', name))
    const visibleGroups = groups.filter((name) => access.allows(context, 'describe', 'group', name))
    const [ofTopics, ofGroups] = await Promise.all([
      history.ofTopics(visibleTopics, TOPIC_OR_GROUP_MINUTES_MAX),
      history.ofGroups(visibleGroups, TOPIC_OR_GROUP_MINUTES_MAX),
    ])
    return {
      endAtMs: history.endAtMs,
      topics: new Map(visibleTopics.map((name, index) => [name, ofTopics[index]!.recordsIn])),
      groups: new Map(visibleGroups.map((name, index) => [name, ofGroups[index]!.lagRecords])),
    }
  }
}

interface ChangeLogOptions extends ServiceContext {
  readonly events: Pick<ClusterEvents, 'recent'>
}

/** How many records before the end of the log the first read starts. Reading them takes a few hundred milliseconds. */
const LOOKBACK_COUNT = 50_000
const JOURNAL_IDLE_MS = 10 * 60_000

interface Journal {
  readonly changes: MetadataChanges
  readonly cursor: MetadataLogCursor
}

/**
 * Lists recent cluster changes from two sources. Metadata log records provide changes with a time and a user. This
 * broker's own observations provide lost brokers and new leaders.
 *
 * The log is read on request, resuming where the previous request ended. The changes read so far (the journal) are
 * dropped after ten minutes without a request.
 */
class ChangeLog {
  readonly #options: ChangeLogOptions
  #journal: Journal | null = null
  #reading: Promise<Journal> | null = null
  #cancelEviction: () => void = () => undefined

  constructor(options: ChangeLogOptions) {
    this.#options = options
  }

  /** Lists changes, newest first. Errors: CLUSTER_AUTHORIZATION_FAILED; errors from reading the log. */
  async list(context: RequestContext, limit: number): Promise<readonly ClusterChange[]> {
    const { access, events, clock } = this.#options
    access.assertOnCluster(context, 'describe')
    this.#reading ??= this.#read().finally(() => {
      this.#reading = null
    })
    const { changes } = await this.#reading
    this.#cancelEviction()
    this.#cancelEviction = clock.schedule(JOURNAL_IDLE_MS, () => {
      this.#journal = null
    })
    return [...changes.recent.all, ...events.recent.all].sort((a, b) => b.atMs - a.atMs).slice(0, limit)
  }

  async #read(): Promise<Journal> {
    const { controller } = this.#options
    const journal = this.#journal ?? {
      changes: new MetadataChanges(controller().image),
      cursor: new MetadataLogCursor(Math.max(0, controller().image.metadataOffset - LOOKBACK_COUNT)),
    }
    this.#journal = journal
    await journal.cursor.readToEnd(controller, (command) => journal.changes.apply(command.records, command))
    const { image } = controller()
    if (journal.cursor.isAt(image.metadataOffset)) journal.changes.resetTo(image)
    return journal
  }
}

export interface HistoryServicesOptions extends ServiceContext, Pick<HistoryRecorderOptions, 'groups'> {
  readonly statistics: LocalStatistics
}

export class HistoryServices {
  /** Serves the per-minute statistics. */
  readonly minuteHistory: HistoryApi
  readonly changes: ChangeLog
  readonly #recorder: HistoryRecorder
  readonly #events: ClusterEvents

  constructor(options: HistoryServicesOptions) {
    const { rates } = options.statistics
    // Takes a new snapshot of the counters, from which the next minute's rates are computed.
    const renewRates = (nowMs: number): void => rates.takeSnapshot('minute', options.statistics.counts(), nowMs)
    this.#recorder = new HistoryRecorder({ ...options, rates, resetRateBaseline: renewRates })
    this.#events = new ClusterEvents(options)
    this.minuteHistory = new HistoryApi({ ...options, history: new History({ ...options, recorder: this.#recorder }) })
    this.changes = new ChangeLog({ ...options, events: this.#events })
  }

  begin(): void {
    this.#recorder.begin()
    this.#events.begin()
  }

  close(): void {
    this.#recorder.close()
    this.#events.close()
  }
}
