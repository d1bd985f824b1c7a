/** The inputs and the result of the planner (planner.ts). */

import { type BalanceStep, StratalogError, type TopicPartition } from '@stratalog/proto'
import { replay } from '../../metadata/apply-records.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../../metadata/metadata-image.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import { inActiveSite } from '../../metadata/sites.ts'
import type { ReplicaId } from '../../replication/raft-ids.ts'
import type { BalanceSurvey } from '../balance/balance-types.ts'
import type { PlacementContext } from '../commands.ts'
import { MOVE_COUNT_MAX } from '../commands.ts'
import { type ReplicaPlacer, unavailability } from '../placement.ts'

/** What the active controller knows beyond the metadata. Steps that need an absent part wait for a later plan. */
export interface Observations {
  /** The committed voters of the metadata log; absent while its members are changing. */
  readonly quorum?: readonly ReplicaId[] | undefined
  /** The broker of the active site that has been down for so long that its replicas are re-created elsewhere. */
  readonly abandonedId?: number | null
  readonly reports?: Reports | undefined
  /** Present while the standby site may be off balance. */
  readonly balancesStandbys?: boolean
  /** Maximum number of concurrent moves that no command has asked for. Default: no limit. */
  readonly movesMax?: number
}

/** What brokers and leaders have just reported. */
export interface Reports {
  readonly activeSite: BalanceSurvey
  readonly standbySite?: BalanceSurvey | undefined
  readonly hasCaughtUp: (topicId: string, partition: number, standby: ReplicaId) => boolean
  /**
   * Whether a broker has changed or a round has begun since the reports were requested. They may then omit a broker
   * that needs replicas, so they can justify a move, but cannot show that a site is balanced.
   */
  readonly areOutdated?: boolean
}

export const DIFFERENCE_KINDS = ['controllers', 'replicas', 'spread', 'evacuation'] as const

/** One way in which the cluster is not as desired. */
export interface Difference {
  readonly kind: (typeof DIFFERENCE_KINDS)[number]
  /** Absent for the controllers. */
  readonly place?: TopicPartition
  /** What the planner waits for, as a clause such as "broker 3 is not up"; null if it is making progress. */
  readonly obstacle: string | null
}

export const PAUSED = 'balancing is paused'
export const NO_SPACE = 'the other brokers have too little free disk space'

/** Use one instance per decision. */
export class Plan {
  readonly context: PlacementContext
  readonly observations: Observations
  /** The metadata after the steps of the earlier stages. */
  image: MetadataImage
  readonly records: MetadataRecord[] = []
  readonly differences: Difference[] = []
  /** The steps that the balance planner has chosen. */
  readonly balanceSteps: (BalanceStep & { readonly site: 'activeSite' | 'standbySite' })[] = []
  /** Whether a later plan could take a step if it had reports. */
  needsReports = false
  isStandbySiteBalanced = false
  readonly #topicId: string | null
  #appliedCount = 0

  /** @param topicId limits the plan to one topic, however many steps that takes. */
  constructor(
    image: MetadataImage,
    context: PlacementContext,
    observations: Observations,
    topicId: string | null = null,
  ) {
    this.image = image
    this.context = context
    this.observations = observations
    this.#topicId = topicId
  }

  /** The reports, unless an earlier stage has taken steps that outdate them. */
  get reports(): Reports | undefined {
    return this.#appliedCount === 0 ? this.observations.reports : undefined
  }

  /** Whether the remaining steps must follow in a later batch. */
  get isFull(): boolean {
    return this.#topicId === null && this.records.length >= MOVE_COUNT_MAX
  }

  /** How many more moves may start that no command has asked for. */
  freeMoveCount(): number {
    let count = this.observations.movesMax ?? Number.POSITIVE_INFINITY
    for (const { partitions } of this.image.topicsById.values()) {
      for (const { target } of partitions) if (target !== null) count--
    }
    return Math.max(0, count)
  }

  /** Yields the partitions until the plan is full, and tells the placers when a topic begins. */
  *partitions(...placers: readonly ReplicaPlacer[]): Generator<readonly [TopicImage, PartitionImage]> {
    for (const topic of this.image.topicsById.values()) {
      if (this.#topicId !== null && topic.topicId !== this.#topicId) continue
      for (const placer of placers) placer.beginTopic(topic)
      for (const partition of topic.partitions) {
        if (this.isFull) return
        yield [topic, partition]
      }
    }
  }

  /** Adds steps. One that is impossible now is left to a later plan. */
  add(records: readonly MetadataRecord[] | StratalogError): void {
    if (!(records instanceof StratalogError)) this.records.push(...records)
  }

  differs(
    kind: Difference['kind'],
    { name }: TopicImage,
    { partition }: PartitionImage,
    obstacle: string | null,
  ): void {
    this.differences.push({ kind, place: { topic: name, partition }, obstacle })
  }

  /** Says why none of these brokers can take a replica now; null if one can. */
  obstacleAmong(brokers: readonly BrokerImage[]): string | null {
    const reasons = brokers.map((broker) => unavailability(broker, this.context))
    if (reasons.includes(null)) return null
    return reasons[0] ?? neverStarted(this.image) ?? `there are too few brokers${inActiveSite(this.image)}`
  }

  endStage(): void {
    if (this.#appliedCount < this.records.length)
      this.image = replay(this.image, this.records.slice(this.#appliedCount))
    this.#appliedCount = this.records.length
  }
}

/** Names an initial controller that has not joined yet, as an obstacle; null if all have. */
export function neverStarted({ controllers, brokers }: MetadataImage): string | null {
  const absent = controllers.find(({ brokerId }) => !brokers.has(brokerId))
  return absent === undefined ? null : `broker ${absent.brokerId} has never joined (if it was started, see its log)`
}
