/**
 * The records of the metadata log. Each is decided once by the active controller and applied by every broker.
 *
 * A record is never retracted, only superseded. The encoding is in metadata-codec.ts.
 */

import type { BrokerProfile, SharedSettings } from '../config/shared-settings.ts'
import type { SettingsChange } from '../config/stored-settings.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { BalanceRecord } from './balance-image.ts'
import type { SecurityRecord } from './security-image.ts'
import type { TopicOrigin } from './topic-origin.ts'

/** The desired state of a partition. Where a field is absent, the present state is the desired one. */
export interface PartitionIntent {
  /** 0 if nobody has chosen one, so that it follows the cluster's size. */
  readonly replicationFactor?: number | undefined
  /**
   * - `spread`: the controller keeps the replicas in as many racks, hosts and disks as the members allow.
   * - `manual`: an operator has chosen the brokers, so only a balancing round that an operator starts may change them.
   */
  readonly placement?: 'spread' | 'manual' | undefined
}

/** The desired state of the cluster as a whole. */
export interface ClusterIntent {
  /** It applies unless `controller.count` is set. */
  readonly controllerCount: number
  /** Whether the controllers that no setting lists are kept in as many racks, hosts and disks as the members allow. */
  readonly spreadsControllers: boolean
  /** The startup settings that apply on all brokers; null until the brokers have reported theirs. */
  readonly settings: SharedSettings | null
}

export interface PartitionRecord extends PartitionIntent {
  /** 0..n-1 in its topic. */
  readonly partition: number
  /** The current replicas, the preferred leader first. There is at least one, and each is on a different broker. */
  readonly replicas: readonly ReplicaId[]
  /** The target replicas of the move in progress, the preferred leader first; null if there is no move. */
  readonly target: readonly ReplicaId[] | null
  /**
   * The non-voting replicas; absent if there are none. If there are more than wanted, the last ones leave once the first
   * ones have caught up. During a site switch, a replica may also be in `replicas` or `target`, with the same generation.
   */
  readonly standbys?: readonly ReplicaId[] | undefined
  /** The brokers of those new replicas in `target` that may be voters already. Absent if there are none. */
  readonly approvedBrokerIds?: readonly number[] | undefined
  /**
   * Whether a move has ever completed, so that `replicas` are not the original ones. At feature level 1 it is also set
   * once a move has started or a lost replica has been replaced.
   */
  readonly moved: boolean
  /**
   * Highest generation among removed replicas, or -1. A new replica gets the next generation. A generation
   * distinguishes a replica from earlier replicas of the partition on the same broker.
   */
  readonly retiredGeneration: number
  /** The number of replicas that the partition has lost or could not get, plus those it has. Absent once it has them. */
  readonly wantedReplicaCount?: number | undefined
  /** The partition's last disaster recovery. Absent if it never had one. */
  readonly recovery?: PartitionRecovery | undefined
}

/** The decision to continue a partition from one replica, because it has lost its majority. */
export interface PartitionRecovery {
  /** The only voter after the recovery. Its generation is higher than that of every earlier replica. */
  readonly replica: ReplicaId
  /** The generation of the replica on the same broker whose log it takes over; null if there is none. */
  readonly sourceGeneration: number | null
  /**
   * The end of that log. Offsets from here on are reused. Without such a log, the replica starts empty if this is 0, and
   * otherwise from the history in the bucket.
   */
  readonly endOffset: number
  /** The Raft term in which the replica starts, higher than any term before the recovery. */
  readonly leaderEpoch: number
  /** Whether the recovery has not resolved the partition's transactions yet. */
  readonly isPending: boolean
}

/** The period during which a deleted topic can be undeleted. Times are ms since 1970. */
export interface GracePeriod {
  readonly deletedAtMs: number
  readonly expiresAtMs: number
}

export interface Sites {
  /** The site in which voters and controllers are placed; null if no broker has a site. */
  readonly active: string | null
  /** The switch in progress. Its site becomes the active one when the phase `copying` ends. */
  readonly switch: { readonly to: string; readonly phase: 'copying' | 'moving' | 'controllers' } | null
}

export interface PartitionName {
  readonly topicId: string
  readonly partition: number
}

/** All metadata record types. */
export type MetadataRecord =
  /** The first record of the log. The controllers are the voters of the metadata quorum. */
  | {
      readonly type: 'cluster-founded'
      readonly clusterId: string
      readonly controllers: readonly ReplicaId[]
      readonly featureLevel: number
    }
  /** Enables further features from this record on; see config/feature-levels.ts. */
  | { readonly type: 'feature-level-raised'; readonly featureLevel: number }
  | { readonly type: 'controllers-changed'; readonly controllers: readonly ReplicaId[] }
  | {
      readonly type: 'topic-created'
      readonly name: string
      /** 32 lower-case hexadecimal digits. */
      readonly topicId: string
      readonly partitions: readonly PartitionRecord[]
      readonly configs: Readonly<Record<string, string>>
      /** Present if the topic is a fork. */
      readonly origin?: TopicOrigin | undefined
    }
  /** Permanently deletes an existing or a retained topic. */
  | { readonly type: 'topic-deleted'; readonly topicId: string }
  /** Deletes a topic and frees its name, but retains its data for a grace period. */
  | ({ readonly type: 'topic-retained'; readonly topicId: string } & GracePeriod)
  /** Gives up a broker's replicas of a retained topic. The broker removes their files only after this record. */
  | { readonly type: 'retained-replicas-reclaimed'; readonly topicId: string; readonly brokerId: number }
  /** Restores a retained topic under `name`. In `partitions`, its lost replicas are renewed or removed. */
  | {
      readonly type: 'topic-undeleted'
      readonly topicId: string
      readonly name: string
      readonly partitions: readonly PartitionRecord[]
    }
  /** Keys in `unset` are reset to their defaults. */
  | ({ readonly type: 'topic-config-changed'; readonly topicId: string } & SettingsChange)
  | { readonly type: 'partitions-added'; readonly topicId: string; readonly partitions: readonly PartitionRecord[] }
  /** All producer ids below `nextProducerId` are allocated. */
  | { readonly type: 'producer-ids-allocated'; readonly nextProducerId: number }
  /** A broker has started. Replaces its previous registration, except for the drained and decommissioning flags. */
  | ({ readonly type: 'broker-registered' } & BrokerRun)
  /** Stores a broker's `broker.host`; empty for none. */
  | { readonly type: 'broker-host-named'; readonly brokerId: number; readonly hostName: string }
  | { readonly type: 'broker-configured'; readonly brokerId: number; readonly profile: BrokerProfile }
  | { readonly type: 'cluster-intent-changed'; readonly intent: ClusterIntent }
  /** Replaces the given fields in each of the partitions. */
  | {
      readonly type: 'intent-changed'
      readonly topicId: string
      readonly partitionIds: readonly number[]
      readonly intent: PartitionIntent
    }
  /** Starts or ends maintenance, during which a broker is given no partition leaderships and no new replicas. */
  | { readonly type: 'broker-drained'; readonly brokerId: number; readonly drained: boolean }
  /** Starts or cancels the decommissioning of a broker. */
  | { readonly type: 'broker-decommissioned'; readonly brokerId: number; readonly decommissioning: boolean }
  /** Removes a broker whose replicas have been moved away. Its data directory may not register again. */
  | { readonly type: 'broker-removed'; readonly brokerId: number }
  /** Starts moving a partition to `target`, replacing any move in progress. */
  | ({ readonly type: 'partition-reassigned'; readonly target: readonly ReplicaId[] } & PartitionName)
  | { readonly type: 'sites-changed'; readonly sites: Sites }
  | ({ readonly type: 'standbys-changed'; readonly standbys: readonly ReplicaId[] } & PartitionName)
  /** Allows the leader to make the new replicas of the target voters. */
  | ({ readonly type: 'promotion-approved' } & PartitionName)
  /** An interim completion is part of a change of the target, and leaves the wanted replica count as it is. */
  | ({ readonly type: 'reassignment-completed'; readonly isInterim?: boolean | undefined } & PartitionName)
  | ({ readonly type: 'reassignment-cancelled' } & PartitionName)
  /** Replaces a lost replica by an empty one of this generation. */
  | ({ readonly type: 'replica-renewed'; readonly brokerId: number; readonly generation: number } & PartitionName)
  /**
   * Declares a broker lost: its data directory may not connect again, and it is decommissioned. `controllerCount` is the
   * number of controllers to restore.
   */
  | { readonly type: 'broker-fenced'; readonly brokerId: number; readonly controllerCount: number }
  | ({ readonly type: 'partition-recovered'; readonly recovery: PartitionRecovery } & PartitionName)
  /** Marks all pending partition recoveries as complete. */
  | { readonly type: 'recovery-completed' }
  /** Stops restoring the replicas that a topic has lost in a disaster. */
  | { readonly type: 'replica-count-accepted'; readonly topicId: string }
  /** Changes dynamic settings. Names in `unset` are reset to each broker's startup value. */
  | ({ readonly type: 'broker-settings-changed'; readonly broker: number | 'all' } & SettingsChange)
  | SecurityRecord
  | BalanceRecord
  /** Stores a command's result, so that a retry gets the same result. It is the last record that a command writes. */
  | { readonly type: 'command-executed'; readonly commandId: string; readonly result: CommandResult }

export type RecordOf<Type extends MetadataRecord['type']> = Extract<MetadataRecord, { type: Type }>

/** The registration of one run of a broker, where a run is one start of its process. */
export interface BrokerRun {
  readonly brokerId: number
  /** The address advertised to clients. */
  readonly host: string
  readonly port: number
  /** Failure domain; empty when not set. */
  readonly rack: string
  /** The setting `broker.site`; absent for none. */
  readonly site?: string | undefined
  /** The address advertised to brokers. */
  readonly peerHost: string
  readonly peerPort: number
  /** Identifies its data directory. */
  readonly directoryId: string
  /** The id of this run. It reveals a data directory that was restored from an older backup, which lacks this id. */
  readonly run: string
  /** The ids of the broker's recent previous runs, on any data directory. None of them can register again. */
  readonly formerRuns: readonly string[]
  /** Whether it registered without its previous data, in which case each of its replicas got the next generation. */
  readonly storageLost: boolean
}

/** The result of a command, as a few named values. */
export type CommandResult = Readonly<Record<string, string | number | boolean>>

export function newPartition(partition: number, brokerIds: readonly number[]): PartitionRecord {
  const replicas = brokerIds.map((brokerId) => ({ brokerId, generation: 0 }))
  return { partition, replicas, target: null, moved: false, retiredGeneration: -1 }
}
