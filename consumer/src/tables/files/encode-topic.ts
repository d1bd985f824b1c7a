/** Writes ranges of a topic as data files in parallel, and evolves the columns until they hold what they can. */

import { invariant, mapConcurrently } from '@stratalog/proto'
import type { ReplaySplit } from '../../replay/manifest.ts'
import { evolveColumns } from '../columns/evolve-columns.ts'
import {
  isSameColumns,
  lacksFieldColumns,
  schemaIdsOf,
  type TableColumns,
  withUnknownKeyIds,
} from '../columns/table-columns.ts'
import { partitionFieldsOf } from '../partitions/partition-fields.ts'
import type { EncodedFiles, EncodeRequest, EncodeResult } from './encode-splits.ts'

export interface EncodeTopicRequest extends Omit<EncodeRequest, 'splits'> {
  /** Each task is a list of splits, whose rows share files. */
  readonly tasks: readonly (readonly ReplaySplit[])[]
  /** The most tasks that run concurrently. */
  readonly parallelism: number
}

export interface EncodedTopic extends EncodedFiles {
  /** Some files may have an earlier form of these columns, from which Iceberg's rules of evolution lead to them. */
  readonly columns: TableColumns
  readonly changes: NonNullable<EncodedFiles['changes']>
}

/**
 * Files that are not in the result may remain in the store.
 * @param encode runs one task, usually in a worker thread.
 */
export async function encodeTopic(
  { tasks, parallelism, ...request }: EncodeTopicRequest,
  encode: (request: EncodeRequest, taskIndex: number) => Promise<EncodeResult>,
): Promise<EncodedTopic> {
  let { columns } = request
  const finished = new Map<number, EncodedFiles>()
  for (let isFirstPass = true; finished.size < tasks.length; isFirstPass = false) {
    const remaining = [...tasks.keys()].filter((index) => !finished.has(index))
    // Without field columns, each task would only find that it needs some.
    const indexes = isFirstPass && lacksFieldColumns(columns) ? remaining.slice(0, 1) : remaining
    const used = columns
    const run = (index: number): Promise<EncodeResult> =>
      encode({ ...request, columns: used, splits: tasks[index]! }, index)
    const results = await mapConcurrently(indexes, parallelism, run)
    let isBreaking = false
    for (const [position, result] of results.entries()) {
      if ('files' in result) {
        finished.set(indexes[position]!, result)
        continue
      }
      // Without a known schema, a task cannot see the versions between its own schemas and another task's.
      if (schemaIdsOf(used).length === 0 && schemaIdsOf(columns).length > 0) continue
      const evolution = evolveColumns(columns, request.committedId, result.observation)
      columns = evolution.columns
      isBreaking ||= evolution.isBreaking
    }
    const isStuck = results.some((result) => 'observation' in result) && isSameColumns(columns, used)
    invariant(!isStuck, 'an observation that ends a task must change the columns')
    if (isBreaking || partitionFieldsOf(columns).length !== partitionFieldsOf(used).length) finished.clear()
  }
  const all = [...finished].sort(([a], [b]) => a - b).map(([, result]) => result)
  return {
    columns: withUnknownKeyIds(
      columns,
      all.flatMap(({ unknownKeyIds }) => unknownKeyIds ?? []),
    ),
    files: all.flatMap(({ files }) => files),
    rejectedCount: all.reduce((sum, { rejectedCount }) => sum + rejectedCount, 0),
    misfitCount: all.reduce((sum, { misfitCount }) => sum + misfitCount, 0),
    deleted: all.flatMap(({ deleted }) => deleted),
    compacted: all.flatMap(({ compacted }) => compacted),
    changes: all.flatMap(({ changes }) => changes ?? []),
    trails: all.flatMap(({ trails }) => trails),
  }
}
