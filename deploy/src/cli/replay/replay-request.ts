/**
 * Validates the options of `stratalog replay` before it connects, and converts them to bounds, filters and a format.
 */

import {
  type Column,
  type FileFormat,
  type FormOptions,
  parseFields,
  parseWhere,
  type RecordFilter,
  type ReplayBound,
} from '@stratalog/consumer'
import { parseDuration } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import { usageError } from '../../diagnostics/command-error.ts'
import type { ClusterOptions } from '../cluster/connect.ts'
import { parseRecordPosition } from '../input/record-position.ts'
import { parseTimestamp } from '../input/timestamp.ts'
import { type DecodeFlags, resolveSchemaRegistry } from '../schema/registry-options.ts'
import { checkSourceOptions, type SourceOptions } from './replay-source.ts'

export interface ReplayCommandOptions extends ClusterOptions, DecodeFlags, SourceOptions {
  readonly from?: string
  readonly to?: string
  readonly partition?: readonly number[]
  readonly plan?: string
  readonly savePlan?: string
  readonly dryRun?: true
  readonly splitSize?: number
  readonly splits?: number
  readonly clamp?: true
  readonly parallel?: number
  readonly rateLimit?: number
  readonly skipCorrupt?: true
  readonly skipDeleted?: true
  readonly key?: readonly string[]
  readonly keyMatch?: string
  readonly header?: readonly string[]
  readonly where?: readonly string[]
  readonly after?: string
  readonly before?: string
  readonly format: FileFormat
  readonly columns: 'auto' | 'raw' | 'text' | 'json'
  readonly fields?: string
  /** False with `--no-place`, which omits the metadata columns, such as `_partition` and `_offset`. */
  readonly place: boolean
  readonly spreadsheet?: true
  readonly compress?: 'none' | 'gzip' | 'zstd' | 'snappy'
  readonly out?: string
  readonly into?: string
  readonly partitions?: number
  readonly checkpoint?: string
  readonly resume?: true
  readonly append?: true
  readonly quiet?: true
}

export type ReplayTarget =
  | { readonly kind: 'files'; readonly dir: string }
  | { readonly kind: 'stdout' }
  | {
      readonly kind: 'topic'
      readonly topic: string
      readonly partitionCount: number | null
      readonly checkpointDir: string | null
    }

export interface ReplayRequest {
  readonly topics: readonly string[]
  readonly from: ReplayBound
  readonly to: ReplayBound
  readonly target: ReplayTarget
  readonly outputFormat: FormOptions
  readonly filter: RecordFilter | undefined
  /** Undefined if the source's own schemas are used, or none. */
  readonly schemaRegistry: SchemaRegistryOptions | undefined
}

export function parseReplayRequest(topics: readonly string[], options: ReplayCommandOptions): ReplayRequest {
  const { plan, from, to, splits, splitSize, resume, append, data } = options
  rejectIf(append === true && options.out === undefined, '--append requires --out', 'add --out DIR')
  const target = targetOf(options)
  const hasSavedPlan = plan !== undefined
  rejectIf(
    topics.length === 0 && !hasSavedPlan && (resume !== true || append === true),
    'no topic given',
    'specify a topic, such as: replay orders',
  )
  rejectIf(
    hasSavedPlan && (topics.length > 0 || from !== undefined || to !== undefined),
    '--plan already defines the range',
    'omit topics, --from and --to',
  )
  rejectIf(new Set(topics).size < topics.length, 'a topic is given twice', 'list each topic once')
  rejectIf(
    splits !== undefined && splitSize !== undefined,
    '--splits and --split-size cannot be used together',
    'omit one of them',
  )
  checkSourceOptions(options)
  rejectIf(
    data !== undefined && options.bootstrap !== undefined && target.kind !== 'topic',
    '--data and --bootstrap cannot be used together',
    'omit one of them',
  )
  return {
    topics,
    from: boundOf('--from', from ?? 'earliest'),
    to: boundOf('--to', to ?? 'latest'),
    target,
    outputFormat: outputFormatOf(options),
    filter: filterOf(options),
    schemaRegistry: schemaRegistryOf(options),
  }
}

export function boundOf(option: string, text: string): ReplayBound {
  if (text.startsWith('group:') && text.length > 'group:'.length) return { group: text.slice('group:'.length) }
  if (parseDuration(text) !== null) return { ago: text }
  try {
    const position = parseRecordPosition(option, text)
    if (position.kind === 'offset') return { offset: position.offset }
    return position.kind === 'timestamp' ? { timestamp: position.timestampMs } : position.kind
  } catch {
    throw usageError(
      `${option} ${JSON.stringify(text)} is not a position`,
      'use earliest, latest, an offset such as 1500, a time such as @2026-01-31T12:00:00Z, a time ago such as 7d, or group:NAME',
    )
  }
}

function targetOf({ out, into, partitions, checkpoint, resume, format, dryRun }: ReplayCommandOptions): ReplayTarget {
  rejectIf(out !== undefined && into !== undefined, '--out and --into cannot be used together', 'omit one of them')
  if (into !== undefined) {
    rejectIf(
      resume === true && checkpoint === undefined,
      '--resume with --into needs --checkpoint',
      'add --checkpoint DIR',
    )
    return { kind: 'topic', topic: into, partitionCount: partitions ?? null, checkpointDir: checkpoint ?? null }
  }
  rejectIf(partitions !== undefined, '--partitions requires --into', 'add --into TOPIC')
  rejectIf(checkpoint !== undefined, '--checkpoint requires --into', 'with --out the checkpoint is in that directory')
  if (out !== undefined) return { kind: 'files', dir: out }
  rejectIf(resume === true, '--resume requires a directory', 'add --out DIR')
  const isText = format === 'ndjson' || format === 'csv'
  rejectIf(
    !isText && dryRun !== true,
    `${format} cannot be written to standard output`,
    'add --out DIR, or use ndjson or csv',
  )
  return { kind: 'stdout' }
}

function outputFormatOf({
  format,
  compress,
  columns,
  fields,
  place,
  spreadsheet,
  into,
}: ReplayCommandOptions): FormOptions {
  rejectIf(
    fields !== undefined && into !== undefined,
    '--into copies whole records, so --fields cannot be used',
    'omit one of them',
  )
  const parsedFields: readonly Column[] | undefined = fields === undefined ? undefined : parseFields(fields, 'auto')
  rejectIf(
    parsedFields !== undefined && columns !== 'auto' && columns !== 'json',
    `--fields requires JSON columns, not --columns ${columns}`,
    'omit one of them',
  )
  rejectIf(spreadsheet === true && format !== 'csv', `--spreadsheet is for csv, not ${format}`, 'add --format csv')
  const kind = parsedFields === undefined ? columns : 'json'
  return { format, compression: compress, columns: kind, fields: parsedFields, place, spreadsheet }
}

function schemaRegistryOf(options: ReplayCommandOptions): SchemaRegistryOptions | undefined {
  if (options.decode) return resolveSchemaRegistry(options) ?? undefined
  // The registry that the environment names is not a conflict.
  const isGiven = resolveSchemaRegistry(options, {}) !== null
  rejectIf(isGiven, '--no-decode and --schema-registry cannot be used together', 'omit one of them')
  return undefined
}

function filterOf(options: ReplayCommandOptions): RecordFilter | undefined {
  const { key, keyMatch, header, where, after, before } = options
  const filter: RecordFilter = {
    ...(key === undefined ? {} : { keys: key }),
    ...(keyMatch === undefined ? {} : { keyPattern: keyMatch }),
    ...(header === undefined ? {} : { headers: header.map(headerCondition) }),
    ...(where === undefined ? {} : { where: where.map(parseWhere) }),
    ...(after === undefined ? {} : { fromTimestampMs: timeOf('--after', after) }),
    ...(before === undefined ? {} : { toTimestampMs: timeOf('--before', before) }),
  }
  return Object.keys(filter).length === 0 ? undefined : filter
}

function headerCondition(text: string): { name: string; value?: string } {
  const at = text.indexOf('=')
  return at < 0 ? { name: text } : { name: text.slice(0, at), value: text.slice(at + 1) }
}

function timeOf(option: string, text: string): number {
  const timestampMs = parseTimestamp(text.replace(/^@/, ''))
  if (timestampMs !== null) return timestampMs
  const forms = 'use a time such as 2026-01-31T12:00:00Z, a day (local time), or ms since 1970'
  throw usageError(`${option} ${JSON.stringify(text)} is not a time`, forms)
}

function rejectIf(isWrong: boolean, message: string, hint: string): void {
  if (isWrong) throw usageError(message, hint)
}
