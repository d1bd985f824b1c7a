/** Reduces all records of a topic to the current row of each key, by the same rules as an upsert table. */
import {
  BUILT_IN_COLUMNS,
  hasKeyVersions,
  KEY_SYNTAX,
  keyTypeConflict,
  MOVED_KEYS_TEXT,
  REST_FIELD_ID,
} from '@stratalog/consumer/tables'
import { TIMESTAMP_FIELD_ID } from '@stratalog/iceberg/write'
import { pluralize } from '@stratalog/proto'
import type { Warning } from '../../diagnostics/warning.ts'
import { type Engine, queryFailed } from '../engine.ts'
import { EVERYTHING } from '../query/selection.ts'
import { mergeRanges } from './log-ranges.ts'
import { type Gap, missingKeysWarning } from './read-warnings.ts'
import type { ReadRequest, TopicData } from './topic-data.ts'
import { aliasOf, KEY_FIELD_ID, OFFSET_FIELD_ID, PARTITION_FIELD_ID } from './topic-view.ts'

const KEY = aliasOf(KEY_FIELD_ID)
const COMPACT = `
  CASE WHEN strlen(${KEY}) <= ${KEY_SYNTAX.bytesMax} AND regexp_matches(${KEY}, '${KEY_SYNTAX.loose}') AND regexp_matches(${KEY}, '${KEY_SYNTAX.json}')
  THEN regexp_replace(${KEY}, '${KEY_SYNTAX.layout}', '\\1\\2\\3', 'g') ELSE ${KEY} END`
const IS_OBJECT = `starts_with(compact_key, '{') AND strlen(${KEY}) <= ${KEY_SYNTAX.bytesMax}`
const NON_NULL = `CASE WHEN contains(compact_key, ':null') THEN regexp_replace(compact_key, '${KEY_SYNTAX.nulls}', '\\1', 'g') ELSE compact_key END`
/** The same for equal keys, like the writer's `keyIdentity`. */
const IDENTITY = `
  CASE WHEN NOT (${IS_OBJECT}) THEN compact_key
  WHEN (contains(compact_key, ',') OR contains(compact_key, '.')) AND regexp_matches(${NON_NULL}, '${KEY_SYNTAX.object}')
  THEN '{' || array_to_string(list_sort(list_transform(
    regexp_extract_all(${NON_NULL}, '${KEY_SYNTAX.member}'),
    lambda member: regexp_replace(member, '${KEY_SYNTAX.trailingZeros}', '\\1\\2\\3')
  )), ',') || '}'
  ELSE ${NON_NULL} END`
const PARTITION = aliasOf(PARTITION_FIELD_ID)
const OFFSET = aliasOf(OFFSET_FIELD_ID)
const NEWEST_FIRST = `${aliasOf(TIMESTAMP_FIELD_ID)} DESC NULLS LAST`

/** Any record may replace or delete a selected one, so all are read unless none is selected. */
export function withoutPruning(request: ReadRequest): ReadRequest {
  if (request.selection.length === 0) return request
  return { ...request, selection: EVERYTHING, rowBudget: Number.POSITIVE_INFINITY }
}

export interface RecordHistory {
  /** Those of the first part. */
  readonly gaps: readonly Gap[]
  /** The partitions whose log no longer has its first records. A table may still have them. */
  readonly cutPartitions: readonly number[]
  /** See the field of this name in `Changes`. */
  readonly keyTypes: readonly string[]
  /** Whether compaction has removed tombstones from the part of the log that was read. */
  readonly lacksTombstones: boolean
  /** Whether the topic is known to have added partitions, or several key schemas. */
  readonly hasMovedKeys: boolean
}

/** @param parts queries of the records of `data`. Within a partition, each has later records than the one before it. */
export async function latestRows(
  engine: Engine,
  data: TopicData,
  parts: readonly string[],
  { gaps, cutPartitions, keyTypes, lacksTombstones, hasMovedKeys }: RecordHistory,
): Promise<TopicData> {
  const { topic } = data.report
  const dropped = BUILT_IN_COLUMNS.fields.find(({ id }) => !data.columns.fields.some((field) => field.id === id))
  if (dropped !== undefined) {
    throw queryFailed(
      `--latest needs the built-in columns, but the table of ${topic} lacks ${dropped.name}`,
      'Query the log with --no-table.',
    )
  }
  const { keylessCount, spreadCount } = await countKeys(engine, data.query)
  const warnings = [...data.warnings]
  const doubt = (reason: string, hint = '--no-latest shows all records'): void => {
    warnings.push({ code: 'INCOMPLETE', message: `in ${topic}, ${reason}`, hint })
  }
  if (lacksTombstones && (hasMovedKeys || spreadCount > 0)) doubt(MOVED_KEYS_TEXT, 'see docs/keys.md#added-partitions')
  else if (lacksTombstones && hasKeyVersions(keyTypes))
    doubt('tombstones were removed, but not records with an earlier key schema')
  if (spreadCount > 0) warnings.push(spreadWarning(topic, spreadCount))
  if (keylessCount > 0) doubt(`current rows omit ${pluralize(keylessCount, 'record')} without a key`)
  if (await lacksFirstRecords(engine, data.query, cutPartitions)) warnings.push(missingKeysWarning(topic))
  const conflict = keyTypeConflict([], keyTypes)
  if (conflict !== null) doubt(conflict)
  return { ...data, query: latestQuery(parts, gaps), omitsRows: true, warnings }
}

/** The log's order decides within a partition, and timestamps decide between partitions. */
function latestQuery(parts: readonly string[], gaps: readonly Gap[]): string {
  const records = parts.map((query, index) => {
    return `SELECT *, ${IDENTITY} AS key_identity, ${index} AS part, ${positionOf(index === 0 ? gaps : [])} AS log_position FROM (SELECT *, ${COMPACT} AS compact_key FROM (${query}))`
  })
  const lastInPartition = `
    FROM (${records.join(' UNION ALL ')}) WHERE ${KEY} IS NOT NULL
    QUALIFY row_number() OVER (
      PARTITION BY key_identity, ${PARTITION} ORDER BY part DESC, log_position DESC, ${NEWEST_FIRST}, ${OFFSET} DESC
    ) = 1`
  return `
    FROM (${lastInPartition})
    QUALIFY row_number() OVER (PARTITION BY key_identity ORDER BY ${NEWEST_FIRST}, ${PARTITION} DESC) = 1
      AND ${aliasOf(REST_FIELD_ID)}::VARCHAR IS DISTINCT FROM 'null'`
}

/** All offsets of a reused range have the same position, so that timestamps decide among them. */
function positionOf(gaps: readonly Gap[]): string {
  const cases = mergeRanges(gaps.filter(({ cause }) => cause === 'truncated')).map(
    ({ partition, startOffset, endOffset }) =>
      `WHEN ${PARTITION} = ${partition} AND ${OFFSET} BETWEEN ${startOffset} AND ${endOffset - 1} THEN ${startOffset}`,
  )
  return cases.length === 0 ? OFFSET : `CASE ${cases.join(' ')} ELSE ${OFFSET} END`
}

/** @param records the query of all records. */
async function countKeys(engine: Engine, records: string): Promise<Record<'keylessCount' | 'spreadCount', number>> {
  const [counts] = await engine.rowsOutsideTransaction(`
    SELECT sum(record_count) FILTER (key_identity IS NULL), count(key_identity) FILTER (is_spread) FROM (
      SELECT ${IDENTITY} AS key_identity, count(*) AS record_count, min(${PARTITION}) < max(${PARTITION}) AS is_spread
      FROM (SELECT *, ${COMPACT} AS compact_key FROM (${records})) GROUP BY key_identity
    )`)
  const [keylessCount = 0, spreadCount = 0] = counts!.map(Number)
  return { keylessCount, spreadCount }
}

function spreadWarning(topic: string, keyCount: number): Warning {
  return {
    code: 'KEYS_IN_SEVERAL_PARTITIONS',
    message: `${topic} has ${pluralize(keyCount, 'key')} in more than one partition, where _timestamp decides the current row`,
    hint: "the result depends on the producers' clocks, unless the topic has message.timestamp.type=LogAppendTime",
  }
}

async function lacksFirstRecords(engine: Engine, records: string, partitions: readonly number[]): Promise<boolean> {
  if (partitions.length === 0) return false
  const [counts] = await engine.rowsOutsideTransaction(
    `SELECT count(DISTINCT ${PARTITION}) FROM (${records}) WHERE ${OFFSET} = 0 AND ${PARTITION} IN (${partitions})`,
  )
  return Number(counts![0]) < partitions.length
}
