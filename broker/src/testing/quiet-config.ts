/** A partition configuration for tests, in which segments are never rolled or deleted automatically. */
import type { PartitionConfig } from '../config/partition-config.ts'

export function quietConfig(config: Partial<PartitionConfig> = {}): PartitionConfig {
  return {
    retentionMs: -1,
    retentionBytes: -1,
    segmentBytesMax: 1 << 30,
    segmentMaxAgeMs: 1e12,
    indexIntervalBytes: 4096,
    maxMessageBytes: 1 << 20,
    timestampType: 'CreateTime',
    timestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
    timestampAfterMaxMs: Number.MAX_SAFE_INTEGER,
    compressionType: 'producer',
    gzipLevel: -1,
    zstdLevel: 3,
    maxDecompressedBytes: 2_147_483_639,
    flushPolicy: 'fsync',
    inSyncReplicasMin: 1,
    cleanupPolicy: 'delete',
    minCompactionLagMs: 0,
    maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
    deleteRetentionMs: 24 * 3600 * 1000,
    minCleanableDirtyRatio: 0.5,
    recordCountMax: -1,
    unfinishedJobs: 'expire',
    remoteStorage: 'false',
    remoteCopyDisabled: 'false',
    remoteDeleteOnDisable: 'false',
    localRetentionMs: -2,
    localRetentionBytes: -2,
    remoteUploadIntervalMs: 900_000,
    valueValidation: 'off',
    keyValidation: 'off',
    keyIndex: 'false',
    ...config,
  }
}
