/** The rules that a topic's settings impose on produced batches. */

import { type CompressionName, DECOMPRESSED_BYTES_MAX } from '@stratalog/proto/records'
import { isCompacted, type PartitionConfig } from '../config/partition-config.ts'
import type { Clock } from '../runtime/clock.ts'
import type { PartitionContext } from './partition-types.ts'
import type { ProduceOptions } from './produce-outcome.ts'
import type { BatchKeys } from './proposed-keys.ts'
import { type SchemaRule, schemaRuleOf } from './schema-rule.ts'

/** The codec of stored batches. */
export interface CompressionRule {
  readonly codec: CompressionName
  /** Undefined selects the codec's default. */
  readonly level: number | undefined
  /** Whether a batch that cannot be recompressed is stored as it is, instead of being rejected. */
  readonly isOptional: boolean
}

/** The rules for the batches of one topic. Limits are inclusive, and infinite if the topic has none. */
export interface BatchRules {
  readonly maxBatchBytes: number
  /** Whether every record must have a key, as in compacted topics. */
  readonly needsKeys: boolean
  /** For one batch of a topic with a key index: receives its keys, and checks their partition. */
  readonly keys?: BatchKeys
  /** How far a record's timestamp may lie before the broker's time. */
  readonly timestampBeforeMaxMs: number
  /** How far a record's timestamp may lie after the broker's time. */
  readonly timestampAfterMaxMs: number
  /** Maximum decompressed size of all records together. */
  readonly decompressedBytesMax: number
  /** Maximum decompressed size of each record in a compressed batch. */
  readonly decompressedRecordBytesMax: number
  /** Null if batches keep the producer's codec. */
  readonly compression: CompressionRule | null
  /** Null unless the topic validates schemas. */
  readonly schemas: SchemaRule | null
  readonly clock: Pick<Clock, 'nowMs'>
}

const NO_LIMIT = Number.POSITIVE_INFINITY

export function batchRulesOf(
  config: PartitionConfig,
  clock: BatchRules['clock'],
  {
    validateSchemas,
    decompressedBytesMax = NO_LIMIT,
  }: Pick<PartitionContext, 'validateSchemas' | 'decompressedBytesMax'>,
): BatchRules {
  const { timestampType, maxDecompressedBytes } = config
  const timestampLimitOf = (ms: number): number =>
    timestampType === 'CreateTime' && ms < Number.MAX_SAFE_INTEGER ? ms : NO_LIMIT
  return {
    maxBatchBytes: config.maxMessageBytes,
    needsKeys: isCompacted(config),
    timestampBeforeMaxMs: timestampLimitOf(config.timestampBeforeMaxMs),
    timestampAfterMaxMs: timestampLimitOf(config.timestampAfterMaxMs),
    decompressedBytesMax: Math.min(decompressedBytesMax, DECOMPRESSED_BYTES_MAX),
    decompressedRecordBytesMax: maxDecompressedBytes < DECOMPRESSED_BYTES_MAX ? maxDecompressedBytes : NO_LIMIT,
    compression: compressionOf(config),
    schemas: schemaRuleOf(config, validateSchemas),
    clock,
  }
}

/**
 * Returns the rules for one batch. The rules are relaxed for records that the broker itself writes. Those records were
 * already accepted, and no client could correct and resend them.
 */
export function rulesForOrigin(rules: BatchRules, { origin = 'client', extraBytes = 0 }: ProduceOptions): BatchRules {
  if (origin === 'client') return rules
  const { maxBatchBytes, compression } = rules
  return {
    ...rules,
    maxBatchBytes: maxBatchBytes + extraBytes,
    timestampBeforeMaxMs: NO_LIMIT,
    timestampAfterMaxMs: NO_LIMIT,
    decompressedBytesMax: DECOMPRESSED_BYTES_MAX,
    decompressedRecordBytesMax: NO_LIMIT,
    schemas: null,
    compression: compression === null || origin === 'coordinator' ? null : { ...compression, isOptional: true },
  }
}

function compressionOf({ compressionType, gzipLevel, zstdLevel }: PartitionConfig): CompressionRule | null {
  if (compressionType === 'producer') return null
  const codec = compressionType === 'uncompressed' ? 'none' : compressionType
  const levels: Partial<Record<CompressionName, number>> = { gzip: gzipLevel, zstd: zstdLevel }
  return { codec, level: levels[codec], isOptional: false }
}
