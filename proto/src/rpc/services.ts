/** The services of `stratalog.v1` and `grpc.health.v1`, as tables of methods. */
import { grpc, stratalog } from '../../generated/messages.js'
import { encodedRecordsCodec } from './encoded-records.ts'
import { defineMethod } from './method.ts'
import { gatherFetchResponse, gatherProduceRequest } from './payload-codec.ts'

const v1 = stratalog.v1
const produce = methodDefinerFor('Produce')
const fetch = methodDefinerFor('Fetch')
const metadata = methodDefinerFor('Metadata')
const admin = methodDefinerFor('Admin')
const groups = methodDefinerFor('Groups')
const queues = methodDefinerFor('Queues')
const queueAdmin = methodDefinerFor('QueueAdmin')
const transactions = methodDefinerFor('Transactions')
const backup = methodDefinerFor('Backup')
const schemas = methodDefinerFor('Schemas')
const keys = methodDefinerFor('Keys')
const tables = methodDefinerFor('Tables')

/** schema/stratalog/v1/produce.proto */
export const ProduceService = {
  produceStream: produce('ProduceStream', v1.ProduceRequest, v1.ProduceResponse, {
    requestStream: true,
    responseStream: true,
    gatherRequest: gatherProduceRequest,
  }),
  produceRecords: produce('ProduceRecords', v1.ProduceRecordsRequest, v1.ProduceRecordsResponse),
  initProducerId: produce('InitProducerId', v1.InitProducerIdRequest, v1.InitProducerIdResponse),
  restoreBatches: produce('RestoreBatches', v1.RestoreBatchesRequest, v1.RestoreBatchesResponse),
  holdStandbys: produce('HoldStandbys', v1.HoldStandbysRequest, v1.HoldStandbysResponse),
} as const

/** schema/stratalog/v1/fetch.proto */
export const FetchService = {
  fetchStream: fetch('FetchStream', v1.FetchRequest, v1.FetchResponse, {
    requestStream: true,
    responseStream: true,
    gatherResponse: gatherFetchResponse,
  }),
  fetchRecords: fetch('FetchRecords', v1.FetchRecordsRequest, encodedRecordsCodec),
  listOffsets: fetch('ListOffsets', v1.ListOffsetsRequest, v1.ListOffsetsResponse),
  planSplits: fetch('PlanSplits', v1.PlanSplitsRequest, v1.PlanSplitsResponse),
} as const

/** schema/stratalog/v1/metadata.proto */
export const MetadataService = {
  describeCluster: metadata('DescribeCluster', v1.DescribeClusterRequest, v1.DescribeClusterResponse),
  describeHosts: metadata('DescribeHosts', v1.DescribeHostsRequest, v1.DescribeHostsResponse),
  describeHistory: metadata('DescribeHistory', v1.DescribeHistoryRequest, v1.DescribeHistoryResponse),
  describeTopics: metadata('DescribeTopics', v1.DescribeTopicsRequest, v1.DescribeTopicsResponse),
  watchTopics: metadata('WatchTopics', v1.DescribeTopicsRequest, v1.DescribeTopicsResponse, {
    responseStream: true,
  }),
} as const

/** schema/stratalog/v1/admin.proto */
export const AdminService = {
  createTopic: admin('CreateTopic', v1.CreateTopicRequest, v1.CreateTopicResponse),
  deleteTopic: admin('DeleteTopic', v1.DeleteTopicRequest, v1.DeleteTopicResponse),
  listDeletedTopics: admin('ListDeletedTopics', v1.ListDeletedTopicsRequest, v1.ListDeletedTopicsResponse),
  forkTopic: admin('ForkTopic', v1.ForkTopicRequest, v1.ForkTopicResponse),
  undeleteTopic: admin('UndeleteTopic', v1.UndeleteTopicRequest, v1.UndeleteTopicResponse),
  purgeTopic: admin('PurgeTopic', v1.PurgeTopicRequest, v1.PurgeTopicResponse),
  changeReplicationFactor: admin(
    'ChangeReplicationFactor',
    v1.ChangeReplicationFactorRequest,
    v1.ChangeReplicationFactorResponse,
  ),
  alterTopicConfig: admin('AlterTopicConfig', v1.AlterTopicConfigRequest, v1.AlterTopicConfigResponse),
  addPartitions: admin('AddPartitions', v1.AddPartitionsRequest, v1.AddPartitionsResponse),
  deleteRecords: admin('DeleteRecords', v1.DeleteRecordsRequest, v1.DeleteRecordsResponse),
  describeTopicConfig: admin('DescribeTopicConfig', v1.DescribeTopicConfigRequest, v1.DescribeTopicConfigResponse),
  describePartitions: admin('DescribePartitions', v1.DescribePartitionsRequest, v1.DescribePartitionsResponse),
  movePartition: admin('MovePartition', v1.MovePartitionRequest, v1.MovePartitionResponse),
  cancelMove: admin('CancelMove', v1.CancelMoveRequest, v1.CancelMoveResponse),
  transferLeader: admin('TransferLeader', v1.TransferLeaderRequest, v1.TransferLeaderResponse),
  drainBroker: admin('DrainBroker', v1.DrainBrokerRequest, v1.DrainBrokerResponse),
  decommissionBroker: admin('DecommissionBroker', v1.DecommissionBrokerRequest, v1.DecommissionBrokerResponse),
  describeQuorum: admin('DescribeQuorum', v1.DescribeQuorumRequest, v1.DescribeQuorumResponse),
  upgradeCluster: admin('UpgradeCluster', v1.UpgradeClusterRequest, v1.UpgradeClusterResponse),
  describeBalance: admin('DescribeBalance', v1.DescribeBalanceRequest, v1.DescribeBalanceResponse),
  changeBalance: admin('ChangeBalance', v1.ChangeBalanceRequest, v1.ChangeBalanceResponse),
  describeSites: admin('DescribeSites', v1.DescribeSitesRequest, v1.DescribeSitesResponse),
  switchSite: admin('SwitchSite', v1.SwitchSiteRequest, v1.SwitchSiteResponse),
  planRecovery: admin('PlanRecovery', v1.PlanRecoveryRequest, v1.PlanRecoveryResponse),
  runRecovery: admin('RunRecovery', v1.RunRecoveryRequest, v1.RunRecoveryResponse),
  checkBucket: admin('CheckBucket', v1.CheckBucketRequest, v1.CheckBucketResponse),
  describeBucket: admin('DescribeBucket', v1.DescribeBucketRequest, v1.DescribeBucketResponse),
  syncBucket: admin('SyncBucket', v1.SyncBucketRequest, v1.SyncBucketResponse),
  setPassword: admin('SetPassword', v1.SetPasswordRequest, v1.SetPasswordResponse),
  removeUser: admin('RemoveUser', v1.RemoveUserRequest, v1.RemoveUserResponse),
  listUsers: admin('ListUsers', v1.ListUsersRequest, v1.ListUsersResponse),
  exportUsers: admin('ExportUsers', v1.ExportUsersRequest, v1.ExportUsersResponse),
  createAcls: admin('CreateAcls', v1.CreateAclsRequest, v1.CreateAclsResponse),
  deleteAcls: admin('DeleteAcls', v1.DeleteAclsRequest, v1.DeleteAclsResponse),
  listAcls: admin('ListAcls', v1.ListAclsRequest, v1.ListAclsResponse),
  setQuotas: admin('SetQuotas', v1.SetQuotasRequest, v1.SetQuotasResponse),
  listQuotas: admin('ListQuotas', v1.ListQuotasRequest, v1.ListQuotasResponse),
  describeBrokerConfig: admin('DescribeBrokerConfig', v1.DescribeBrokerConfigRequest, v1.DescribeBrokerConfigResponse),
  alterBrokerConfig: admin('AlterBrokerConfig', v1.AlterBrokerConfigRequest, v1.AlterBrokerConfigResponse),
} as const

/** schema/stratalog/v1/groups.proto */
export const GroupsService = {
  findCoordinator: groups('FindCoordinator', v1.FindCoordinatorRequest, v1.FindCoordinatorResponse),
  heartbeat: groups('Heartbeat', v1.GroupHeartbeatRequest, v1.GroupHeartbeatResponse),
  commitOffsets: groups('CommitOffsets', v1.CommitOffsetsRequest, v1.CommitOffsetsResponse),
  commitGroups: groups('CommitGroups', v1.CommitGroupsRequest, v1.CommitGroupsResponse),
  fetchOffsets: groups('FetchOffsets', v1.FetchOffsetsRequest, v1.FetchOffsetsResponse),
  deleteOffsets: groups('DeleteOffsets', v1.DeleteOffsetsRequest, v1.DeleteOffsetsResponse),
  deleteGroup: groups('DeleteGroup', v1.DeleteGroupRequest, v1.DeleteGroupResponse),
  listGroups: groups('ListGroups', v1.ListGroupsRequest, v1.ListGroupsResponse),
  describeGroup: groups('DescribeGroup', v1.DescribeGroupRequest, v1.DescribeGroupResponse),
  resetOffsets: groups('ResetOffsets', v1.ResetOffsetsRequest, v1.ResetOffsetsResponse),
} as const

/** schema/stratalog/v1/queues.proto */
export const QueuesService = {
  createQueue: queues('CreateQueue', v1.CreateQueueRequest, v1.CreateQueueResponse),
  work: queues('Work', v1.WorkRequest, v1.WorkResponse, { requestStream: true, responseStream: true }),
  takeJobs: queues('TakeJobs', v1.TakeJobsRequest, v1.TakeJobsResponse),
  settleJobs: queues('SettleJobs', v1.SettleJobsRequest, v1.SettleJobsResponse),
  delayJobs: queues('DelayJobs', v1.DelayJobsRequest, v1.DelayJobsResponse),
  requestJob: queues('RequestJob', v1.RequestJobRequest, v1.RequestJobResponse),
  answerJob: queues('AnswerJob', v1.AnswerJobRequest, v1.AnswerJobResponse),
  cancelJob: queues('CancelJob', v1.CancelJobRequest, v1.CancelJobResponse),
  describeQueue: queues('DescribeQueue', v1.DescribeQueueRequest, v1.DescribeQueueResponse),
  peekJobs: queues('PeekJobs', v1.PeekJobsRequest, v1.PeekJobsResponse),
  purgeQueue: queues('PurgeQueue', v1.PurgeQueueRequest, v1.PurgeQueueResponse),
} as const

/** schema/stratalog/v1/queue_admin.proto */
export const QueueAdminService = {
  listQueues: queueAdmin('ListQueues', v1.ListQueuesRequest, v1.ListQueuesResponse),
  alterQueue: queueAdmin('AlterQueue', v1.AlterQueueRequest, v1.AlterQueueResponse),
  listJobs: queueAdmin('ListJobs', v1.ListJobsRequest, v1.ListJobsResponse),
  getJob: queueAdmin('GetJob', v1.GetJobRequest, v1.GetJobResponse),
  removeJob: queueAdmin('RemoveJob', v1.RemoveJobRequest, v1.RemoveJobResponse),
  listDelayedJobs: queueAdmin('ListDelayedJobs', v1.ListDelayedJobsRequest, v1.ListDelayedJobsResponse),
  redriveJobs: queueAdmin('RedriveJobs', v1.RedriveJobsRequest, v1.RedriveJobsResponse),
} as const

/** schema/stratalog/v1/transactions.proto */
export const TransactionsService = {
  init: transactions('Init', v1.InitTransactionsRequest, v1.InitTransactionsResponse),
  end: transactions('End', v1.EndTransactionsRequest, v1.EndTransactionsResponse),
  list: transactions('List', v1.ListTransactionsRequest, v1.ListTransactionsResponse),
  abort: transactions('Abort', v1.AbortTransactionRequest, v1.AbortTransactionResponse),
} as const

/** schema/stratalog/v1/backup.proto */
export const BackupService = {
  exportGroups: backup('ExportGroups', v1.ExportGroupsRequest, v1.ExportGroupsResponse),
  importGroupState: backup('ImportGroupState', v1.ImportGroupStateRequest, v1.ImportGroupStateResponse),
  exportDelayedJobs: backup('ExportDelayedJobs', v1.ExportDelayedJobsRequest, v1.ExportDelayedJobsResponse),
  importDelayedJobs: backup('ImportDelayedJobs', v1.ImportDelayedJobsRequest, v1.ImportDelayedJobsResponse),
  exportSettings: backup('ExportSettings', v1.ExportSettingsRequest, v1.ExportSettingsResponse),
  attachHistory: backup('AttachHistory', v1.AttachHistoryRequest, v1.AttachHistoryResponse),
} as const

/** schema/stratalog/v1/schemas.proto */
export const SchemasService = {
  call: schemas('Call', v1.SchemaCallRequest, v1.SchemaCallResponse),
  export: schemas('Export', v1.ExportSchemasRequest, v1.ExportSchemasResponse),
  import: schemas('Import', v1.ImportSchemasRequest, v1.ImportSchemasResponse),
} as const

/** schema/stratalog/v1/tables.proto */
export const TablesService = {
  heartbeat: tables('Heartbeat', v1.TableHeartbeatRequest, v1.TableHeartbeatResponse),
  list: tables('List', v1.ListTablesRequest, v1.ListTablesResponse),
} as const

/** schema/stratalog/v1/keys.proto */
export const KeysService = {
  get: keys('Get', v1.GetKeyRequest, v1.KeyResponse),
  history: keys('History', v1.KeyHistoryRequest, v1.KeyResponse),
  append: keys('Append', v1.AppendKeyRequest, v1.KeyResponse),
  stream: keys('Stream', v1.KeyOperations, v1.KeyResults, { requestStream: true, responseStream: true }),
  describeIndex: keys('DescribeIndex', v1.DescribeKeyIndexRequest, v1.DescribeKeyIndexResponse),
} as const

const health = grpc.health.v1

/** schema/grpc/health/v1/health.proto */
export const HealthService = {
  check: defineMethod('/grpc.health.v1.Health/Check', health.HealthCheckRequest, health.HealthCheckResponse),
  watch: defineMethod('/grpc.health.v1.Health/Watch', health.HealthCheckRequest, health.HealthCheckResponse, {
    responseStream: true,
  }),
} as const

/** Returns a `defineMethod` that prefixes each method name with the service's gRPC path. */
function methodDefinerFor(service: string): typeof defineMethod {
  return (name, ...definition) => defineMethod(`/stratalog.v1.${service}/${name}`, ...definition)
}
