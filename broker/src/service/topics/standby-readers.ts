/**
 * Remembers the Kafka clients that a leader has redirected to a standby replica.
 *
 * Java's consumer follows a redirect only to a broker that Metadata lists as a replica. Tools, however, report a
 * replica that is not in sync as under-replication. So standby replicas are listed for these clients only. A client may
 * ask any broker, so the leader tells all of them. A broker that has missed this learns it at a later redirect.
 */
import { createHash } from 'node:crypto'
import type { BrokerContext } from '../../cluster/broker-context.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { roleOf } from '../../metadata/sites.ts'
import { STANDBY_READER } from '../peer-requests.ts'
import type { LocatedTopic } from './located-topics.ts'

type Context = Pick<BrokerContext, 'image' | 'requests' | 'clock'>

const CLIENT_COUNT_MAX = 10_000
const ANNOUNCEMENT_INTERVAL_MS = 10_000
/** The default client id of librdkafka, which tools share with consumers. That library follows any redirect. */
const SHARED_CLIENT_ID = 'rdkafka'

export class StandbyReaders {
  readonly #context: Context
  /** By hash of the client id, oldest first: the monotonic time of the last announcement. */
  readonly #announcedAtMs = new Map<string, number>()

  constructor(context: Context) {
    this.#context = context
    context.requests.serve(STANDBY_READER, (key) => {
      this.#remember(key)
      return null
    })
  }

  onRedirect(clientId: string, toBrokerId: number): void {
    const { image, requests, clock } = this.#context
    if (clientId === SHARED_CLIENT_ID || roleOf(image(), toBrokerId) === 'active') return
    const key = keyOf(clientId)
    const announcedAtMs = this.#announcedAtMs.get(key) ?? Number.NEGATIVE_INFINITY
    if (clock.monotonicMs() - announcedAtMs < ANNOUNCEMENT_INTERVAL_MS) return
    this.#remember(key)
    for (const brokerId of image().brokers.keys()) void nullOnError(requests.send(brokerId, STANDBY_READER, key))
  }

  has(clientId: string): boolean {
    return this.#announcedAtMs.size > 0 && this.#announcedAtMs.has(keyOf(clientId))
  }

  /** Adds the live standby replicas to each partition's replicas, but not to those in sync. */
  withStandbys(topic: LocatedTopic, isUp: (brokerId: number) => boolean): LocatedTopic {
    const assignments = this.#context.image().topicsById.get(topic.topicId)?.partitions
    const partitions = topic.partitions.map((located) => {
      const { partition, replicas, liveReplicas } = located
      const added = (assignments?.[partition]?.standbys ?? [])
        .map(({ brokerId }) => brokerId)
        .filter((brokerId) => isUp(brokerId) && !replicas.includes(brokerId))
      return { ...located, replicas: [...replicas, ...added], liveReplicas: [...liveReplicas, ...added] }
    })
    return { ...topic, partitions }
  }

  #remember(key: string): void {
    const times = this.#announcedAtMs
    times.delete(key)
    times.set(key, this.#context.clock.monotonicMs())
    if (times.size > CLIENT_COUNT_MAX) times.delete(times.keys().next().value!)
  }
}

/** A client id can have 32 KiB. */
function keyOf(clientId: string): string {
  return createHash('sha256').update(clientId).digest('base64')
}
