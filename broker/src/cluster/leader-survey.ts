/**
 * Queries the leaders to find out which partitions have a leader with a live majority.
 *
 * Local knowledge is not enough for a decision that replaces replicas. A leader announces its leadership but not the
 * loss of its majority, and a live broker may hold a replica that is still being rebuilt.
 */
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { Clock } from '../runtime/clock.ts'
import type { PartitionStatus } from './cluster-types.ts'

/** Maximum age of the results after a {@link LeaderSurvey.refresh}. */
const VALID_MS = 1000

export class LeaderSurvey {
  readonly #clock: Clock
  readonly #ask: () => Promise<readonly PartitionStatus[]>
  #answers: ReadonlyMap<string, PartitionStatus> = new Map()
  #answeredAtMs = Number.NEGATIVE_INFINITY
  /** The survey in flight. Callers share it, because on a slow link it can outlast their individual timeouts. */
  #asking: Promise<void> | null = null

  /** @param ask queries all brokers for the partitions that they lead, omitting brokers that do not respond. */
  constructor(clock: Clock, ask: () => Promise<readonly PartitionStatus[]>) {
    this.#clock = clock
    this.#ask = ask
  }

  async refresh(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#answeredAtMs < VALID_MS) return
    this.#asking ??= this.#askLeaders().finally(() => {
      this.#asking = null
    })
    await this.#asking
  }

  /** Whether the partition has a leader and a live majority of voters, not counting `withoutBrokerId`. */
  hasLeader(topicId: string, partition: number, withoutBrokerId: number): boolean {
    const status = this.#answers.get(raftGroupKey(topicId, partition))
    if (status === undefined || status.leaderId === null || status.leaderId === withoutBrokerId) return false
    const voters = status.replicas.filter(({ role }) => role === 'leader' || role === 'voter')
    const live = voters.filter((voter) => voter.isLive && voter.brokerId !== withoutBrokerId)
    return 2 * live.length > voters.length
  }

  async #askLeaders(): Promise<void> {
    const statuses = await this.#ask()
    this.#answers = new Map(statuses.map((status) => [raftGroupKey(status.topicId, status.partition), status]))
    this.#answeredAtMs = this.#clock.monotonicMs()
  }
}
