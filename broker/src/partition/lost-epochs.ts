/**
 * Raises a partition's leader epoch above one that Kafka clients remember from a lost history, such as a deleted topic of
 * the same name. They ignore metadata with a lower epoch, and would retry for ever.
 */
import type { ReplicaParts } from './partition-types.ts'

/** A leader that has only missed an election steps down well within this time. */
const WAIT_MS = 3000
/** These bound the elections that a client can cause, and the epochs that it can use up. */
const ELECTION_COUNT_MAX = 3
const EPOCH_MAX = 2 ** 24

export class LostEpochs {
  #since: { readonly leaderEpoch: number; readonly monotonicMs: number } | null = null
  #electionCount = 0

  /** Call it when a client knows a later epoch than the replica. */
  onEpochAhead({ group, context }: ReplicaParts, knownEpoch: number): void {
    const { leaderId, leaderEpoch } = group
    if (leaderId !== context.brokerId || knownEpoch >= EPOCH_MAX || this.#electionCount >= ELECTION_COUNT_MAX) return
    // In a site that is cut off, the epoch may be that of the promoted one.
    const remoteIds = [...(context.remoteBrokers?.() ?? [])]
    if (remoteIds.length > 0 && !remoteIds.some((id) => context.groups.isUp(id))) return
    const monotonicMs = context.ticks.clock.monotonicMs()
    if (this.#since?.leaderEpoch !== leaderEpoch) this.#since = { leaderEpoch, monotonicMs }
    if (monotonicMs - this.#since.monotonicMs < WAIT_MS) return
    this.#electionCount++
    this.#since = null
    group.campaignAbove(knownEpoch)
  }
}
