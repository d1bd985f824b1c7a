/**
 * Lists the operations that need no test of what happens if a permission is revoked while they run. They are authorized
 * when they begin, and wait only for the cluster to carry them out. A change that was authorized is completed and
 * acknowledged, even if the permission is revoked.
 *
 * An operation that streams, or waits for records, jobs or other clients, does not belong here. It needs a test.
 */

function splitNames(text: string): readonly string[] {
  return text.trim().split(/\s+/)
}

export const IMMEDIATE_GRPC: readonly string[] = splitNames(`
  QueueAdmin.RedriveJobs
  Admin.CreateTopic Admin.DeleteTopic Admin.AlterTopicConfig Admin.AddPartitions Admin.DeleteRecords
  Admin.PlanRecovery Admin.RunRecovery Admin.ForkTopic Admin.CheckBucket Admin.DescribeBucket
  Backup.AttachHistory Schemas.Call Schemas.Export Schemas.Import Tables.Heartbeat Tables.List
  Admin.ListDeletedTopics Admin.UndeleteTopic Admin.PurgeTopic Admin.ChangeReplicationFactor
  Admin.DescribeTopicConfig Admin.DescribePartitions Admin.MovePartition Admin.CancelMove Admin.TransferLeader
  Admin.DrainBroker Admin.DecommissionBroker Admin.DescribeQuorum Admin.UpgradeCluster Admin.DescribeBalance
  Admin.DescribeSites Admin.SwitchSite
  Admin.ChangeBalance Admin.SetPassword Admin.RemoveUser Admin.ListUsers Admin.ExportUsers Admin.CreateAcls
  Admin.DeleteAcls Admin.ListAcls Admin.SetQuotas Admin.ListQuotas Admin.DescribeBrokerConfig
  Admin.AlterBrokerConfig Backup.ImportGroupState Backup.ImportDelayedJobs Backup.ExportSettings Fetch.ListOffsets
  Fetch.PlanSplits Groups.FindCoordinator Groups.CommitOffsets Groups.CommitGroups Groups.DeleteOffsets
  Groups.DeleteGroup Groups.ListGroups Groups.DescribeGroup Groups.ResetOffsets Metadata.DescribeCluster
  Metadata.DescribeHosts Produce.InitProducerId Produce.RestoreBatches Queues.CreateQueue Queues.SettleJobs
  Queues.CancelJob Queues.AnswerJob Queues.DescribeQueue Queues.PurgeQueue Transactions.End Transactions.List
  Transactions.Abort Transactions.Init Health.Check QueueAdmin.RemoveJob
  QueueAdmin.ListQueues QueueAdmin.AlterQueue Keys.DescribeIndex Metadata.DescribeHistory
  Produce.HoldStandbys
`)

export const IMMEDIATE_KAFKA: readonly string[] = splitNames(`
  DescribeAcls CreateAcls DeleteAcls ApiVersions DescribeConfigs AlterConfigs IncrementalAlterConfigs
  ListConfigResources ConsumerGroupHeartbeat ConsumerGroupDescribe Heartbeat LeaveGroup OffsetCommit OffsetFetch
  OffsetDelete FindCoordinator ListGroups DescribeGroups DeleteGroups Metadata DescribeCluster
  DescribeTopicPartitions ListOffsets OffsetForLeaderEpoch DeleteRecords Produce InitProducerId
  DescribeClientQuotas AlterClientQuotas ListPartitionReassignments AlterPartitionReassignments ElectLeaders
  DescribeLogDirs DescribeQuorum SaslHandshake SaslAuthenticate ShareAcknowledge ShareGroupHeartbeat
  ShareGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets CreateTopics
  DeleteTopics CreatePartitions ListTransactions DescribeTransactions DescribeProducers WriteTxnMarkers EndTxn
  AddPartitionsToTxn AddOffsetsToTxn TxnOffsetCommit DescribeUserScramCredentials AlterUserScramCredentials
  AlterReplicaLogDirs UpdateFeatures
`)

export const IMMEDIATE_HTTP: readonly string[] = splitNames(`
  redriveJobs
  describeSession logIn logOut listUsers setPassword removeUser listAcls createAcls deleteAcls checkAccess
  describeSites switchSite
  listQuotas changeQuotas describeBalance startBalancing pauseBalancing resumeBalancing isLive isReady isCaughtUp readMetrics
  describeApi describeCluster listChanges readHistory listTrends describeQuorum upgradeCluster drainBroker
  undrainBroker decommissionBroker keepBroker listGroups describeGroup deleteGroup resetOffsets deleteOffsets
  describeQueue cancelJob purgeQueue endJob retryJob failJob extendJob readActivity describeSharedSettings
  changeSharedSettings describeBrokerSettings changeBrokerSettings listTopics createTopic describeTopic deleteTopic
  describeTopicSettings changeTopicSettings listTopicGroups listPartitions addPartitions describePartition
  transferLeadership movePartition cancelMove deleteRecords removeJob
  listQueues alterQueue listTransactions abortTransaction
  listDeletedTopics undeleteTopic forkTopic purgeTopic changeReplicationFactor describeBucket checkBucket
  listTables describeTable describeKeyIndex
`)

/** Operations whose schema suggests a stream or a wait, each with the reason why it needs no test. */
export const EXEMPT: Readonly<Record<string, string>> = {
  'Health.Watch': 'needs no authentication',
  'Admin.SyncBucket': 'needs a bucket; deploy/src/test/bucket/authorization.system.test.ts tests its revocation',
  syncBucket: 'as Admin.SyncBucket',
}
