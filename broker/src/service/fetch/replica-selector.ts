/**
 * Decides which replica serves a client that specifies its rack (KIP-392): a follower in that rack, unless the leader
 * is there too.
 *
 * The leader knows neither where a follower's log starts nor whether the client can reach that follower. So if a
 * redirected client keeps coming back to the leader at the same offset, the leader serves it for a while.
 */
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Clock } from '../../runtime/clock.ts'

export interface ReplicaSelectorOptions {
  /** This broker's rack; empty for none. */
  readonly rack: string
  /** False if leaders serve all clients. */
  readonly selectsReplicas: boolean
  readonly image: () => Pick<MetadataImage, 'brokers'>
  readonly clock: Pick<Clock, 'monotonicMs'>
}

export type SelectablePartition = Pick<Partition, 'readableFollowers' | 'announceCommitsTo'>

export interface RackClient {
  /** The client's rack; empty for none. */
  readonly rack: string
  /** The client's connection. Redirects are counted per connection. */
  readonly connection: object
}

interface Redirects {
  readonly offset: number
  readonly count: number
  readonly lastRedirectAtMs: number
}

/** Maximum consecutive redirects of one connection at the same offset. */
export const REDIRECT_COUNT_MAX = 5
/**
 * Redirect counts expire after this time. Until then, the leader serves a client that has reached the limit.
 */
export const REDIRECT_COUNT_TTL_MS = 30_000

export class ReplicaSelector {
  readonly #options: ReplicaSelectorOptions
  readonly #redirects = new WeakMap<object, WeakMap<SelectablePartition, Redirects>>()
  /** A round-robin counter that spreads clients over the followers of a rack. */
  #selectionCount = 0

  constructor(options: ReplicaSelectorOptions) {
    this.#options = options
  }

  /** Whether the follower replicas on this broker may serve a client in `rack`. */
  mayServeFromFollower(rack: string): boolean {
    return this.#options.selectsReplicas && rack !== '' && rack === this.#options.rack
  }

  /**
   * Returns the follower to redirect a client to when it reads from `offset`; null if the leader serves the client.
   */
  select(partition: SelectablePartition, { rack, connection }: RackClient, offset: number): number | null {
    if (!this.#options.selectsReplicas || rack === '' || rack === this.#options.rack) return null
    const { brokers } = this.#options.image()
    const candidates = partition.readableFollowers(offset).filter((brokerId) => brokers.get(brokerId)?.rack === rack)
    if (candidates.length === 0 || !this.#countRedirect(connection, partition, offset)) return null
    const brokerId = candidates[this.#selectionCount++ % candidates.length]!
    partition.announceCommitsTo(brokerId)
    return brokerId
  }

  /** Counts one redirect. Returns false, without counting, if the client has reached the redirect limit. */
  #countRedirect(connection: object, partition: SelectablePartition, offset: number): boolean {
    const nowMs = this.#options.clock.monotonicMs()
    const byPartition = this.#redirects.get(connection) ?? new WeakMap<SelectablePartition, Redirects>()
    this.#redirects.set(connection, byPartition)
    const last = byPartition.get(partition)
    const recent = last !== undefined && nowMs - last.lastRedirectAtMs < REDIRECT_COUNT_TTL_MS ? last : null
    if (recent !== null && recent.count >= REDIRECT_COUNT_MAX) return false
    byPartition.set(partition, {
      offset,
      count: recent?.offset === offset ? recent.count + 1 : 1,
      lastRedirectAtMs: nowMs,
    })
    return true
  }
}
