/**
 * Serves this broker's metrics. Values are collected on request; between requests only a few counters are maintained.
 *
 * Requests within one second share the same values, so that additional scrapers add no cost.
 */

import { BROKER_NOTICES, VERSION } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { MetadataFreshness } from '../../cluster/metadata-freshness.ts'
import { DIFFERENCE_KINDS } from '../../controller/planner/plan.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import { roleOf } from '../../metadata/sites.ts'
import type { PartitionContext } from '../../partition/partition-types.ts'
import type { ReplicaRegistry } from '../../replicas/replica-registry.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { AuthenticationFailures } from '../../runtime/authentication-failures.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { CallMeters } from '../../runtime/call-meter.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { FetchMemory } from '../../runtime/fetch-memory.ts'
import type { AccessControl } from '../../security/access-control.ts'
import { diskSpaceLimits } from '../../storage/disk-space.ts'
import type { SessionFetcher } from '../fetch-sessions/session-fetcher.ts'
import type { GroupApi } from '../groups/group-api.ts'
import type { ProduceApi } from '../produce/produce-api.ts'
import type { QueueBacklogs } from '../queues/queue-backlogs.ts'
import type { RequestContext } from '../request-context.ts'
import type { LazySchemaServices } from '../schemas/lazy-schema-services.ts'
import type { Quotas } from '../security/quotas.ts'
import type { TableServices } from '../tables/table-services.ts'
import { type CertificateExpiry, certificateReadings } from './certificate-readings.ts'
import {
  authenticationReadings,
  type ConnectionStatistics,
  callReadings,
  connectionReadings,
} from './client-readings.ts'
import { formatMetrics, type MetricsFormat, type MetricsText } from './exposition.ts'
import {
  type KeySources,
  keyReadings,
  schemaReadings,
  type TieringSources,
  type TransactionSources,
  tableReadings,
  tieringReadings,
  transactionReadings,
} from './feature-readings.ts'
import { groupReadings } from './group-readings.ts'
import type { HostProbes } from './host-probes.ts'
import type { MetricsSettings } from './metrics-settings.ts'
import { PartitionReadings } from './partition-readings.ts'
import { queueReadings } from './queue-readings.ts'
import { type Reading, reading } from './reading.ts'

export interface MetricsApiOptions extends KeySources {
  readonly brokerId: number
  readonly settings: MetricsSettings
  readonly hostProbes?: HostProbes | undefined
  readonly access: Pick<AccessControl, 'assertOnCluster'>
  readonly image: () => MetadataImage
  readonly registry: ReplicaRegistry
  readonly cluster: ClusterView
  readonly freshness: MetadataFreshness
  readonly environment: PartitionContext
  readonly quotas: Quotas
  readonly fetchSessions: SessionFetcher['counts']
  readonly groups: Pick<GroupApi, 'progress' | 'rebalanceCount'>
  readonly queues: Pick<QueueBacklogs, 'localBacklogs'>
  readonly produce: Pick<ProduceApi, 'rejectionCounts'>
  readonly budgets: { readonly produce: ByteBudget; readonly fetch: FetchMemory }
  readonly authenticationFailures: AuthenticationFailures
  readonly transactions: TransactionSources
  readonly schemas: Pick<LazySchemaServices, 'loaded' | 'sizeBytesMax'>
  readonly tables: Pick<TableServices, 'monitored'>
  readonly tiering: TieringSources['tiering']
  readonly connections: () => ConnectionStatistics
  readonly certificates: () => readonly CertificateExpiry[]
  readonly clock: Pick<Clock, 'nowMs' | 'monotonicMs'>
  readonly expiryDelayMs: () => number
}

const CACHE_TTL_MS = 1000

export class MetricsApi {
  /** Request metrics for all protocols. */
  readonly calls: CallMeters = new CallMeters()
  readonly #options: MetricsApiOptions
  readonly #partitions: PartitionReadings
  #latest: Promise<readonly Reading[]> | null = null
  #readAtMs = 0
  #isReading = false

  constructor(options: MetricsApiOptions) {
    this.#options = options
    this.#partitions = new PartitionReadings(options)
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  async read(context: RequestContext, format: MetricsFormat): Promise<MetricsText> {
    const { settings, access, hostProbes } = this.#options
    if (!settings.allowsAnonymousAccess) access.assertOnCluster(context, 'describe')
    return await (hostProbes?.readMetrics(format) ?? this.readOwn(format))
  }

  /** Returns this broker's own metrics, without authorization. */
  async readOwn(format: MetricsFormat): Promise<MetricsText> {
    const { clock } = this.#options
    const time = reading('stratalog_clock_timestamp_seconds', clock.nowMs() / 1000)
    const delay = reading('stratalog_expiry_delay_seconds', this.#options.expiryDelayMs() / 1000)
    const nowMs = clock.monotonicMs()
    if (this.#latest === null || (!this.#isReading && nowMs - this.#readAtMs >= CACHE_TTL_MS)) {
      this.#readAtMs = nowMs
      this.#isReading = true
      this.#latest = this.#readAll().finally(() => {
        this.#isReading = false
      })
    }
    return await formatMetrics([time, delay, ...(await this.#latest)], format)
  }

  async #readAll(): Promise<readonly Reading[]> {
    const options = this.#options
    const [groups, backlogs, tables] = await Promise.all([
      options.groups.progress.localProgress(),
      options.queues.localBacklogs(),
      options.tables.monitored(),
    ])
    return [
      ...brokerReadings(options),
      ...callReadings(this.calls, options.produce.rejectionCounts),
      ...connectionReadings(options.connections()),
      ...authenticationReadings(options.authenticationFailures),
      ...transactionReadings(options.transactions),
      ...(await this.#partitions.read()),
      ...clusterReadings(options),
      ...tieringReadings(options),
      ...schemaReadings(options.schemas),
      ...keyReadings(options, options.settings.topicsMax),
      ...tableReadings(tables, options.settings.topicsMax),
      reading('stratalog_group_rebalances_total', options.groups.rebalanceCount),
      ...groupReadings(groups, options.settings.groupsMax, options.clock.nowMs()),
      ...queueReadings(backlogs, options.settings.groupsMax, options.clock.nowMs()),
    ]
  }
}

/** Metrics of the broker itself: version, disk, client buffer memory and latencies. */
function* brokerReadings(sources: MetricsApiOptions): Generator<Reading> {
  const { brokerId, settings, image, cluster, environment, quotas, budgets, certificates } = sources
  const { clusterId } = image()
  const { rack } = settings
  yield reading('stratalog_broker_info', 1, {
    broker: String(brokerId),
    cluster: clusterId ?? '',
    rack,
    version: VERSION,
  })
  yield* certificateReadings(certificates())
  for (const { key, throttleCount } of quotas.all())
    yield reading('stratalog_throttled_total', throttleCount, { quota: key })
  for (const [use, budget] of Object.entries(budgets)) {
    yield reading('stratalog_client_buffer_bytes', budget.usedBytes, { use })
    yield reading('stratalog_client_buffer_limit_bytes', budget.limitBytes, { use })
  }
  yield reading('stratalog_fetch_memory_waiting_reads', budgets.fetch.waitingCount)
  yield reading('stratalog_fetch_sessions', sources.fetchSessions.sessionCount)
  yield reading('stratalog_fetch_session_partitions', sources.fetchSessions.partitionCount)
  yield reading('stratalog_fetch_session_evictions_total', sources.fetchSessions.evictionCount)
  const { disk, diskFault, ownNotices } = cluster
  if (diskFault !== null)
    yield reading('stratalog_disk_fault', 1, { directory: diskFault.directory, kind: diskFault.kind })
  for (const [kind, beginning] of Object.entries(BROKER_NOTICES))
    yield reading('stratalog_broker_notices', ownNotices.filter((text) => text.startsWith(beginning)).length, { kind })
  if (disk !== null) {
    yield reading('stratalog_disk_size_bytes', disk.totalBytes)
    yield reading('stratalog_disk_free_bytes', disk.freeBytes)
    yield reading(
      'stratalog_disk_reserve_bytes',
      diskSpaceLimits(disk.totalBytes, settings.diskReserveBytes).reserveBytes,
    )
  }
  yield* partitionActivityReadings(environment)
}

function* partitionActivityReadings(context: PartitionContext): Generator<Reading> {
  const { traffic, meters, flusher, openFiles, repairPeers, journal } = context
  yield reading('stratalog_produce_duration_seconds', traffic.produceLatency)
  yield reading('stratalog_fetch_duration_seconds', traffic.readLatency)
  yield reading('stratalog_replication_duration_seconds', meters.commitLatency)
  yield reading('stratalog_elections_total', meters.campaignCount)
  yield reading('stratalog_elections_won_total', meters.winCount)
  yield reading('stratalog_raft_messages_sent_total', meters.sentMessageCount)
  yield reading('stratalog_replica_repairs_total', repairPeers?.totals.repairCount ?? 0)
  yield reading('stratalog_replica_repair_bytes_total', repairPeers?.totals.fetchedBytes ?? 0)
  if (flusher.times !== null) yield reading('stratalog_fsync_duration_seconds', flusher.times)
  yield reading('stratalog_journal_in_use', journal?.isInUse ? 1 : 0)
  yield reading('stratalog_log_files_open', openFiles.openCount)
}

/**
 * Metrics of this broker's local view of the cluster: brokers, the controller and the metadata. Sends no peer requests.
 */
function* clusterReadings({ brokerId, image, cluster, freshness, environment }: MetricsApiOptions): Generator<Reading> {
  const { metadataOffset, featureLevel, retainedTopics, brokers, sites } = image()
  const isStandby = roleOf(image(), brokerId) === 'standby'
  for (const [id, { isUp }] of cluster.liveness()) {
    if (id === brokerId) continue
    if (roleOf(image(), id) !== 'standby') yield reading('stratalog_peer_up', Number(isUp), { peer: String(id) })
    // Standby brokers still reach each other while the link between the sites is down.
    else if (!isStandby) yield reading('stratalog_standby_peer_up', Number(isUp), { peer: String(id) })
  }
  const site = brokers.get(brokerId)?.site
  if (site !== undefined) {
    yield reading('stratalog_site_standby', Number(isStandby), { site })
    yield reading('stratalog_site_switching', Number(sites.switch !== null))
  }
  const controllerId = cluster.controllerId()
  yield reading('stratalog_has_controller', Number(controllerId !== null))
  yield reading('stratalog_is_controller', Number(controllerId === brokerId))
  yield reading('stratalog_metadata_offset', metadataOffset)
  const { ageMs, isStale } = freshness
  if (ageMs !== null) yield reading('stratalog_metadata_age_seconds', ageMs / 1000)
  yield reading('stratalog_metadata_stale', Number(isStale))
  const metadataGroup = environment.groups.get(raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION))
  if (metadataGroup !== undefined) yield reading('stratalog_metadata_leader_epoch', metadataGroup.leaderEpoch)
  yield reading('stratalog_feature_level', featureLevel)
  for (const kind of controllerId === brokerId ? DIFFERENCE_KINDS : []) {
    for (const isBlocked of [false, true]) {
      const { length } = cluster.differences.filter(
        (each) => each.kind === kind && (each.obstacle !== null) === isBlocked,
      )
      yield reading('stratalog_intent_differences', length, { kind, blocked: String(isBlocked) })
    }
  }
  yield reading('stratalog_deleted_topics', retainedTopics.size)
}
