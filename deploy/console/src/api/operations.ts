/** The console's API requests by OpenAPI operation id, with their parameter and response types. */
import type * as Api from '@stratalog/proto/http-api'

type AllOperations = Api.AccessOperations &
  Api.BalanceOperations &
  Api.BucketOperations &
  Api.ClusterOperations &
  Api.ControlsOperations &
  Api.DelayedOperations &
  Api.GroupsOperations &
  Api.JobsOperations &
  Api.KeysOperations &
  Api.QueuesOperations &
  Api.RecordsOperations &
  Api.SitesOperations &
  Api.TablesOperations &
  Api.TopicsOperations &
  Api.TransactionsOperations

export const ROUTES = {
  describeSession: 'GET /v1/session',
  logIn: 'POST /v1/session',
  logOut: 'DELETE /v1/session',
  listUsers: 'GET /v1/users',
  setPassword: 'PUT /v1/users/{user}',
  removeUser: 'DELETE /v1/users/{user}',
  listAcls: 'GET /v1/acls',
  createAcls: 'POST /v1/acls',
  deleteAcls: 'DELETE /v1/acls',
  checkAccess: 'GET /v1/access',
  listQuotas: 'GET /v1/quotas',
  changeQuotas: 'PATCH /v1/quotas',
  describeCluster: 'GET /v1/cluster',
  listChanges: 'GET /v1/cluster/changes',
  readHistory: 'GET /v1/cluster/history',
  listTrends: 'GET /v1/cluster/trends',
  describeQuorum: 'GET /v1/cluster/quorum',
  describeBalance: 'GET /v1/balance',
  startBalancing: 'POST /v1/balance/round',
  pauseBalancing: 'POST /v1/balance/pause',
  resumeBalancing: 'DELETE /v1/balance/pause',
  describeSites: 'GET /v1/sites',
  switchSite: 'POST /v1/sites/switch',
  describeBucket: 'GET /v1/bucket',
  drainBroker: 'POST /v1/brokers/{brokerId}/drain',
  undrainBroker: 'DELETE /v1/brokers/{brokerId}/drain',
  decommissionBroker: 'POST /v1/brokers/{brokerId}/decommission',
  keepBroker: 'DELETE /v1/brokers/{brokerId}/decommission',
  listGroups: 'GET /v1/groups',
  describeGroup: 'GET /v1/groups/{group}',
  deleteGroup: 'DELETE /v1/groups/{group}',
  resetOffsets: 'PATCH /v1/groups/{group}/offsets',
  listQueues: 'GET /v1/queues',
  describeQueue: 'GET /v1/queues/{queue}',
  alterQueue: 'PATCH /v1/queues/{queue}/controls',
  listJobs: 'GET /v1/queues/{queue}/entries',
  getJob: 'GET /v1/queues/{queue}/entries/{id}',
  removeJob: 'DELETE /v1/queues/{queue}/entries/{id}',
  listSchedules: 'GET /v1/queues/{queue}/schedules',
  listDelayedJobs: 'GET /v1/queues/{queue}/delayed',
  cancelJob: 'DELETE /v1/queues/{queue}/delayed/{job}',
  redriveJobs: 'POST /v1/queues/{queue}/redrive',
  listTables: 'GET /v1/tables',
  describeTable: 'GET /v1/tables/{topic}',
  listTopics: 'GET /v1/topics',
  createTopic: 'POST /v1/topics',
  describeTopic: 'GET /v1/topics/{topic}',
  deleteTopic: 'DELETE /v1/topics/{topic}',
  listDeletedTopics: 'GET /v1/deleted-topics',
  undeleteTopic: 'POST /v1/deleted-topics/{topic}/undelete',
  purgeTopic: 'DELETE /v1/deleted-topics/{topic}',
  changeReplicationFactor: 'PUT /v1/topics/{topic}/replication-factor',
  describeTopicSettings: 'GET /v1/topics/{topic}/settings',
  changeTopicSettings: 'PATCH /v1/topics/{topic}/settings',
  listTopicGroups: 'GET /v1/topics/{topic}/groups',
  listPartitions: 'GET /v1/topics/{topic}/partitions',
  addPartitions: 'POST /v1/topics/{topic}/partitions',
  describePartition: 'GET /v1/topics/{topic}/partitions/{partition}',
  transferLeadership: 'PUT /v1/topics/{topic}/partitions/{partition}/leader',
  movePartition: 'PUT /v1/topics/{topic}/partitions/{partition}/replicas',
  cancelMove: 'DELETE /v1/topics/{topic}/partitions/{partition}/move',
  deleteRecords: 'DELETE /v1/topics/{topic}/partitions/{partition}/records',
  readRecords: 'GET /v1/topics/{topic}/records',
  writeRecords: 'POST /v1/topics/{topic}/records',
  searchRecords: 'GET /v1/topics/{topic}/search',
  readActivity: 'GET /v1/topics/{topic}/activity',
  followRecords: 'GET /v1/topics/{topic}/live',
  readRecord: 'GET /v1/topics/{topic}/partitions/{partition}/records/{offset}',
  downloadValue: 'GET /v1/topics/{topic}/partitions/{partition}/records/{offset}/value',
  getKey: 'GET /v1/topics/{topic}/key',
  appendKey: 'POST /v1/topics/{topic}/key',
  readKeyHistory: 'GET /v1/topics/{topic}/key/history',
  describeKeyIndex: 'GET /v1/topics/{topic}/key-index',
  listTransactions: 'GET /v1/transactions',
  abortTransaction: 'POST /v1/transactions/{producerId}/{producerEpoch}/abort',
} as const satisfies { readonly [Id in keyof AllOperations]?: string }

export type OperationId = keyof typeof ROUTES
export type ResponseBody<Id extends OperationId> = AllOperations[Id]['answer']
export type Body<Id extends OperationId> = AllOperations[Id]['body']

type PathParameterNames<Path extends string> = Path extends `${string}{${infer Name}}${infer Rest}`
  ? Name | PathParameterNames<Rest>
  : never
type AllParameters<Id extends OperationId> = AllOperations[Id]['parameters']
/**
 * An operation's parameters. Path parameters are required. The rest are optional here, and the broker validates them.
 */
export type Parameters<Id extends OperationId> = Pick<
  AllParameters<Id>,
  PathParameterNames<(typeof ROUTES)[Id]> & keyof AllParameters<Id>
> &
  Partial<AllParameters<Id>>

export interface RequestLine {
  readonly method: string
  /** Relative to the console's root, so without a leading slash. */
  readonly path: string
}

export function requestLine<Id extends OperationId>(id: Id, parameters: Parameters<Id>): RequestLine {
  const [method, template] = ROUTES[id].split(' ') as [string, string]
  const query = new URLSearchParams()
  let path = template.slice(1)
  for (const [name, value] of Object.entries(parameters)) {
    if (value === undefined) continue
    if (path.includes(`{${name}}`)) path = path.replace(`{${name}}`, encodeURIComponent(String(value)))
    else query.set(name, String(value))
  }
  return { method, path: query.size === 0 ? path : `${path}?${query}` }
}
