/** The options of a simulation with tiered topics. Objects, pages and delays are small, so that a run has many. */
import type { FormatLimits } from '@stratalog/bucket'
import { Random } from 'raft-ts/testing'

/** Faults of the bucket. Each lasts a few seconds, and affects one broker or all. */
export const BUCKET_FAULT_KINDS = [
  'bucket-outage',
  'bucket-errors',
  'bucket-slow',
  'bucket-late-writes',
  'bucket-corruption',
] as const

const TIERING_FAULT_KINDS: readonly TieringFaultKind[] = [
  ...BUCKET_FAULT_KINDS,
  'delete-records',
  'pause-uploads',
  'disable-tiering',
  'fork',
]

export type BucketFaultKind = (typeof BUCKET_FAULT_KINDS)[number]
export type TieringFaultKind = BucketFaultKind | 'delete-records' | 'pause-uploads' | 'disable-tiering' | 'fork'

export function isTieringFault(kind: string): kind is TieringFaultKind {
  return TIERING_FAULT_KINDS.some((each) => each === kind)
}

export interface TieringSimOptions {
  readonly limits: FormatLimits
  readonly roundIntervalMs: number
  readonly uploadIntervalMs: number
  readonly deleteDelayMs: number
  readonly memoryBytes: number
  readonly copiesOnlyTail: boolean
  /** -2 for the total retention. */
  readonly localRetentionMs: number
  readonly localRetentionBytes: number
  /** -1 for no limit. */
  readonly retentionMs: number
  readonly retentionBytes: number
  /** The longest delay of a request or response while no fault is active. */
  readonly bucketDelayMaxMs: number
}

export function drawTieringOptions(seed: number): TieringSimOptions {
  const random = new Random(seed, 140)
  const objectBytesMax = random.pick([1000, 2000, 6000])
  const [localRetentionMs, localRetentionBytes] = random.pick([
    [0, -2],
    [1000, -2],
    [4000, -2],
    [-2, 0],
    [-2, 8000],
  ] as const)
  const [retentionMs, retentionBytes] = random.pick([
    [-1, -1],
    [-1, -1],
    [-1, -1],
    [12_000, -1],
    [-1, 20_000],
  ] as const)
  return {
    limits: { objectBytesMax, blockBytesMax: 700, replaceBelowBytes: objectBytesMax / 2, pageEntryCount: 4 },
    roundIntervalMs: random.pick([0, 500, 2000]),
    uploadIntervalMs: random.pick([1000, 1000, 5000]),
    deleteDelayMs: random.pick([1000, 3000, 6000]),
    memoryBytes: random.pick([256, 32 * 1024]) * 1024,
    copiesOnlyTail: random.chance(0.8),
    localRetentionMs,
    localRetentionBytes,
    retentionMs,
    retentionBytes,
    bucketDelayMaxMs: random.pick([5, 30, 150]),
  }
}

/** Draws the faults of tiered storage. A kind that is listed several times is proportionally more likely. */
export function drawTieringFaults(seed: number): TieringFaultKind[] {
  const random = new Random(seed, 143)
  return TIERING_FAULT_KINDS.flatMap((kind) => {
    const isEnabled = random.chance(kind === 'disable-tiering' ? 0.2 : 0.5)
    return Array.from({ length: isEnabled ? random.pick([1, 2, 4]) : 0 }, () => kind)
  })
}

/** The configs of a topic that uploads its records. */
export function tieredTopicConfigs(options: TieringSimOptions, isCompacted = false): Map<string, string> {
  const uploads = new Map([
    ['remote.storage.enable', 'true'],
    ['remote.log.copy.disable', 'false'],
    ['remote.upload.interval.ms', String(options.uploadIntervalMs)],
  ])
  if (isCompacted) return uploads
  return new Map([
    ...uploads,
    ['local.retention.ms', String(options.localRetentionMs)],
    ['local.retention.bytes', String(options.localRetentionBytes)],
    ['retention.ms', String(options.retentionMs)],
    ['retention.bytes', String(options.retentionBytes)],
  ])
}

/** Disables remote storage, and deletes the history. */
export const DISABLED_CONFIGS = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
