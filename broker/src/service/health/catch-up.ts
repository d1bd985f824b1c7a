/**
 * Determines whether this broker's replicas have caught up, so that another broker may stop.
 *
 * Invariant: it depends on no other broker's replicas, and on no leaderless partition for longer than an election takes.
 * Otherwise a late broker or a lost majority would keep every broker from becoming available.
 */
import { pluralize, StratalogError } from '@stratalog/proto'
import type { PartitionStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import { nullOnError } from '../../cluster/leader-requests.ts'
import { brokerIdsOf, type MetadataImage } from '../../metadata/metadata-image.ts'
import type { Clock } from '../../runtime/clock.ts'

export interface CatchUpOptions {
  readonly brokerId: number
  readonly image: () => Pick<MetadataImage, 'topicsById' | 'controllers'>
  readonly cluster: Pick<ClusterView, 'partitionStatuses' | 'quorum'>
  readonly clock: Pick<Clock, 'monotonicMs'>
}

type ReplicaState = 'in sync' | 'behind' | 'leaderless'

/** How long a partition without a leader counts as behind. */
const ELECTION_MS = 20_000
/** Probes need no authentication, so they share one query of the cluster for this long. */
const QUERY_INTERVAL_MS = 1000
const QUERY_TIMEOUT_MS = 3000
/** Fewer replicas do not survive the loss of one. */
const TOLERANT_REPLICA_COUNT = 3

export class CatchUp {
  readonly #options: CatchUpOptions
  #hasCaughtUp = false
  #leaderlessSinceMs: number | null = null
  #query: { readonly states: Promise<ReplicaState[]>; expiresAtMs: number } | null = null

  constructor(options: CatchUpOptions) {
    this.#options = options
  }

  /**
   * Errors: BROKER_NOT_AVAILABLE while replicas are behind.
   * @param rechecks whether to check a broker that has caught up before. Under overload, every broker may be behind in
   * some partition, so a readiness probe must not.
   */
  async assertDone(rechecks: boolean): Promise<void> {
    if (this.#hasCaughtUp && !rechecks) return
    const states = await this.#sharedStates()
    const nowMs = this.#options.clock.monotonicMs()
    const countOf = (state: ReplicaState): number => states.filter((each) => each === state).length
    this.#leaderlessSinceMs = countOf('leaderless') === 0 ? null : (this.#leaderlessSinceMs ?? nowMs)
    const awaitsElection = nowMs - (this.#leaderlessSinceMs ?? nowMs) < ELECTION_MS
    const behindCount = countOf('behind') + (awaitsElection ? countOf('leaderless') : 0)
    if (behindCount > 0) {
      const text = `this broker is catching up in ${pluralize(behindCount, 'partition')}`
      throw new StratalogError('BROKER_NOT_AVAILABLE', text, { hint: 'Do not stop another broker yet.' })
    }
    this.#hasCaughtUp ||= this.#leaderlessSinceMs === null
  }

  /** Requires a new catch-up, after the broker was cut off from the cluster. */
  reset(): void {
    this.#hasCaughtUp = false
    this.#leaderlessSinceMs = null
  }

  #sharedStates(): Promise<ReplicaState[]> {
    const { clock } = this.#options
    if (this.#query !== null && clock.monotonicMs() < this.#query.expiresAtMs) return this.#query.states
    const query = {
      expiresAtMs: Number.POSITIVE_INFINITY,
      states: this.#states().finally(() => {
        query.expiresAtMs = clock.monotonicMs() + QUERY_INTERVAL_MS
      }),
    }
    this.#query = query
    return query.states
  }

  async #states(): Promise<ReplicaState[]> {
    const { cluster } = this.#options
    const [partitions, metadata] = await Promise.all([
      cluster.partitionStatuses({}, QUERY_TIMEOUT_MS),
      this.#metadataState(),
    ])
    return [metadata, ...partitions.filter((each) => this.#isNeededBy(each)).map((each) => this.#partitionState(each))]
  }

  async #metadataState(): Promise<ReplicaState> {
    const { brokerId, image, cluster } = this.#options
    if (!brokerIdsOf(image().controllers).includes(brokerId)) return 'in sync'
    const quorum = await nullOnError(cluster.quorum())
    return quorum === null ? 'leaderless' : this.#stateAmong(quorum.voters)
  }

  /** A replica that a move adds is needed only if the partition has too few. One that it removes is not. */
  #isNeededBy({ topicId, partition, target }: PartitionStatus): boolean {
    const { brokerId, image } = this.#options
    const assigned = brokerIdsOf(image().topicsById.get(topicId)?.partitions[partition]?.replicas ?? [])
    if (target === null) return assigned.includes(brokerId)
    const isGrowing = assigned.length < Math.min(target.length, TOLERANT_REPLICA_COUNT)
    return target.includes(brokerId) && (assigned.includes(brokerId) || isGrowing)
  }

  #partitionState({ log, replicas }: PartitionStatus): ReplicaState {
    return log === null ? 'leaderless' : this.#stateAmong(replicas)
  }

  /** While a lost replica is rebuilt, the broker has an entry for each generation. */
  #stateAmong(replicas: readonly ReplicaStatus[]): ReplicaState {
    const own = replicas.filter(({ brokerId }) => brokerId === this.#options.brokerId)
    const isInSync = ({ role, isLive, isCaughtUp }: ReplicaStatus): boolean =>
      role === 'leader' || (role === 'voter' && isLive && isCaughtUp)
    return own.length > 0 && own.every(isInSync) ? 'in sync' : 'behind'
  }
}
