/** What all client services of a broker share: its settings, its parts, and the services that the others build on. */

import type { InvariantError } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { BrokerContext } from '../cluster/broker-context.ts'
import type { ClusterView } from '../cluster/cluster-view.ts'
import type { LogPositions } from '../cluster/log-positions.ts'
import type { RecoveryParts } from '../cluster/recovery/recovery-parts.ts'
import type { RestoreHolds } from '../cluster/restore-holds.ts'
import type { DescribedSetting } from '../config/described-setting.ts'
import type { TopicDefaults } from '../config/topic-config.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { GroupCoordinator } from '../coordinator/group-host/group-coordinator.ts'
import type { TransactionCoordinator } from '../coordinator/transaction-host/transaction-coordinator.ts'
import type { KeyIndexes } from '../keys/key-indexes.ts'
import type { Partition } from '../partition/partition.ts'
import type { BrokerTraffic } from '../partition/traffic.ts'
import type { AuthenticationFailures } from '../runtime/authentication-failures.ts'
import type { ByteBudget } from '../runtime/byte-budget.ts'
import type { CertificateExpiry } from '../runtime/certificate-files.ts'
import type { CertificateIdentity } from '../runtime/certificate-identity.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { FetchMemory } from '../runtime/fetch-memory.ts'
import type { Live } from '../runtime/live.ts'
import type { AccessControl, AuthorizerSettings } from '../security/access-control.ts'
import type { AuditLog } from '../security/audit-log.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { Tiering } from '../tiering/tiering.ts'
import type { BrokerAddresses } from './cluster/broker-addresses.ts'
import type { SessionLimits } from './fetch-sessions/session-cache.ts'
import type { LeaderErrorDelay } from './leader-error-delay.ts'
import type { LeaderErrors } from './leader-errors.ts'
import type { DeadLetterAccess } from './queues/dead-letter-access.ts'
import type { SchemaServicesFactory } from './schemas/lazy-schema-services.ts'
import type { AuthenticationRules } from './security/authentication-api.ts'
import type { Quotas } from './security/quotas.ts'
import type { Freshness } from './stale-metadata-gate.ts'
import type { TopicLookup } from './topics/topic-lookup.ts'
import type { TopicNames } from './topics/topic-names.ts'

/** Settings from the broker's configuration. */
export interface ClientSettings {
  readonly rack: string
  /** Whether clients that specify their rack may read from followers. */
  readonly selectsReplicas: boolean
  readonly fetchSessionLimits: SessionLimits
  /** Limits the received but unacknowledged batches of all connections. */
  readonly produceBudget: ByteBudget
  /** Limits the data that has been read but not yet sent, across all connections. */
  readonly fetchMemory: FetchMemory
  readonly authenticationFailures: AuthenticationFailures
  readonly produceTimeoutDefaultMs: number
  readonly produceTimeoutMaxMs: number
  /** The rate limit of replay reads; 0 = no limit. */
  readonly replayBytesPerSecond: Live<number>
  /** The rate limit of replay reads while the broker has live traffic; 0 = no limit. */
  readonly replayBytesPerSecondUnderLoad: Live<number>
  readonly defaultPartitionCount: Live<number>
  /** 0 = derived from the number of brokers. */
  readonly defaultReplicationFactor: Live<number>
  /** Topic defaults from the broker's settings. */
  readonly topicDefaults: TopicDefaults
  /** Whether topics are auto-created on first use by clients that request it. */
  readonly autoCreatesTopics: Live<boolean>
  /** The grace period of deleted topics; 0 = none. */
  readonly deletedTopicRetentionMs: Live<number>
  readonly schemaRegistryBytesMax: Live<number>
  /** The registry for decoding and encoding records; null = the built-in one. It contains secrets. */
  readonly externalRegistry: SchemaRegistryOptions | null
  /** For simulations, which can neither import code nor start a thread while they run. */
  readonly createSchemaServices?: SchemaServicesFactory | undefined
  /** Whether the delivery of a job is saved before its worker receives it. */
  readonly persistsDeliveryState: boolean
  /** Authentication settings. */
  readonly login: AuthenticationRules
  /** Authorization settings. */
  readonly authorization: AuthorizerSettings
  /** All broker settings, as they are described to clients. */
  readonly brokerSettings: Live<readonly DescribedSetting[]>
}

export interface ClientServicesOptions extends BrokerContext {
  readonly settings: ClientSettings
  /** Available once the broker has opened its metadata replica. */
  readonly controller: () => ControllerClient
  readonly cluster: ClusterView
  readonly recoveryParts: RecoveryParts
  /** Reports whether this broker's metadata is stale. */
  readonly freshness: Freshness
  /** Null if the broker has no bucket. */
  readonly tiering: Tiering | null
  readonly keyIndexes: KeyIndexes
  readonly coordinator: GroupCoordinator
  readonly transactions: TransactionCoordinator
  /** Replicas that may have open transactions. */
  readonly transactionalReplicas: Set<Partition>
  /** Client traffic, excluding internal topics. */
  readonly traffic: BrokerTraffic
  /** The partition count of the offsets topic. */
  readonly offsetsPartitionCount: number
  readonly fileSystem: FileSystem
  /** Null if the broker has no data directory. */
  readonly dataDirectory: string | null
  /** For what concerns this host alone: credentials, and the deadlines of calls. */
  readonly hostClock: Clock
  /** The TLS certificates in use. */
  readonly certificates?: () => readonly CertificateExpiry[]
  /** The certificate that this broker presents to its peers; null without TLS between brokers. */
  readonly peerCertificate?: () => CertificateIdentity | null
  readonly restoreHolds: RestoreHolds
  /** See schemas/schema-options.ts. */
  readonly skippedSchemaIdCount: number
  /** A counter that increases with every write. */
  readonly writeCount: () => number
  readonly onInvariantBroken: (error: InvariantError) => void
  /** Default: `logger`. */
  readonly auditLogger?: EventLog
}

/** A class that tests construct by itself declares the parts that it needs instead. */
export interface ServiceContext extends ClientServicesOptions, Omit<ClientSettings, 'login'> {
  readonly access: AccessControl
  readonly audit: AuditLog
  readonly quotas: Quotas
  readonly errors: LeaderErrors
  readonly errorDelay: LeaderErrorDelay
  readonly lookup: TopicLookup
  readonly positions: LogPositions
  readonly addresses: BrokerAddresses
  readonly topicNames: TopicNames
  readonly deadLetterAccess: DeadLetterAccess
  /** Whether this broker leads the partition and serves its clients. */
  readonly isServing: (topic: string, partition: number) => boolean
  /** Throws LEADER_NOT_AVAILABLE until the partitions are open. */
  readonly assertStarted: () => void
}
