/** Every scenario by the name that workload files use. */
import { cloudVolumeScenario } from './cloud-volume.ts'
import { compactionScenario } from './compaction.ts'
import { defaultClientsScenario } from './default-clients.ts'
import { diskFaultsScenario } from './disk-faults.ts'
import { failoverScenario } from './failover.ts'
import { featuresScenario } from './features.ts'
import { kafkaImportScenario } from './kafka-import.ts'
import { keyCallsScenario, keyNeighboursScenario, keyScaleScenario } from './keys.ts'
import { latencyScenario } from './latency.ts'
import { metadataScenario } from './metadata.ts'
import { physicalScenario } from './physical.ts'
import { processesScenario } from './processes.ts'
import { queuesScenario } from './queues.ts'
import type { Scenario } from './scenario.ts'
import { serviceMixScenario } from './service-mix.ts'
import { soakScenario } from './soak.ts'
import { streamProcessingScenario } from './stream-processing.ts'
import { tableFreshnessScenario } from './table-freshness.ts'
import { throughputScenario } from './throughput.ts'
import { tieredWritesScenario } from './tiering.ts'
import { tieringS3Scenario } from './tiering-s3.ts'
import { upsertMemoryScenario } from './upsert-memory.ts'
import { upsertReadsScenario } from './upsert-reads.ts'
import { upsertThroughputScenario } from './upsert-throughput.ts'

export const KNOWN_SCENARIOS: Readonly<Record<string, Scenario>> = {
  'cloud-volume': cloudVolumeScenario,
  compaction: compactionScenario,
  'default-clients': defaultClientsScenario,
  'disk-faults': diskFaultsScenario,
  failover: failoverScenario,
  features: featuresScenario,
  queues: queuesScenario,
  'stream-processing': streamProcessingScenario,
  'kafka-import': kafkaImportScenario,
  'key-calls': keyCallsScenario,
  'key-neighbours': keyNeighboursScenario,
  'key-scale': keyScaleScenario,
  latency: latencyScenario,
  metadata: metadataScenario,
  physical: physicalScenario,
  processes: processesScenario,
  'service-mix': serviceMixScenario,
  soak: soakScenario,
  'table-freshness': tableFreshnessScenario,
  'upsert-memory': upsertMemoryScenario,
  'upsert-reads': upsertReadsScenario,
  'upsert-throughput': upsertThroughputScenario,
  throughput: throughputScenario,
  'tiered-writes': tieredWritesScenario,
  'tiering-s3': tieringS3Scenario,
}
