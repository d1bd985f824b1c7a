/**
 * Serves this broker's metrics. Values are collected on request; between requests only a few counters are maintained.
 *
 * Requests within one second share the same values, so that additional scrapers add no cost.
 */

import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { MetadataFreshness } from '../../cluster/metadata-freshness.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { PartitionContext } from '../../partition/partition-types.ts'
import type { ReplicaRegistry } from '../../replicas/replica-registry.ts'
import type { AuthenticationFailures } from '../../runtime/authentication-failures.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { CallMeters } from '../../runtime/call-meter.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { FetchMemory } from '../../runtime/fetch-memory.ts'
import type { AccessControl } from '../../security/access-control.ts'
import type { SessionFetcher } from '../fetch-sessions/session-fetcher.ts'
import type { GroupApi } from '../groups/group-api.ts'
import type { ProduceApi } from '../produce/produce-api.ts'
import type { QueueBacklogs } from '../queues/queue-backlogs.ts'
import type { RequestContext } from '../request-context.ts'
import type { LazySchemaServices } from '../schemas/lazy-schema-services.ts'
import type { Quotas } from '../security/quotas.ts'
import type { TableServices } from '../tables/table-services.ts'
import { brokerReadings } from './broker-readings.ts'
import type { CertificateExpiry } from './certificate-readings.ts'
import {
  authenticationReadings,
  type ConnectionStatistics,
  callReadings,
  connectionReadings,
} from './client-readings.ts'
import { clusterReadings } from './cluster-readings.ts'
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
