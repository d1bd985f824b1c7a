/** The cases of the scenario `service-mix`. Clients keep their default settings, apart from those that a case names. */

export interface MixCase {
  /** Selects the case in `MIX_CASES`. */
  readonly id: string
  readonly name: string
  /**
   * - `stream`: writers send as fast as they can, and readers follow them.
   * - `waiting`: each writer waits for every record, without lingering.
   * - `transactions`: each writer commits `recordCount` records at a time.
   * - `catch-up`: the topic is filled with `recordCount` records, which the readers read again and again.
   */
  readonly kind: 'stream' | 'waiting' | 'transactions' | 'catch-up'
  readonly partitionCount: number
  /** The mean size of random values, or JSON of about 400 bytes. */
  readonly values: number | 'json'
  readonly hasKeys: boolean
  readonly writerCount: number
  readonly readerCount: number
  readonly compression: 'none' | 'lz4' | 'zstd'
  readonly recordCount: number
  readonly batchBytes?: number
}

const DEFAULTS = {
  kind: 'stream',
  partitionCount: 24,
  values: 1024,
  hasKeys: true,
  writerCount: 1,
  readerCount: 0,
  compression: 'none',
  recordCount: 0,
} as const

export const MIX_CASES: readonly MixCase[] = [
  { ...DEFAULTS, id: 'small', name: '128 B, no keys', partitionCount: 12, values: 128, hasKeys: false },
  { ...DEFAULTS, id: 'large', name: '1 KiB, no keys', partitionCount: 6, hasKeys: false },
  { ...DEFAULTS, id: 'keys', name: '1 KiB, keys, 96 partitions', partitionCount: 96 },
  { ...DEFAULTS, id: 'lz4', name: 'JSON with lz4', values: 'json', compression: 'lz4' },
  { ...DEFAULTS, id: 'zstd', name: 'JSON with zstd', values: 'json', compression: 'zstd' },
  { ...DEFAULTS, id: 'pipeline', name: 'written, and read by two groups', readerCount: 2 },
  {
    ...DEFAULTS,
    id: 'services',
    name: '100 producers that wait for each record',
    kind: 'waiting',
    values: 'json',
    writerCount: 100,
  },
  {
    ...DEFAULTS,
    id: 'transactions',
    name: 'transactions of 10 records',
    kind: 'transactions',
    partitionCount: 12,
    values: 'json',
    writerCount: 16,
    recordCount: 10,
  },
  { ...DEFAULTS, id: 'readers', name: 'four readers catch up', kind: 'catch-up', readerCount: 4, recordCount: 400_000 },
]

/** Small batches make many requests without filling the disk. */
export const WARM_UP_CASE: MixCase = {
  ...DEFAULTS,
  id: 'warm-up',
  name: 'warm-up',
  partitionCount: 12,
  values: 100,
  readerCount: 1,
  compression: 'lz4',
  batchBytes: 2048,
}

/** @param ids comma-separated; all cases if undefined. Throws a RangeError for an unknown id. */
export function selectCases(ids: string | undefined): readonly MixCase[] {
  return (
    ids?.split(',').map((id) => {
      const found = MIX_CASES.find((each) => each.id === id)
      if (found === undefined)
        throw new RangeError(`case ${id}: must be ${MIX_CASES.map((each) => each.id).join(', ')}`)
      return found
    }) ?? MIX_CASES
  )
}
