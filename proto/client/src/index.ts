/**
 * Connections, metadata, calls and streams to a Stratalog cluster: the foundation of the producer, the consumer and the
 * tools.
 */

export type {
  BalanceStep,
  ClusterProblem,
  Consequence,
  Incident,
  PartitionStandby,
  ProblemResource,
  RejectedTable,
  SiteDescription,
  SiteStatus,
  SiteSwitch,
  StandbyLag,
  TableAssignment,
  TableContents,
  TableDivergence,
  TableGap,
  TableInfo,
  TablePartition,
  TableState,
  TableWriterError,
} from '@stratalog/proto'
export { isStratalogError, StratalogError } from '@stratalog/proto'
export {
  abortError,
  type BackoffOptions,
  backoffDelayMs,
  delay,
  leaderBackoffDelayMs,
  onAbort,
  RETRY_BACKOFF,
  throwIfAborted,
  withAbort,
} from '@stratalog/proto/waiting'
export {
  type CompatibilityLevel,
  type CompatibilityReport,
  connectSchemaRegistry,
  type NewSchema,
  type RegistryMode,
  type SchemaDefinition,
  type SchemaReference,
  SchemaRegistryClient,
  type SchemaRegistryOptions,
  type SchemaType,
  type SubjectVersion,
} from '@stratalog/registry/client'
export { AdminClient } from './admin/admin-client.ts'
export { durabilityName } from './admin/admin-messages.ts'
export type {
  BrokerConfigChange,
  BrokerConfigEntry,
  BrokerDescription,
  BrokerHost,
  CallOptions,
  ClusterDescription,
  ConfigEntry,
  ConfigValues,
  DecommissionOptions,
  DeletedTopic,
  DeleteTopicOptions,
  DrainOptions,
  Durability,
  FeatureLevelChange,
  HostsDescription,
  LeaderDescription,
  ListOffsetsOptions,
  NewTopic,
  OffsetPosition,
  OffsetQuery,
  OffsetResult,
  PartitionCounts,
  PartitionDescription,
  PartitionMove,
  PartitionPlacement,
  PartitionProblem,
  PartitionSelection,
  PartitionSplit,
  PartitionTiers,
  PlainAck,
  PlainProduce,
  PlainRecord,
  QuorumDescription,
  RecordDeletion,
  RecordDeletionResult,
  ReplicaDescription,
  ReplicationFactorChange,
  SplitQuery,
  SplitResult,
  TopicConfigChange,
  TopicFork,
  TopicPurge,
  TopicUndeletion,
  UpgradeOptions,
} from './admin/admin-types.ts'
export {
  BalanceAdmin,
  type BalanceDescription,
  type BalanceOptions,
  type BalancePlan,
  type BalanceState,
  type BrokerBalance,
} from './admin/balance-admin.ts'
export type {
  BucketAdmin,
  BucketBroker,
  BucketCheck,
  BucketDescription,
  BucketRequestCount,
  BucketScope,
  BucketSyncScope,
  BucketUsage,
  SyncedPartition,
  TieredPartition,
  TieredStatus,
} from './admin/bucket-admin.ts'
export type {
  LoweredOffset,
  PartitionRecoveryPlan,
  RecoveryAdmin,
  RecoveryPlan,
  RecoveryReport,
  RecoveryScope,
  RecoverySource,
  ResolvedTransaction,
} from './admin/recovery-admin.ts'
export type {
  Acl,
  AclFilter,
  AclOperation,
  EntityQuotas,
  NewAcl,
  PasswordOptions,
  QuotaChange,
  QuotaEntity,
  ResourceType,
  ScramMechanism,
  UserDescription,
} from './admin/security-admin.ts'
export { SecurityAdmin } from './admin/security-admin.ts'
export { SiteAdmin } from './admin/site-admin.ts'
export type { TableAdmin, TableAssignments, TableHeartbeat, TableScope } from './admin/table-admin.ts'
export type { TransactionAdmin, TransactionDescription, TransactionList } from './admin/transaction-admin.ts'
export {
  BrokerStream,
  type StreamHandlers,
  WRITE_BUFFER_BYTES_MAX,
  type WriteListeners,
} from './calls/broker-stream.ts'
export { type CommitCallOptions, GroupCaller, type GroupCallOptions, lowerCommitError } from './calls/group-call.ts'
export { sendChange, sendChangeOnce, sendRequest } from './calls/retried-call.ts'
export { UNRESPONSIVE_AFTER_MS } from './calls/role-call.ts'
export type { ClientCallOptions } from './calls/rpc-caller.ts'
export { Client, createClient } from './client.ts'
export { type CloseOptions, CloseTimer, checkCloseTimeout, closeTimeoutOf } from './closing-time.ts'
export { type BrokerAddress, DEFAULT_PORT, formatAddress, parseAddress, parseAddresses } from './connection/address.ts'
export type { ChannelKind } from './connection/connection.ts'
export type { DataConnection } from './connection/data-connection.ts'
export { freeFrame } from './connection/frame-memory.ts'
export type { CallChannel, LocalTransport } from './connection/local-transport.ts'
export { afterPendingIo, startDeadline } from './deadline.ts'
export { accessFromEnvironment, type ClusterAccess } from './environment.ts'
export type {
  CommittedOffset,
  GroupDescription,
  GroupList,
  GroupListing,
  GroupMemberDescription,
  GroupMemberIdentity,
  GroupMemberSubscription,
  GroupPartitionDescription,
  GroupProgress,
  GroupStall,
  GroupState,
  GroupTopicLag,
  ListGroupsOptions,
  OffsetReset,
  OffsetResetResult,
  OffsetToCommit,
  ResetTarget,
  TopicPartitionsSelection,
  TransactionId,
} from './group-types.ts'
export { tuneHeapForPayloads } from './heap-tuning.ts'
export { type Logger, type LogMethod, SILENT_LOGGER } from './logger.ts'
export { type LeaderUpdate, MetadataCache } from './metadata-cache.ts'
export type { ClientWarning, Notice, NoticeCode } from './notices.ts'
export { checkedChoice, checkedInteger, checkedIntegers, invalidOption, type NumberRange } from './option-check.ts'
export { type ClientOptions, checkClientOptions, type ResolvedClientOptions } from './options.ts'
export type { Credentials, CredentialsProvider, PasswordCredentials, TokenCredentials } from './security/login.ts'
export type { Pem, TlsOptions } from './security/tls.ts'
export {
  type AsyncDeserializer,
  type AsyncSerializer,
  BYTES_SERDE,
  type Bytes,
  type Deserialize,
  isPendingBytes,
  jsonSerde,
  type PendingBytes,
  type Serde,
  type SerdeContext,
  type Serialize,
  STRING_SERDE,
  type StoredField,
} from './serde.ts'
export type {
  AvroOptions,
  JsonSchemaOptions,
  ProtobufOptions,
  SchemaSerdeOptions,
} from './serializers/schema-options.ts'
export { avro, jsonSchema, protobuf } from './serializers/schema-serdes.ts'
export { json, type StandardSchema } from './serializers/standard-schema.ts'
export { waitForSerde } from './serializers/wait-for-serde.ts'
export { missingPartition, type PartitionMetadata, type TopicMetadata } from './topic-metadata.ts'
