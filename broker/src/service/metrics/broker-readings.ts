/** Metrics of the broker itself: version, disk, client buffer memory and latencies. */
import { BROKER_NOTICES, VERSION } from '@stratalog/proto'
import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import type { PartitionContext } from '../../partition/partition-types.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { FetchMemory } from '../../runtime/fetch-memory.ts'
import { diskSpaceLimits } from '../../storage/disk-space.ts'
import type { SessionFetcher } from '../fetch-sessions/session-fetcher.ts'
import type { Quotas } from '../security/quotas.ts'
import { type CertificateExpiry, certificateReadings } from './certificate-readings.ts'
import type { MetricsSettings } from './metrics-settings.ts'
import { type Reading, reading } from './reading.ts'

export interface BrokerSources {
  readonly brokerId: number
  readonly settings: Pick<MetricsSettings, 'rack' | 'diskReserveBytes'>
  readonly image: () => MetadataImage
  readonly cluster: Pick<ClusterView, 'disk' | 'ownNotices'>
  readonly environment: PartitionContext
  readonly quotas: Pick<Quotas, 'all'>
  readonly fetchSessions: SessionFetcher['counts']
  readonly budgets: { readonly produce: ByteBudget; readonly fetch: FetchMemory }
  readonly certificates: () => readonly CertificateExpiry[]
}

export function* brokerReadings(sources: BrokerSources): Generator<Reading> {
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
  const { disk, ownNotices } = cluster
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
  yield reading('stratalog_replica_repairs_total', repairPeers?.totals.repairCount ?? 0)
  yield reading('stratalog_replica_repair_bytes_total', repairPeers?.totals.fetchedBytes ?? 0)
  if (flusher.times !== null) yield reading('stratalog_fsync_duration_seconds', flusher.times)
  yield reading('stratalog_journal_in_use', journal?.isInUse ? 1 : 0)
  yield reading('stratalog_log_files_open', openFiles.openCount)
}
