/** Assembles the protocol-independent client services of a broker and their shared components. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { LogPositions } from '../cluster/log-positions.ts'
import { createErrorConverter } from '../runtime/client-error.ts'
import { AccessControl } from '../security/access-control.ts'
import { AuditLog } from '../security/audit-log.ts'
import { BackupApi } from './backup/backup-api.ts'
import { BucketApi } from './bucket/bucket-api.ts'
import { BalanceApi } from './cluster/balance-api.ts'
import { BrokerAddresses } from './cluster/broker-addresses.ts'
import { ClusterApi } from './cluster/cluster-api.ts'
import { ConfigApi } from './cluster/config-api.ts'
import { ReplicaApi } from './cluster/replica-api.ts'
import { FetchApi } from './fetch/fetch-api.ts'
import { SessionFetcher } from './fetch-sessions/session-fetcher.ts'
import { GroupApi } from './groups/group-api.ts'
import { HostApi } from './health/host-api.ts'
import { KeyApi } from './keys/key-api.ts'
import { LeaderErrorDelay } from './leader-error-delay.ts'
import { LeaderErrors } from './leader-errors.ts'
import { InternalTopicReads } from './offsets-topic/internal-topic-reads.ts'
import { ProduceApi } from './produce/produce-api.ts'
import { RestoreApi } from './produce/restore-api.ts'
import { CoordinatorRequests } from './queues/coordinator-requests.ts'
import { DeadLetterAccess } from './queues/dead-letter-access.ts'
import { DelayedJobApi } from './queues/delayed-job-api.ts'
import { DoneJobs } from './queues/done-jobs.ts'
import { createQueueHost } from './queues/host-services.ts'
import { JobApi } from './queues/job-api.ts'
import type { ReadRecords } from './queues/job-reader.ts'
import { JobResponses } from './queues/job-responses.ts'
import { OpenQueues } from './queues/open-queues.ts'
import { QueueAdminServices } from './queues/queue-admin-services.ts'
import { QueueApi } from './queues/queue-api.ts'
import type { QueueContext } from './queues/queue-context.ts'
import { QueueTopics } from './queues/queue-topics.ts'
import { RedriveApi } from './queues/redrive-api.ts'
import { ScheduleOwners } from './queues/schedule-owners.ts'
import { UnroutedJobs } from './queues/unrouted-jobs.ts'
import { RecoveryServices } from './recovery/recovery-services.ts'
import { LazySchemaServices } from './schemas/lazy-schema-services.ts'
import { AuthenticationApi } from './security/authentication-api.ts'
import { ConsoleSessions } from './security/console-sessions.ts'
import { Quotas } from './security/quotas.ts'
import { RevocationGuard } from './security/revocation-guard.ts'
import { SecurityApi } from './security/security-api.ts'
import type { ClientServicesOptions, ServiceContext } from './service-context.ts'
import { GroupSettings } from './share-groups/group-settings.ts'
import { ShareApi } from './share-groups/share-api.ts'
import { ShareHost } from './share-groups/share-host.ts'
import { HistoryServices } from './statistics/history-services.ts'
import { Statistics } from './statistics/statistics.ts'
import { TableServices } from './tables/table-services.ts'
import { DeletedTopicApi } from './topics/deleted-topic-api.ts'
import { ForkApi } from './topics/fork-api.ts'
import { PartitionList } from './topics/partition-list.ts'
import { TopicApi } from './topics/topic-api.ts'
import { TopicList } from './topics/topic-list.ts'
import { TopicLocator } from './topics/topic-locator.ts'
import { TopicLookup } from './topics/topic-lookup.ts'
import { TopicNames } from './topics/topic-names.ts'
import { TopicSettings } from './topics/topic-settings.ts'
import { TransactionServices } from './transactions/transaction-services.ts'

export type { ClientSettings } from './service-context.ts'

export class ClientServices {
  /** Authentication. */
  readonly login: AuthenticationApi
  readonly consoleSessions: ConsoleSessions
  /** Authorization. */
  readonly access: AccessControl
  readonly audit: AuditLog
  /** Rate limits. */
  readonly quotas: Quotas
  /** Adds the leader's id and address to errors about partitions that another broker leads. */
  readonly errors: LeaderErrors
  readonly produce: ProduceApi
  readonly restore: RestoreApi
  readonly backup: BackupApi
  readonly fetch: FetchApi
  readonly keys: KeyApi
  readonly fetchSessions: SessionFetcher
  readonly topics: TopicApi
  readonly deletedTopics: DeletedTopicApi
  readonly forks: ForkApi
  readonly cluster: ClusterApi
  readonly balance: BalanceApi
  /** Tiered storage. */
  readonly bucket: BucketApi
  /** Information about the brokers' hosts and processes. */
  readonly hosts: HostApi
  readonly locator: TopicLocator
  readonly configs: ConfigApi
  readonly replicas: ReplicaApi
  readonly groups: GroupApi
  readonly queues: QueueApi
  readonly delayedJobs: DelayedJobApi
  readonly redrives: RedriveApi
  readonly jobs: JobApi
  readonly doneJobs: DoneJobs
  readonly queueAdmin: QueueAdminServices
  readonly shares: ShareApi
  readonly transactions: TransactionServices
  /** Adjusts groups and transactions to recovered partitions. */
  readonly recovery: RecoveryServices
  readonly schemas: LazySchemaServices
  readonly tables: TableServices
  readonly security: SecurityApi
  readonly addresses: BrokerAddresses
  readonly topicNames: TopicNames
  /** This and the next two services describe topics, their settings and their partitions to operators. */
  readonly topicList: TopicList
  readonly topicSettings: TopicSettings
  readonly partitionList: PartitionList
  /** Current throughput and storage. */
  readonly statistics: Statistics
  readonly history: HistoryServices
  readonly #internalTopics: InternalTopicReads
  readonly #errorDelay: LeaderErrorDelay
  #hasStarted = false

  constructor(options: ClientServicesOptions) {
    const broker = createServiceContext(options, () => this.#assertStarted())
    const onHost = { ...broker, clock: options.hostClock }
    const { settings, requests } = options
    this.access = broker.access
    this.audit = broker.audit
    this.quotas = broker.quotas
    this.errors = broker.errors
    this.addresses = broker.addresses
    this.topicNames = broker.topicNames
    this.#errorDelay = broker.errorDelay
    this.login = new AuthenticationApi({ ...onHost, rules: settings.login, failures: settings.authenticationFailures })
    this.consoleSessions = new ConsoleSessions({ ...onHost, login: this.login })
    this.schemas = new LazySchemaServices(broker, settings.createSchemaServices)
    this.produce = new ProduceApi(broker)
    this.restore = new RestoreApi(broker)
    this.topics = new TopicApi(broker)
    const withTopics = { ...broker, topics: this.topics }
    this.deletedTopics = new DeletedTopicApi({
      ...withTopics,
      awaitDelayedJobs: (...topic) => this.delayedJobs.awaitUndeleted(...topic),
      renameOwnGroup: (...topic) => this.backup.renameOwnGroup(...topic),
    })
    this.forks = new ForkApi(withTopics)
    this.tables = new TableServices(broker)
    this.keys = new KeyApi(broker)
    this.cluster = new ClusterApi({
      ...broker,
      groups: async () => (await this.groups.allProgress()).groups,
      tableProblems: () => this.tables.problems(),
    })
    this.balance = new BalanceApi(broker)
    this.hosts = new HostApi(onHost)
    this.replicas = new ReplicaApi(broker)
    this.security = new SecurityApi(broker)
    this.locator = new TopicLocator(withTopics)
    this.bucket = new BucketApi(broker)
    this.groups = new GroupApi({ ...broker, queueGroups: () => this.queueAdmin.backlogs })
    const { locator, progress } = this.groups
    const coordinators = new CoordinatorRequests(locator, requests)
    const groupSettings = new GroupSettings({ ...broker, coordinators, locator })
    this.configs = new ConfigApi({ ...withTopics, groupSettings, revocations: new RevocationGuard(broker) })
    this.#internalTopics = new InternalTopicReads(broker)
    const reads = { ...broker, internalTopics: this.#internalTopics, schemas: this.schemas }
    this.fetch = new FetchApi({ ...reads, toClientError: readErrorConverter(options) })
    this.fetchSessions = new SessionFetcher({ ...broker, fetch: this.fetch })
    const forQueues = this.#createQueueContext(broker, coordinators)
    const host = createQueueHost(forQueues)
    this.doneJobs = forQueues.doneJobs
    this.delayedJobs = new DelayedJobApi({ ...forQueues, validateSchemas: this.schemas.validate })
    this.redrives = new RedriveApi(forQueues)
    this.queues = new QueueApi({ ...forQueues, delayedJobs: this.delayedJobs, host })
    this.jobs = new JobApi({ ...forQueues, queues: this.queues })
    this.backup = new BackupApi(forQueues)
    this.shares = new ShareApi({ ...forQueues, host: new ShareHost({ ...forQueues, queues: host }) })
    const shareMemberCount = (groupId: string): number => this.shares.memberCount(groupId)
    this.queueAdmin = new QueueAdminServices({ ...forQueues, host, shareMemberCount })
    this.transactions = new TransactionServices({ ...broker, locator, queues: host })
    this.recovery = new RecoveryServices({ ...broker, queues: host })
    this.statistics = new Statistics(broker)
    const withStatistics = { ...withTopics, statistics: this.statistics }
    this.topicList = new TopicList({ ...withStatistics, groups: this.groups })
    this.topicSettings = new TopicSettings({ ...withStatistics, bucket: this.bucket })
    this.partitionList = new PartitionList({ ...withStatistics, clusterApi: this.cluster })
    this.history = new HistoryServices({ ...broker, groups: progress, statistics: this.statistics.local })
  }

  #assertStarted(): void {
    if (!this.#hasStarted) throw new StratalogError('LEADER_NOT_AVAILABLE', 'this broker is still starting')
  }

  #createQueueContext(broker: ServiceContext, coordinators: CoordinatorRequests): QueueContext {
    const { topics, groups, produce, login } = this
    const read: ReadRecords = (request, signal) => this.fetch.fetchInternal(request, signal)
    const parts = { ...broker, topics, groups, locator: groups.locator, coordinators, read }
    const doneJobs = new DoneJobs(parts)
    return {
      ...parts,
      doneJobs,
      queueTopics: new QueueTopics(parts),
      openQueues: new OpenQueues(),
      unroutedJobs: new UnroutedJobs({ ...broker, doneJobs }),
      jobResponses: new JobResponses({ ...broker, produce }),
      scheduleOwners: new ScheduleOwners({ ...broker, login }),
      warn: (err, text) => broker.logger.warn({ err }, text),
    }
  }

  /** Starts serving requests that other brokers forward. Must be called once the partitions are open. */
  begin(): void {
    this.#hasStarted = true
    this.history.begin()
    this.tables.begin()
    this.keys.survey.start()
    this.#internalTopics.begin()
  }

  /** Stops the services' background work, and immediately sends the leader errors that were being held back. */
  close(): void {
    this.#errorDelay.close()
    this.login.close()
    this.shares.close()
    this.schemas.close()
    this.tables.close()
    this.keys.survey.close()
    this.queueAdmin.close()
    this.transactions.close()
    this.history.close()
    this.#internalTopics.close()
  }
}

function createServiceContext(options: ClientServicesOptions, assertStarted: () => void): ServiceContext {
  const { brokerId, settings, image, registry, cluster, clock, logger } = options
  const isServing = (topic: string, partition: number): boolean => {
    const found = registry.get(topic, partition)
    return !isStratalogError(found) && found.isServing
  }
  const audit = new AuditLog(clock, options.auditLogger ?? logger)
  const access = new AccessControl({ authorization: settings.authorization, image, audit })
  const errors = new LeaderErrors(options)
  return {
    ...options,
    ...settings,
    access,
    audit,
    quotas: new Quotas({ image, clock: options.hostClock }),
    errors,
    errorDelay: new LeaderErrorDelay(errors, isServing, cluster, clock),
    lookup: new TopicLookup(image, cluster),
    positions: new LogPositions(options, cluster),
    addresses: new BrokerAddresses(brokerId, settings.rack, image),
    topicNames: new TopicNames(image, access),
    deadLetterAccess: new DeadLetterAccess({ access, image, topicDefaults: settings.topicDefaults }),
    isServing,
    assertStarted,
  }
}

function readErrorConverter({ logger, onInvariantBroken }: ClientServicesOptions): (error: unknown) => StratalogError {
  const toClientError = createErrorConverter(logger, onInvariantBroken)
  return (error) => toClientError(error, 'a read')
}
