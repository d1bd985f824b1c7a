/**
 * Sums partition traffic by topic, for a bounded number of topics. The topics with the highest recent traffic have
 * their own counters, and one more counter aggregates the rest.
 *
 * A partition's counters reset when its replica is reopened, and disappear when it is removed. Prometheus would
 * interpret a decreasing sum as a restart and report traffic that never happened. So only the increase since the last
 * collection is added, and every sum is monotonic.
 */
import type { TrafficCounts } from '../../partition/traffic.ts'

export interface CountedPartition {
  readonly topic: string
  /** The same object as long as the replica is open. */
  readonly traffic: TrafficCounts
}

export interface TopicCounts extends TrafficCounts {
  /** The topic's name, or {@link OTHER_LABEL} for the sum of all topics without counters of their own. */
  readonly topic: string
}

/** The label of the aggregate series. It is not a valid topic name, so it cannot collide with one. */
export const OTHER_LABEL = '(other)'

/** Decay factor that is applied to earlier traffic at each collection. */
const DECAY_FACTOR = 0.9
/** A topic takes over another topic's counters only with this multiple of its traffic, so that series do not flap. */
const REPLACEMENT_FACTOR = 2

interface Topic extends Record<keyof TrafficCounts, number> {
  /** Bytes of traffic, exponentially decayed. */
  activity: number
  /** False if the topic's traffic is added to the aggregate. */
  hasOwnCounters: boolean
  /** The number of the last collection that included the topic. */
  lastCollection: number
}

export class TopicCounters {
  readonly #topicsMax: number
  readonly #previousCounts = new WeakMap<TrafficCounts, TrafficCounts>()
  readonly #topics = new Map<string, Topic>()
  readonly #aggregate: Record<keyof TrafficCounts, number> = { recordsIn: 0, bytesIn: 0, bytesOut: 0 }
  #collectionCount = 0
  #topicsWithCountersCount = 0

  /** @param topicsMax the maximum number of topics with their own counters. */
  constructor(topicsMax: number) {
    this.#topicsMax = topicsMax
  }

  /**
   * Runs one collection, which adds each partition's traffic since the previous collection.
   * @returns an entry for each topic with its own counters, and one for the remaining topics, if any.
   */
  collect(partitions: Iterable<CountedPartition>): readonly TopicCounts[] {
    this.#collectionCount++
    // Reassign counters before adding traffic. Otherwise a topic that loses its counters would also lose the traffic
    // that was just added to them.
    this.#reassignCounters()
    for (const topic of this.#topics.values()) topic.activity *= DECAY_FACTOR
    for (const partition of partitions) this.#add(partition)
    for (const [name, topic] of this.#topics) {
      if (topic.lastCollection === this.#collectionCount) continue
      this.#topics.delete(name)
      if (topic.hasOwnCounters) this.#topicsWithCountersCount--
    }
    return [...this.#currentCounts()]
  }

  #add({ topic: name, traffic }: CountedPartition): void {
    const { recordsIn, bytesIn, bytesOut } = traffic
    const last = this.#previousCounts.get(traffic)
    const topic = this.#topicOf(name)
    topic.lastCollection = this.#collectionCount
    if (last?.recordsIn === recordsIn && last.bytesIn === bytesIn && last.bytesOut === bytesOut) return
    this.#previousCounts.set(traffic, { recordsIn, bytesIn, bytesOut })
    const counts = topic.hasOwnCounters ? topic : this.#aggregate
    counts.recordsIn += recordsIn - (last?.recordsIn ?? 0)
    counts.bytesIn += bytesIn - (last?.bytesIn ?? 0)
    counts.bytesOut += bytesOut - (last?.bytesOut ?? 0)
    topic.activity += bytesIn + bytesOut - (last?.bytesIn ?? 0) - (last?.bytesOut ?? 0)
  }

  #topicOf(name: string): Topic {
    const known = this.#topics.get(name)
    if (known !== undefined) return known
    const hasOwnCounters = this.#topicsWithCountersCount < this.#topicsMax
    if (hasOwnCounters) this.#topicsWithCountersCount++
    const topic = { recordsIn: 0, bytesIn: 0, bytesOut: 0, activity: 0, hasOwnCounters, lastCollection: 0 }
    this.#topics.set(name, topic)
    return topic
  }

  /** Reassigns counters from the least active topics to busy topics that have none. */
  #reassignCounters(): void {
    const all = [...this.#topics.values()]
    const candidates = all.filter(({ hasOwnCounters, activity }) => !hasOwnCounters && activity > 0).sort(busiestFirst)
    const counterOwners = all.filter(({ hasOwnCounters }) => hasOwnCounters).sort(busiestFirst)
    for (const busy of candidates) {
      const quiet = this.#topicsWithCountersCount < this.#topicsMax ? undefined : counterOwners.pop()
      if (quiet === undefined && this.#topicsWithCountersCount >= this.#topicsMax) return
      if (quiet !== undefined && busy.activity <= quiet.activity * REPLACEMENT_FACTOR) return
      if (quiet === undefined) this.#topicsWithCountersCount++
      else Object.assign(quiet, { hasOwnCounters: false, recordsIn: 0, bytesIn: 0, bytesOut: 0 })
      busy.hasOwnCounters = true
    }
  }

  *#currentCounts(): Generator<TopicCounts> {
    for (const [topic, { hasOwnCounters, recordsIn, bytesIn, bytesOut }] of this.#topics) {
      if (hasOwnCounters) yield { topic, recordsIn, bytesIn, bytesOut }
    }
    if (this.#topics.size > this.#topicsWithCountersCount || this.#aggregate.bytesIn + this.#aggregate.bytesOut > 0) {
      yield { topic: OTHER_LABEL, ...this.#aggregate }
    }
  }
}

function busiestFirst(one: Topic, other: Topic): number {
  return other.activity - one.activity
}
