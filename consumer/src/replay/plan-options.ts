/** The options of `planReplay`. */
import type { OptionNames } from '@stratalog/proto'
import type { OffsetsByPartition } from '../positions.ts'

/** The start or end of a replay. It is resolved separately in each partition. */
export type ReplayBound =
  /** The log start. */
  | 'earliest'
  /** The end of the log now. */
  | 'latest'
  | { readonly offset: number }
  | { readonly offsets: OffsetsByPartition }
  /** The records with this timestamp (ms since 1970) or a later one; as `to`, those with an earlier one. */
  | { readonly timestamp: number | Date }
  /** Like `timestamp`, but relative to now, such as '7d', '12h', '30m', '90s' or '500ms'. */
  | { readonly ago: string }
  /**
   * A group's committed offsets. If a partition has none, `from` uses the log start, and `to` fails with
   * INVALID_REQUEST.
   */
  | { readonly group: string }

export interface PlanReplayOptions {
  /** The topics to read: at least one, without duplicates. A bucket source also accepts topic ids. */
  readonly topics: readonly string[]
  /** Only these partitions of every topic; default: all. */
  readonly partitions?: readonly number[] | undefined
  /** Default 'earliest'. */
  readonly from?: ReplayBound | undefined
  /** Exclusive; default 'latest': the end of the log as of now. */
  readonly to?: ReplayBound | undefined
  /**
   * Approximate size of a split: an offset range of one partition that is read as one unit of work. 1..2^53-1 bytes,
   * default 64 MiB. Cannot be combined with `splits`.
   */
  readonly splitBytes?: number | undefined
  /** Approximate total number of splits, 1..1,000,000. */
  readonly splits?: number | undefined
  /**
   * The action when a bound lies outside the part of the log that the source can read: `fail` (the default) throws
   * OFFSET_OUT_OF_RANGE or OFFSET_NOT_AVAILABLE, `clamp` uses the nearest offset.
   */
  readonly onOutOfRange?: 'fail' | 'clamp' | undefined
  /**
   * Allows planning when segment files are missing from a directory. By default that fails with CORRUPT_MESSAGE.
   * Reading such a plan also requires `skipCorrupt`.
   */
  readonly skipCorrupt?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

/** The valid option names. `'list'` marks an option that takes an array. */
export const PLAN_OPTIONS: OptionNames<PlanReplayOptions> = {
  topics: 'list',
  partitions: 'list',
  from: true,
  to: true,
  splitBytes: true,
  splits: true,
  onOutOfRange: true,
  skipCorrupt: true,
  signal: true,
}
