/**
 * Connections, metadata, calls and streams to a Stratalog cluster: the foundation of the producer, the consumer and the
 * tools.
 */
export { isStratalogError, StratalogError } from '@stratalog/proto'
export { abortError, delay, onAbort, throwIfAborted, withAbort } from './abort.ts'
export { type BrokerAddress, DEFAULT_PORT, formatAddress, parseAddress, parseAddresses } from './address.ts'
export { AdminClient } from './admin-client.ts'
export { durabilityName } from './admin-messages.ts'
export type {
  BrokerConfigChange,
  BrokerConfigEntry,
  BrokerDescription,
  CallOptions,
  ClusterDescription,
  ConfigEntry,
  ConfigValues,
  DecommissionOptions,
  DrainOptions,
  Durability,
  FeatureLevelChange,
  LeaderDescription,
  NewTopic,
  OffsetAnswer,
  OffsetPosition,
  OffsetQuery,
  PartitionCounts,
  PartitionDescription,
  PartitionMove,
  PartitionPlacement,
  PartitionProblem,
  PartitionSelection,
  PartitionSplit,
  PlainAck,
  PlainProduce,
  PlainRecord,
  QuorumDescription,
  RecordDeletion,
  RecordDeletionResult,
  ReplicaDescription,
  SplitAnswer,
  SplitQuery,
  TopicConfigChange,
  UpgradeOptions,
} from './admin-types.ts'
export { type BackoffOptions, backoffDelayMs, leaderBackoffDelayMs, RETRY_BACKOFF } from './backoff.ts'
export {
  BalanceAdmin,
  type BalanceDescription,
  type BalanceOptions,
  type BalancePlan,
  type BalanceState,
  type BalanceStep,
  type BrokerBalance,
} from './balance-admin.ts'
export type { BrokerHost, HostsDescription } from './broker-host.ts'
export { BrokerStream, type StreamHandlers, WRITE_BUFFER_BYTES_MAX, type WriteListeners } from './broker-stream.ts'
export { Client, createClient } from './client.ts'
export { type CloseOptions, ClosingTime, checkCloseTimeout, closeTimeoutOf } from './closing-time.ts'
export type { ClusterProblem, ProblemPlace } from './cluster-problem.ts'
export type { Purpose } from './connection.ts'
export type { DataConnection } from './data-connection.ts'
export { afterReading, startDeadline } from './deadline.ts'
export { accessFromEnvironment, type ClusterAccess } from './environment.ts'
export { freeFrame } from './frame-memory.ts'
export { type CommitCallOptions, GroupCaller, type GroupCallOptions } from './group-call.ts'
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
export { isTraced } from './is-traced.ts'
export type { CallChannel, LocalTransport } from './local-transport.ts'
export { type Logger, type LogMethod, SILENT_LOGGER } from './logger.ts'
export type { Credentials, CredentialsProvider, PasswordLogin, TokenLogin } from './login.ts'
export { type LeaderNews, type LeaderUpdate, MetadataCache } from './metadata-cache.ts'
export { type ClientWarning, type Notice, type NoticeCode, Notices, warnThrough } from './notices.ts'
export { checkedChoice, checkedInteger, checkedIntegers, invalidOption, type NumberRange } from './option-check.ts'
export { type ClientOptions, checkClientOptions, type ResolvedClientOptions } from './options.ts'
export { DOUBT_SILENCE_MS } from './role-call.ts'
export type { ClientCallOptions } from './rpc-caller.ts'
export { SecurityAdmin } from './security-admin.ts'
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
} from './security-types.ts'
export {
  BYTES_SERDE,
  type Bytes,
  type Deserialize,
  jsonSerde,
  type Serde,
  type Serialize,
  STRING_SERDE,
} from './serde.ts'
export { isUsualTimestamp, unitHint, unitWarning } from './timestamp-unit.ts'
export type { Pem, TlsOptions } from './tls.ts'
export { missingPartition, type PartitionMetadata, type TopicMetadata } from './topic-metadata.ts'
export type { TransactionAdmin, TransactionDescription, TransactionList } from './transaction-admin.ts'
