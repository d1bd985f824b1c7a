/**
 * The commands of the active controller, and helpers that its decisions share.
 *
 * A decision turns a command and the image (the current metadata) into records and a result, or into an error
 * (decide.ts). Commands travel between brokers as JSON (peer-requests.ts), so they are plain data, except
 * for those that only the active controller itself issues.
 */

import { StratalogError } from '@stratalog/proto'
import type { BrokerProfile } from '../config/shared-settings.ts'
import type { SettingsChange } from '../config/stored-settings.ts'
import type { BrokerImage, MetadataImage, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import type {
  BrokerRun,
  CommandResult,
  GracePeriod,
  MetadataRecord,
  PartitionName,
  PartitionRecovery,
  RecordOf,
} from '../metadata/metadata-records.ts'
import { OFFSETS_TOPIC } from '../metadata/offsets-topic.ts'
import { SCHEMAS_TOPIC } from '../metadata/schemas-topic.ts'
import type { SecurityRecord } from '../metadata/security-image.ts'
import type { TopicOrigin } from '../metadata/topic-origin.ts'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'

export const PARTITION_COUNT_MAX = 10_000

/** Number of producer ids allocated at a time, so that one synced write serves this many producers. */
export const PRODUCER_ID_BLOCK_COUNT = 1000

/** The highest epoch of a producer id (int16). After it, the producer needs a new id. */
export const PRODUCER_EPOCH_MAX = 0x7fff

/** Maximum number of partition moves per record batch. The remaining moves follow in later batches. */
export const MOVE_COUNT_MAX = 1000

/** Brokers of each new partition, the preferred leader first. */
export type Assignments = readonly (readonly number[])[]

export interface CreateTopicCommand extends Omit<CommandOf<'create-topic'>, 'type' | 'configs'> {
  readonly configs: ReadonlyMap<string, string>
}

/** Sets some configs of a topic and resets others to their defaults. */
export interface AlterTopicConfigCommand {
  readonly name: string
  readonly set: ReadonlyMap<string, string>
  readonly unset: readonly string[]
}

/** The registration that a broker sends at startup. */
export interface BrokerRegistration extends Omit<BrokerRun, 'run' | 'formerRuns' | 'storageLost'> {
  /** Null while the broker belongs to no cluster. */
  readonly clusterId: string | null
  /**
   * Ids of the recent runs (process starts) on this directory, with the current run last. The list is never empty, and
   * is the same in every retry of the registration.
   */
  readonly runs: readonly string[]
}

/** The commands of a disaster recovery. They are safe to repeat. */
export type RecoveryCommand =
  | {
      readonly type: 'recover-controllers'
      /** The broker that has made itself the only voter of the metadata log. */
      readonly controllerId: number
      /** The new replicas of the metadata log, one for each surviving broker. */
      readonly survivors: readonly ReplicaId[]
      readonly lostBrokerIds: readonly number[]
      /** The site that becomes the active one. */
      readonly promotedSite?: string | undefined
    }
  | { readonly type: 'promote-site'; readonly site: string; readonly lostBrokerIds: readonly number[] }
  | { readonly type: 'recover-partitions'; readonly partitions: readonly RecoveryStep[] }
  | { readonly type: 'complete-recovery' }

/** Forces a partition onto its replica on one broker; see PartitionRecovery. */
export interface RecoveryStep extends Pick<PartitionRecovery, 'sourceGeneration' | 'endOffset' | 'leaderEpoch'> {
  readonly topicId: string
  readonly partition: number
  readonly brokerId: number
}

export type Command =
  /** Bootstraps a new cluster by writing its first records. */
  | ({ readonly type: 'found-cluster' } & Omit<RecordOf<'cluster-founded'>, 'type'>)
  | {
      readonly type: 'create-topic'
      readonly name: string
      readonly partitionCount: number
      /** Null if nobody has chosen one. */
      readonly replicationFactor: number | null
      readonly configs: Readonly<Record<string, string>>
      /** Explicit replica placement. If omitted, the controller places the replicas. */
      readonly assignments?: Assignments | undefined
      /** Set for a fork. */
      readonly origin?: TopicOrigin | undefined
    }
  /** Creates `__consumer_offsets` unless it exists; see offsets-topic.ts. */
  | { readonly type: 'ensure-offsets-topic'; readonly partitionCount: number }
  /** Creates `__transaction_state` unless it exists. */
  | { readonly type: 'ensure-transactions-topic' }
  /** Creates `__stratalog_schemas` unless it exists. */
  | { readonly type: 'ensure-schemas-topic' }
  /** Deletes a topic permanently; with `topicId`, only if it has that id. */
  | { readonly type: 'delete-topic'; readonly name: string; readonly topicId?: string | undefined }
  /** Like `delete-topic`, but the topic can be undeleted during the grace period. */
  | ({ readonly type: 'retain-topic'; readonly name: string; readonly topicId?: string | undefined } & GracePeriod)
  /** Restores a retained topic under `name`. */
  | { readonly type: 'undelete-topic'; readonly topicId: string; readonly name: string }
  /**
   * Permanently deletes a retained topic. With `deletedAtMs`, only if it has not been undeleted and deleted again
   * since.
   */
  | { readonly type: 'purge-topic'; readonly topicId: string; readonly deletedAtMs?: number | undefined }
  /** Allows a broker to remove the files of its replicas of a retained topic. */
  | { readonly type: 'reclaim-retained-replicas'; readonly topicId: string; readonly brokerId: number }
  | { readonly type: 'change-replication-factor'; readonly name: string; readonly replicationFactor: number }
  | ({ readonly type: 'alter-topic-config'; readonly name: string } & SettingsChange)
  | {
      readonly type: 'add-partitions'
      readonly name: string
      /** The new total. */
      readonly partitionCount: number
      readonly assignments?: Assignments | undefined
    }
  | { readonly type: 'allocate-producer-ids' }
  | {
      readonly type: 'register-broker'
      readonly registration: BrokerRegistration
      /** The highest feature level that the broker supports. */
      readonly featureLevelMax: number
    }
  /** Writes only the records of level-migration.ts. */
  | { readonly type: 'migrate-level' }
  /** Raises the feature level; 0 = to the highest that every broker supports. */
  | { readonly type: 'upgrade-cluster'; readonly featureLevel: number }
  | {
      readonly type: 'drain-broker'
      readonly brokerId: number
      readonly drained: boolean
      /** Drains even if partitions would lose their quorum when the broker stops. */
      readonly force: boolean
    }
  | { readonly type: 'name-broker-host'; readonly brokerId: number; readonly hostName: string }
  | { readonly type: 'configure-broker'; readonly brokerId: number; readonly profile: BrokerProfile }
  | { readonly type: 'decommission-broker'; readonly brokerId: number; readonly decommissioning: boolean }
  /** Removes a decommissioning broker at once if it has no replica left. */
  | { readonly type: 'maybe-remove-broker'; readonly brokerId: number }
  | {
      readonly type: 'move-partition'
      readonly topic: string
      readonly partition: number
      /** The preferred leader first. */
      readonly brokerIds: readonly number[]
    }
  | { readonly type: 'cancel-move'; readonly topic: string; readonly partition: number }
  /** `target` is the target whose new replicas have caught up. */
  | ({ readonly type: 'approve-promotion'; readonly target: readonly ReplicaId[] } & PartitionName)
  | {
      readonly type: 'complete-reassignment'
      readonly topicId: string
      readonly partition: number
      /** The members of the partition's Raft group, as reported by its leader. */
      readonly target: readonly ReplicaId[]
      /** The end of the metadata that the leader has acted on. */
      readonly metadataOffset?: number | undefined
    }
  /** Replaces a replica that lost its data with an empty replica, which has the next generation number. */
  | ({ readonly type: 'renew-replica'; readonly lost: ReplicaId } & PartitionName)
  /** Changes users, ACLs and quotas. Records that would change nothing are skipped. */
  | { readonly type: 'change-security'; readonly records: readonly SecurityRecord[] }
  | { readonly type: 'request-balancing' }
  | { readonly type: 'pause-balancing'; readonly paused: boolean }
  /** Sets dynamic settings of one broker or of all brokers, and resets those in `unset` to their startup values. */
  | ({ readonly type: 'change-broker-settings'; readonly broker: number | 'all' } & SettingsChange)
  | { readonly type: 'switch-site'; readonly site: string }
  | {
      /** Takes the next steps towards the desired state. */
      readonly type: 'reconcile'
      /** Runs the planner with what the active controller has observed. */
      readonly plan: (image: MetadataImage, context: DecisionContext) => readonly MetadataRecord[]
    }
  | RecoveryCommand
  /** Changes nothing. The response carries the end of everything that was committed before the command was sent. */
  | { readonly type: 'barrier' }

/** Commands of one type. */
export type CommandOf<Type extends Command['type']> = Extract<Command, { type: Type }>

/** Returns the topic whose replicas must be up to date before the client gets a response; null for none. */
export function topicOf(command: Command): string | null {
  switch (command.type) {
    case 'create-topic':
    case 'delete-topic':
    case 'retain-topic':
    case 'undelete-topic':
    case 'change-replication-factor':
    case 'alter-topic-config':
    case 'add-partitions':
      return command.name
    case 'ensure-offsets-topic':
      return OFFSETS_TOPIC
    case 'ensure-transactions-topic':
      return TRANSACTIONS_TOPIC
    case 'ensure-schemas-topic':
      return SCHEMAS_TOPIC
    case 'move-partition':
    case 'cancel-move':
      return command.topic
    default:
      return null
  }
}

export interface DecisionContext {
  /**
   * Whether the process that made this registration is up, as far as the controller knows. Always true for the
   * controller's own broker.
   */
  readonly isBrokerUp: (broker: BrokerImage) => boolean
  /**
   * Like `isBrokerUp`, except for the controller's own broker: false if the registration belongs to an earlier process
   * of that broker.
   */
  readonly isRegisteredProcessUp: (broker: BrokerImage) => boolean
  /** Whether the partition's leader reports a majority of voters, not counting `withoutBrokerId`. */
  readonly hasLeader: (topicId: string, partition: number, withoutBrokerId: number | null) => boolean
  /** Returns the time in ms since 1970. Default: 0. */
  readonly nowMs?: () => number
  /** Whether the broker accepts records, as far as the controller knows. Default: all do. */
  readonly hasDiskSpace?: (brokerId: number) => boolean
  /** Whether the broker has reported that its disk is slow or failing. Default: none has. */
  readonly hasDiskFault?: (brokerId: number) => boolean
  /** Whether the controller's disk ignores the case of file names. Default: false. */
  readonly ignoresCase?: boolean
  /** Whether the broker has tried to register without its previous storage since its last registration. */
  readonly hasLostStorage: (broker: BrokerImage) => boolean
  /** The highest feature level that the registered process supports; null while it is down. */
  readonly featureLevelMaxOf: (broker: BrokerImage) => number | null
  /** The topics that have ever gained partitions. The level migration waits while they are unknown. */
  readonly grownTopicIds?: readonly string[] | undefined
  /** No move has been started or retargeted beyond this offset of the metadata log. Default: 0. */
  readonly lastMoveOffset?: number
  /** Returns this broker's value of `standby.replicas`. Default: that of the setting. */
  readonly standbyReplicaCount?: () => number
  /** Returns a new, unique id of 32 hexadecimal digits. */
  readonly newTopicId: () => string
}

/** The part of the context on which moves depend. */
export type PlacementContext = Pick<
  DecisionContext,
  'isBrokerUp' | 'hasDiskSpace' | 'hasDiskFault' | 'standbyReplicaCount'
>

export interface Accepted {
  /** Empty if nothing would change. */
  readonly records: readonly MetadataRecord[]
  readonly result: CommandResult
}

export type Decision = Accepted | StratalogError

export function accepted(records: readonly MetadataRecord[], result: CommandResult = {}): Accepted {
  return { records, result }
}

export function findTopic(image: MetadataImage, name: string): TopicImage | StratalogError {
  return (
    image.topicsByName.get(name) ??
    StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${JSON.stringify(name)}`, {
      topic: name,
    })
  )
}

export function findPartition(topic: TopicImage, partition: number): PartitionImage | StratalogError {
  const count = topic.partitions.length
  const text = `topic ${topic.name} has no partition ${partition}; it has ${count}, numbered from 0`
  const hint = 'Check the partition number with `stratalog topic describe`.'
  return (
    topic.partitions[partition] ??
    StratalogError.withoutStack('UNKNOWN_TOPIC_OR_PARTITION', text, { topic: topic.name, partition, hint })
  )
}

export function findBroker(image: MetadataImage, brokerId: number): BrokerImage | StratalogError {
  const known = [...image.brokers.keys()].sort((a, b) => a - b)
  const text = `there is no broker ${brokerId}; the registered brokers are ${known.join(', ')}`
  return image.brokers.get(brokerId) ?? new StratalogError('BROKER_ID_NOT_REGISTERED', text)
}

/** Returns the number of replicas that form a majority of a Raft group. */
export function quorumOf(replicaCount: number): number {
  return Math.floor(replicaCount / 2) + 1
}
