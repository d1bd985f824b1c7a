/** The inputs and steps of the balance planner. Plain data. */

export interface BalancedDisk {
  readonly totalBytes: number
  /** Excludes the space that incoming replicas will need. */
  readonly freeBytes: number
}

export interface BalancedBroker {
  readonly brokerId: number
  /** Failure domain; empty when it has none. */
  readonly rack: string
  /** Up, and neither drained nor being decommissioned. Other brokers neither receive nor give up replicas. */
  readonly takesReplicas: boolean
  /** Down for so long that its replicas must be re-created on other brokers. */
  readonly isAbandoned: boolean
  /** Null when unknown. */
  readonly disk: BalancedDisk | null
}

export interface BalancedPartition {
  readonly topic: string
  readonly partition: number
  /** The brokers after any move in progress, the preferred leader first. */
  readonly brokerIds: readonly number[]
  /** Bytes of segment files of one replica. */
  readonly logBytes: number
  readonly writtenBytesPerSecond: number
  /** Counts towards the load but cannot move: it is being moved, has no leader, or was placed manually. */
  readonly isFixed: boolean
}

/** A broker's load once all moves in progress are complete. */
export interface BrokerLoad {
  readonly brokerId: number
  readonly replicaCount: number
  /** Partitions of which it is the preferred leader. */
  readonly leaderCount: number
  readonly logBytes: number
  readonly writtenBytesPerSecond: number
}
