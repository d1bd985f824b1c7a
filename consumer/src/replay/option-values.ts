/**
 * `@stratalog/consumer/option-values` (internal): the values that the options of a replay accept. The CLI loads it at
 * startup to declare its flags, so it imports nothing from the library.
 */
import { availableParallelism } from 'node:os'
import type { NumberRange } from '@stratalog/client'

export const PARALLELISM: NumberRange = { default: Math.min(availableParallelism(), 8), min: 1, max: 64 }
export const SPLITS = { min: 1, max: 1_000_000 } as const
export const PARTITION = { min: 0, max: 0x7fff_ffff } as const

export const FILE_FORMATS = ['ndjson', 'csv', 'parquet', 'arrow', 'feather'] as const
export const FILE_COMPRESSIONS = ['none', 'gzip', 'zstd', 'snappy'] as const
export const COLUMNS_MODES = ['raw', 'text', 'json'] as const
