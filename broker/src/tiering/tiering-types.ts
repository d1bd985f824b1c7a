/** The settings and dependencies of tiered storage, and the status that it reports. */

import type {
  FormatLimits,
  GroupEntryMessage,
  JobPageMessage,
  ObjectStore,
  SavableRegistry,
  UploadBudget,
} from '@stratalog/bucket'
import type { BrokerContext } from '../cluster/broker-context.ts'
import type { TopicDefaults } from '../config/topic-config.ts'
import type { EpochLeadership } from '../partition/epoch-leadership.ts'
import type { DiskPressure } from '../partition/replica-history.ts'
import type { Live } from '../runtime/live.ts'
import type { ReportedProblemKind } from '../runtime/reported-problem.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import type { BucketRequests } from './bucket-requests.ts'

export interface TieringOptions {
  /** The root of the bucket, with deadlines and retries. Tiering closes it. */
  readonly bucket: ObjectStore
  /** Counts the requests to `bucket`. */
  readonly bucketRequests: BucketRequests
  readonly hash?: UploadBudget['hash']
  readonly deleteDelayMs: number
  readonly memoryBytes: number
  /** Whether the cluster manifest includes password verifiers. */
  readonly savesUsers: boolean
  /** 0 = no limit. */
  readonly uploadBytesPerSecond: Live<number>
  readonly downloadBytesPerSecond: Live<number>
  /** Whether new replicas skip the part of a log that the bucket has. */
  readonly copiesOnlyTail: Live<boolean>
  /** Simulations use small objects and short intervals. Default: FORMAT_LIMITS. */
  readonly limits?: FormatLimits
  /** The minimum time between two rounds of a partition, unless they are urgent. Default 10 s. */
  readonly roundIntervalMs?: number
}

/** What the broker core provides. */
export interface TieringHost extends BrokerContext {
  readonly store: KeyValueStore
  /** Returns numbers in [0, 1). */
  readonly random: () => number
  readonly randomBytes: (count: number) => Buffer
  readonly isUp: (brokerId: number) => boolean
  readonly diskPressure: () => DiskPressure
  /** Returns the offset, at most `wantedEnd`, below which all queue jobs are finished; 0 if that is unknown. */
  readonly finishedEnd: (partition: { topicId: string; partition: number }, wantedEnd: number) => Promise<number>
  readonly topicDefaults: TopicDefaults
  readonly foundingId: () => string | null
  /** Called when the bucket shows that a recovery has declared this broker lost. */
  readonly onFenced: (reason: string) => void
  /** Null unless this broker is the active controller. */
  readonly controllerEpoch: () => number | null
  /** The current leadership of the metadata log. Call it only on the active controller. */
  readonly controllerLeadership: () => EpochLeadership
  readonly coordinators: () => CoordinatorState
  readonly schemas: () => { readonly isInUse: boolean; load(): Promise<{ readonly link: SchemaLink }> }
  readonly onFatal: (error: unknown) => void
}

/** This broker's copy of the schema registry. */
export interface SchemaLink {
  /** Must not be kept across an `await`. */
  readonly state: SavableRegistry
  /** Replaced whenever the state changes. */
  readonly revision: object
  /** Fetches all acknowledged changes. Errors: SCHEMA_REGISTRY_UNAVAILABLE. */
  current(): Promise<unknown>
}

/** Exports the state that coordinators keep. Errors: the coordinators'. */
export interface CoordinatorState {
  allGroupEntries(): Promise<readonly GroupEntryMessage[]>
  delayedJobPage(queue: string, afterId: string): Promise<JobPageMessage>
}

/** The tiered storage state of one replica. End offsets are exclusive. */
export interface TieredReplicaStatus {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly isLeader: boolean
  readonly mode: 'copy' | 'keep' | 'delete'
  readonly logStartOffset: number
  readonly localStartOffset: number
  /** Null before the first upload. */
  readonly remoteEndOffset: number | null
  readonly remoteBytes: number
  readonly objectCount: number
  /** An estimate of the committed bytes that are not uploaded yet. */
  readonly pendingBytes: number
  /** How long the oldest of those has waited, as far as this broker has seen; 0 if there are none. */
  readonly pendingAgeMs: number
  readonly uploadIntervalMs: number
  /** Why uploads, trimming or sweeps fail on this replica; null if they work. */
  readonly problem: string | null
  /** The rank of that problem. */
  readonly problemKind: ReportedProblemKind
}
