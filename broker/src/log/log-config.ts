/** Settings of a partition's log, with defaults and limits. */
import { isCompacted, type PartitionConfig } from '../config/partition-config.ts'

/** The settings that a topic can change. */
type TopicSetting =
  'segmentBytesMax' | 'segmentMaxAgeMs' | 'indexIntervalBytes' | 'retentionMs' | 'retentionBytes' | 'flushPolicy'

/** All settings may change while the log is open. */
export interface LogConfig extends Pick<PartitionConfig, TopicSetting> {
  readonly isCompacted: boolean
  /** Size limit of a write group (batches written and synced together), unless one batch is larger. Default 4 MiB. */
  readonly writeGroupBytesMax: number
  /** Write groups up to this size are written on the main thread. Default 128 KiB, or about 40 us at 3.5 GB/s. */
  readonly inlineWriteBytesMax: number
  /** Log bytes between two checkpoints, which bounds what recovery reads after a crash. Default 64 MiB. */
  readonly checkpointIntervalBytes: number
  /**
   * Closing the log skips the checkpoint if at most this many bytes were written since the last one. Default 1 MiB,
   * which recovery verifies in a millisecond or two, whereas the syncs of a checkpoint take several times as long.
   */
  readonly closeWithoutCheckpointBytes: number
  /** With `flush.policy=replicated`, the longest delay between a write and its sync. Default 100 ms. */
  readonly backgroundSyncDelayMs: number
  /** Retry interval on a full disk. Default 1 s. */
  readonly diskFullRetryMs: number
}

const MEBIBYTE = 1024 * 1024
const DAY_MS = 24 * 3600 * 1000

export const DEFAULT_LOG_CONFIG: LogConfig = {
  segmentBytesMax: 1024 * MEBIBYTE,
  segmentMaxAgeMs: 7 * DAY_MS,
  indexIntervalBytes: 4096,
  retentionMs: 7 * DAY_MS,
  retentionBytes: -1,
  flushPolicy: 'fsync',
  isCompacted: false,
  writeGroupBytesMax: 4 * MEBIBYTE,
  inlineWriteBytesMax: 128 * 1024,
  checkpointIntervalBytes: 64 * MEBIBYTE,
  closeWithoutCheckpointBytes: MEBIBYTE,
  backgroundSyncDelayMs: 100,
  diskFullRetryMs: 1000,
}

/** The topic's settings, and defaults for the others. */
export function logConfigOf(config: PartitionConfig): LogConfig {
  return LOG_CONFIGS.getOrInsertComputed(config, newLogConfig)
}

/** A cache that lets the partitions of a topic share one LogConfig, as they share one PartitionConfig. */
const LOG_CONFIGS = new WeakMap<PartitionConfig, LogConfig>()

function newLogConfig(config: PartitionConfig): LogConfig {
  const { segmentBytesMax, segmentMaxAgeMs, indexIntervalBytes, flushPolicy } = config
  const hasRetention = config.cleanupPolicy !== 'compact'
  return {
    ...DEFAULT_LOG_CONFIG,
    segmentBytesMax,
    segmentMaxAgeMs,
    indexIntervalBytes,
    retentionMs: hasRetention ? config.retentionMs : -1,
    retentionBytes: hasRetention ? config.retentionBytes : -1,
    flushPolicy,
    isCompacted: isCompacted(config),
  }
}
