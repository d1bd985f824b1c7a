/** The options and statistics of `readSplit`, which reads one split (an offset range of a partition) of a replay. */
import { checkedChoice, checkedInteger, type NumberRange } from '@stratalog/client'
import type { OptionNames } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { ReplayGap } from './gap.ts'

const MIB = 1024 * 1024
export const PREFETCH_BYTES: NumberRange = { default: 4 * MIB, min: 64 * 1024, max: 256 * MIB }
export const RETRY_TIMEOUT_MS: NumberRange = { default: 120_000, min: 0, max: 3_600_000 }

/** The options that `replay` passes to each `readSplit`. Plain data, because they are sent to worker threads. */
export interface ReadPolicy {
  /** Skips corrupt batches and reports each as a gap. By default they fail with CORRUPT_MESSAGE. */
  readonly skipCorrupt?: boolean | undefined
  /**
   * The action when part of the range was deleted: `fail` (the default) throws OFFSET_OUT_OF_RANGE, `skip` reports a
   * gap and reads the rest.
   */
  readonly onDeleted?: 'fail' | 'skip' | undefined
  /** Bytes that each reader fetches ahead; 64 KiB..256 MiB, default 4 MiB. It reads at least one batch of any size. */
  readonly prefetchBytes?: number | undefined
}

export type ResolvedReadPolicy = { readonly [Name in keyof ReadPolicy]-?: Exclude<ReadPolicy[Name], undefined> }

export const READ_POLICY_NAMES: OptionNames<ReadPolicy> = { skipCorrupt: true, onDeleted: true, prefetchBytes: true }

/** Errors: INVALID_CONFIG. */
export function resolveReadPolicy({ skipCorrupt, onDeleted, prefetchBytes }: ReadPolicy): ResolvedReadPolicy {
  return {
    skipCorrupt: skipCorrupt === true,
    onDeleted: checkedChoice('onDeleted', onDeleted, ['fail', 'skip'] as const, 'fail'),
    prefetchBytes: checkedInteger('prefetchBytes', prefetchBytes, PREFETCH_BYTES),
  }
}

export interface ReadSplitOptions extends ReadPolicy {
  readonly signal?: AbortSignal | undefined
  /** Begin here instead of at the split's start, for example where an earlier reader stopped. */
  readonly fromOffset?: number | undefined
  /**
   * Selects records; the rest are skipped and counted as filtered. Batches that lie outside the filter's time range are
   * not decompressed.
   */
  readonly filter?: ReplayFilter | undefined
  /** Called for every gap (a range of offsets without records), in order. */
  readonly onGap?: ((gap: ReplayGap) => void) | undefined
}

/** Selects records that meet all conditions. */
export interface ReplayFilter {
  /** Records of this timestamp or later, ms since 1970. */
  readonly fromTimestampMs?: number | undefined
  /** Records before this timestamp. */
  readonly toTimestampMs?: number | undefined
  /** Called for the records that meet the other conditions, in order. */
  readonly where?: ((record: LogRecord) => boolean) | undefined
}

export const READ_SPLIT_OPTIONS: OptionNames<ReadSplitOptions> = {
  signal: true,
  fromOffset: true,
  filter: true,
  onGap: true,
  ...READ_POLICY_NAMES,
}

export const REPLAY_FILTER_NAMES: OptionNames<ReplayFilter> = {
  fromTimestampMs: true,
  toTimestampMs: true,
  where: true,
}

export interface ReadStats {
  /** Records delivered to the reader. They are counted once their whole batch has been read. */
  readonly recordCount: number
  /** Records that the filter excluded. */
  readonly filteredCount: number
  /** Batches read, including empty ones. */
  readonly batchCount: number
  /** Bytes of the batches as stored. */
  readonly bytes: number
  /** The total number of offsets in gaps. */
  readonly missingCount: number
  /** The next offset to be read. */
  readonly position: number
}
