/** Describes brokers, partitions and their load for the balance planner, which spreads replicas across brokers. */
import type { PartitionIntent } from '../../metadata/metadata-records.ts'
import type { FailureDomain } from '../failure-domains.ts'

export interface BalancedDisk {
  readonly totalBytes: number
  /** Free space, minus the space that incoming replicas will need. */
  readonly freeBytes: number
}

export interface BalancedBroker extends FailureDomain {
  readonly brokerId: number
  /**
   * Whether the broker is up, and neither drained nor being decommissioned. If false, balancing moves no replicas to or
   * from it, unless it is abandoned.
   */
  readonly takesReplicas: boolean
  /** Whether the broker has been down for so long that its replicas must be re-created on other brokers. */
  readonly isAbandoned: boolean
  /** Null when unknown. */
  readonly disk: BalancedDisk | null
}

export interface BalancedPartition {
  readonly topic: string
  readonly partition: number
  /** The brokers that hold its replicas once any move in progress is complete. The preferred leader comes first. */
  readonly brokerIds: readonly number[]
  /** Bytes of segment files of one replica. */
  readonly logBytes: number
  readonly writtenBytesPerSecond: number
  /**
   * Whether the partition cannot move, because it is being moved, has no leader, or is excluded from the round. It still
   * counts towards the load.
   */
  readonly isImmovable: boolean
  /** Whether it moves only to replace a replica on an abandoned broker. Default false. */
  readonly isPinned?: boolean
  readonly placement?: PartitionIntent['placement']
}

/** A broker's load once all moves in progress are complete. */
export interface BrokerLoad {
  readonly brokerId: number
  readonly replicaCount: number
  /** The number of partitions of which the broker is the preferred leader. */
  readonly leaderCount: number
  readonly logBytes: number
  readonly writtenBytesPerSecond: number
}

export interface BalanceSurvey {
  readonly brokers: readonly BalancedBroker[]
  readonly partitions: readonly BalancedPartition[]
  /** The number of partitions with a move in progress. */
  readonly movingCount: number
  /** Human-readable reason why no balancing moves should start now; null if they can. */
  readonly obstacle: string | null
  /** The same for the moves that restore redundancy or spread, which do not wait for a decommission. */
  readonly repairObstacle: string | null
}
