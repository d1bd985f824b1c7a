/** `@stratalog/consumer`: reading a Stratalog log. */
export {
  type AvroOptions,
  avro,
  type ClientOptions,
  createClient,
  type Deserialize as Deserializer,
  isStratalogError,
  type JsonSchemaOptions,
  json,
  jsonSchema,
  jsonSerde as jsonDeserializer,
  type ProtobufOptions,
  protobuf,
  STRING_SERDE as stringDeserializer,
  type StandardSchema,
  StratalogError,
  tuneHeapForPayloads,
} from '@stratalog/client'
export type { TopicPartition } from '@stratalog/proto'
export { DEAD_LETTER_HEADERS } from '@stratalog/proto'
export type { RecordHeader } from '@stratalog/proto/records'
export type { AssignedPartition } from './base-subscription.ts'
export type { StatefulSubscribeOptions } from './consumer.ts'
export { type AssignCallOptions, type Consumer, createConsumer } from './consumer.ts'
export type { ConsumerBatch } from './consumer-batch.ts'
export type { ConsumerRecord } from './consumer-record.ts'
export type { Committable } from './group/group-commits.ts'
export type { GroupSubscription } from './group/group-subscription.ts'
export type {
  DeadLetterSend,
  ErrorDecision,
  ErrorPolicy,
  FinalPolicy,
  RetryPolicy,
} from './group/run/error-policy.ts'
export type { ProcessTrace } from './group/run/process-tracing.ts'
export type {
  AbortOutcome,
  HandlerContext,
  RecordHandler,
  RecordTransaction,
  RunOptions,
  TransactionalContext,
  TransactionalHandler,
  TransactionalRunOptions,
  TransactionSource,
} from './group/run/run-options.ts'
export type {
  ClosedWindow,
  RunSourceOptions,
  StateContext,
  StatefulRunOptions,
  StateOptions,
  UntypedState,
  WindowOptions,
} from './group/state/state-options.ts'
export type { State } from './group/state/state-store.ts'
export type { GroupStart, PositionControl, SubscribeOptions } from './group/subscribe-options.ts'
export type { JobError } from './handler-error.ts'
export type { Isolation } from './isolation.ts'
export type { BatchIterator, BatchTrace, PartitionStream, RecordIterator } from './iterators.ts'
export type { ConsumerOptions, DeserializationPolicy, OutOfRangePolicy } from './options.ts'
export type {
  AssignOptions,
  EndPosition,
  Instant,
  OffsetsByPartition,
  PartitionAssignment,
  PauseSelection,
  Position,
  StartPosition,
} from './positions.ts'
export type { IterationOptions } from './pull-iterator.ts'
export type { Binding, QueueControls, RateLimit } from './queue/control-options.ts'
export type { DeadLetter, DeadLetterQueue, RedriveOptions } from './queue/dead-letter-queue.ts'
export { Job, type RetryOptions } from './queue/job.ts'
export type { JobInfo, JobState, PeekedJob, ScheduledJob } from './queue/job-info.ts'
export type { JobTrace } from './queue/job-tracing.ts'
export { listQueues, type QueueGroupSummary, type QueueSummary } from './queue/list-queues.ts'
export type { QueueCallOptions } from './queue/option-checks.ts'
export type { JobBackoff, Priority, PutIfAbsentOptions, PutOptions } from './queue/put-options.ts'
export { createQueue, Queue } from './queue/queue.ts'
export type { ListJobsOptions, QueueStats } from './queue/queue-backlog.ts'
export type { KeyLimits, QueueOptions, TakeOptions } from './queue/queue-options.ts'
export type { RequestOptions } from './queue/request.ts'
export type { FailureDecision, TransactionalWorkOptions, WorkOptions } from './queue/work-options.ts'
export { type BucketSourceOptions, bucketSource } from './replay/bucket/bucket-source.ts'
export { type ClusterSourceOptions, clusterSource } from './replay/cluster/cluster-source.ts'
export type { TableField, TableType } from './replay/columnar/table-type.ts'
export { type DirectorySourceOptions, directorySource } from './replay/directory/directory-source.ts'
export { readCheckpoint } from './replay/engine/journal.ts'
export { type PlanAppendOptions, planAppend } from './replay/engine/plan-append.ts'
export type { ReplayProgress } from './replay/engine/progress.ts'
export {
  type Comparison,
  type HeaderCondition,
  parseWhere,
  type RecordFilter,
  type WhereCondition,
} from './replay/engine/record-filter.ts'
export { replay } from './replay/engine/replay.ts'
export type { ReplayOptions } from './replay/engine/replay-options.ts'
export type { SplitHandler } from './replay/engine/split-output.ts'
export type { SplitModule } from './replay/engine/split-worker.ts'
export type {
  ExportPartition,
  ExportTotals,
  FileSummary,
  PartitionSummary,
  ReplaySummary,
} from './replay/engine/summary.ts'
export type { SplitCounts } from './replay/engine/thread-messages.ts'
export type { GapCause, ReplayGap } from './replay/gap.ts'
export {
  REPLAY_MANIFEST_FORMAT,
  REPLAY_MANIFEST_VERSION,
  type ReplayArchive,
  type ReplayEpoch,
  type ReplayHost,
  type ReplayManifest,
  type ReplayPartition,
  type ReplaySplit,
  type ReplayTopic,
  splitId,
} from './replay/manifest.ts'
export { compareManifests, type ManifestDifference } from './replay/manifest-compare.ts'
export { parseManifest } from './replay/manifest-json.ts'
export { openReplaySource } from './replay/open-source.ts'
export { planReplay } from './replay/plan.ts'
export type { PlanReplayOptions, ReplayBound } from './replay/plan-options.ts'
export type { ReadSplitOptions, ReadStats, ReplayFilter } from './replay/read-options.ts'
export { readSplit, type SplitReader } from './replay/read-split.ts'
export type { ReplayBatch } from './replay/replay-batch.ts'
export type { SourceSchemas } from './replay/schemas/source-schemas.ts'
export {
  type Column,
  type ColumnsMode,
  type ColumnType,
  type OutputSchema,
  parseFields,
} from './replay/sinks/columns.ts'
export type { FileCompression, FileForm, FileFormat } from './replay/sinks/file-format.ts'
export type { FormOptions } from './replay/sinks/form-options.ts'
export type { TimePrecision } from './replay/sinks/instant.ts'
export type { Misfit, MisfitReason } from './replay/sinks/misfits.ts'
export type {
  FileSink,
  ModuleSink,
  RecordSink,
  RecordSinkContext,
  ReplaySink,
  TextSink,
} from './replay/sinks/sink.ts'
export type { WrittenFile } from './replay/sinks/split-file.ts'
export { type CopiedRecord, type CopyProducer, type TopicCopyOptions, topicCopy } from './replay/sinks/topic-copy.ts'
export type {
  PartitionOffsetRange,
  ReplaySource,
  ReplaySourceSpec,
  SourceBounds,
  SourceCallOptions,
  SourceChunk,
  SourceRange,
  SourceReadOptions,
  SourceTopic,
  SplitPoint,
} from './replay/source.ts'
export type { Subscription } from './subscription.ts'
export type {
  CommitFailedEvent,
  ConnectedEvent,
  DisconnectedEvent,
  GroupSubscriptionEvents,
  HandlerStalledEvent,
  LostEvent,
  PoisonedEvent,
  ResetEvent,
  StalledEvent,
  SubscriptionEvents,
  TombstonesRemovedEvent,
} from './subscription-events.ts'
export type { CatalogOptions } from './tables/catalog/catalog-options.ts'
export { runTableWriter } from './tables/writer/run-writer.ts'
export type { TableCommitEvent, TableEvent } from './tables/writer/table-events.ts'
export type { TableWriterOptions } from './tables/writer/writer-options.ts'
export { type KeyChange, type KeyWatch, watch } from './watch/key-watch.ts'
export type { WatchOptions } from './watch/watch-options.ts'
