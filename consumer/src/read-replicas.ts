/**
 * Chooses the replica from which each partition is read, for a consumer that has a rack (KIP-392).
 *
 * ```
 *  leader, with the rack ──(redirect)──> follower ──(any failure)──> leader, without the rack ──(after a pause)──┐
 *     ^────────────(a seek, a new leader)────┘                                                                   │
 *     ^──────────────────────────────────────────────────────────────────────────────────────────────────────────┘
 * ```
 * "With the rack" means that the consumer sends its rack, which lets the leader redirect it to a follower. To *attach*
 * a partition to a broker is to start fetching it there.
 *
 * A follower serves only committed records, and offsets are the same on all replicas. Switching replicas therefore
 * neither skips nor repeats records.
 */
import type { BrokerAddress } from '@stratalog/client'
import type { PartitionState } from './partition-state.ts'
import type { FollowerFetchFields, Redirect } from './subscription-state.ts'

/** How long the leader serves a partition after its follower has failed. */
export const LEADER_FALLBACK_MS = 10_000

type Route =
  | { readonly kind: 'redirected'; readonly redirect: Redirect }
  | { readonly kind: 'follower' }
  | { readonly kind: 'fallback'; readonly timer: NodeJS.Timeout }

export class ReadReplicas {
  readonly #rack: string
  readonly #onFallbackEnd: (partition: PartitionState) => void
  /** Partitions without an entry go to their leader, which may redirect them. */
  readonly #routes = new Map<PartitionState, Route>()

  /**
   * @param rack the consumer's rack; empty if it has none.
   * @param onFallbackEnd called when the partition should be re-attached, so that its leader can redirect it again.
   */
  constructor(rack: string, onFallbackEnd: (partition: PartitionState) => void) {
    this.#rack = rack
    this.#onFallbackEnd = onFallbackEnd
  }

  /** Whether the partition was last attached to a follower. */
  isOnFollower(partition: PartitionState): boolean {
    return this.#routes.get(partition)?.kind === 'follower'
  }

  redirect(partition: PartitionState, redirect: Redirect): void {
    this.removePartition(partition)
    this.#routes.set(partition, { kind: 'redirected', redirect })
  }

  /**
   * Returns the broker to attach the partition to. If the partition was last attached to a follower, that follower
   * counts as failed, and the partition falls back to the leader.
   */
  route(
    partition: PartitionState,
    leader: BrokerAddress,
    brokers: readonly BrokerAddress[],
  ): { readonly address: BrokerAddress; readonly placement: FollowerFetchFields } {
    const route = this.#routes.get(partition)
    if (route === undefined) return { address: leader, placement: this.#rack === '' ? {} : { rack: this.#rack } }
    if (route.kind === 'redirected') {
      const address = brokers.find(({ brokerId }) => brokerId === route.redirect.brokerId)
      this.#routes.set(partition, { kind: 'follower' })
      if (address !== undefined) return { address, placement: { redirectEpoch: route.redirect.leaderEpoch } }
    }
    if (route.kind !== 'fallback') this.#fallBack(partition)
    return { address: leader, placement: {} }
  }

  removePartition(partition: PartitionState): void {
    const route = this.#routes.get(partition)
    if (route?.kind === 'fallback') clearTimeout(route.timer)
    this.#routes.delete(partition)
  }

  close(): void {
    for (const partition of this.#routes.keys()) this.removePartition(partition)
  }

  #fallBack(partition: PartitionState): void {
    const timer = setTimeout(() => {
      this.#routes.delete(partition)
      this.#onFallbackEnd(partition)
    }, LEADER_FALLBACK_MS)
    this.#routes.set(partition, { kind: 'fallback', timer: timer.unref() })
  }
}
