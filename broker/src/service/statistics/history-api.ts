/** Serves per-minute statistics of the cluster, a broker, a topic or a group to authorized callers. */

import { StratalogError } from '@stratalog/proto'
import { invalidField } from '../invalid-field.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { History, MinuteHistory, MinuteValues } from './history.ts'
import { TOPIC_OR_GROUP_MINUTES_MAX } from './history-recorder.ts'

export interface HistoryQuery {
  /** The number of most recent minutes to return. */
  readonly minutes: number
  /** At most one of these three is set. With none, the query covers the whole cluster. */
  readonly brokerId?: number | undefined
  readonly topic?: string | undefined
  readonly group?: string | undefined
}

export interface Trends {
  /** The end of the last reported minute, in ms since 1970. */
  readonly endAtMs: number
  /** Records written per second, by topic name. */
  readonly topics: ReadonlyMap<string, MinuteValues>
  /** Lag in records, by group id. */
  readonly groups: ReadonlyMap<string, MinuteValues>
}

export interface HistoryApiOptions extends ServiceContext {
  readonly history: History
}

const TREND_NAMES_MAX = 200

export class HistoryApi {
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
