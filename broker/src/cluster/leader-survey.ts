/**
 * Queries the leaders to find out which partitions have a leader with a live majority.
 *
 * Local knowledge is not enough to decide that replicas can be replaced. A leader announces that it leads, but does not
 * announce when it loses its majority. Also, a live broker may hold a replica that is still being rebuilt.
 */
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import type { Clock } from '../runtime/clock.ts'
import type { PartitionStatus } from './cluster-types.ts'

/** {@link LeaderSurvey.refresh} keeps the previous results while they are younger than this. */
const RESULT_AGE_MAX_MS = 1000

export class LeaderSurvey {
  readonly #clock: Clock
  readonly #query: () => Promise<readonly PartitionStatus[]>
  #statuses: ReadonlyMap<string, PartitionStatus> = new Map()
  #updatedAtMs = Number.NEGATIVE_INFINITY
  /** The survey in flight. Callers share it, because on a slow link it can take longer than one caller waits. */
  #inFlight: Promise<void> | null = null

  /** @param query queries all brokers for the partitions that they lead, omitting brokers that do not respond. */
  constructor(clock: Clock, query: () => Promise<readonly PartitionStatus[]>) {
    this.#clock = clock
    this.#query = query
  }

  async refresh(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#updatedAtMs < RESULT_AGE_MAX_MS) return
    this.#inFlight ??= this.#queryLeaders().finally(() => {
      this.#inFlight = null
    })
    await this.#inFlight
  }

  /** Whether the partition has a leader and a live majority of voters, not counting `excludedBrokerId`. */
  hasLeader(topicId: string, partition: number, excludedBrokerId: number | null): boolean {
    const status = this.#statuses.get(raftGroupKey(topicId, partition))
    if (status === undefined || status.leaderId === null || status.leaderId === excludedBrokerId) return false
    const voters = status.replicas.filter(({ role }) => role === 'leader' || role === 'voter')
    const live = voters.filter((voter) => voter.isLive && voter.brokerId !== excludedBrokerId)
    return 2 * live.length > voters.length
  }

  async #queryLeaders(): Promise<void> {
    const statuses = await this.#query()
    this.#statuses = new Map(statuses.map((status) => [raftGroupKey(status.topicId, status.partition), status]))
    this.#updatedAtMs = this.#clock.monotonicMs()
  }
}
