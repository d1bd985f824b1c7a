/** A real `TableSync` that reads a model log and writes fake data files. */
import { fakeMerge, writeFakeFile } from '@stratalog/iceberg/testing'
import type { DataFile, TableContext } from '@stratalog/iceberg/write'
import type { ReplayGap } from '../../../replay/gap.ts'
import type { EncodeRequest, EncodeResult } from '../../files/encode-splits.ts'
import { TableSync, type TableSyncParts } from '../../writer/table-sync.ts'
import type { TopicLog } from '../../writer/topic-log.ts'
import type { ModelEntry, ModelLog } from './model-log.ts'

export interface ModelSyncParts extends Partial<Pick<TableSyncParts, 'limits' | 'declaredFields' | 'onEvent'>> {
  readonly table: TableContext
  /** Returns the topic's log, which is another one after the topic was re-created. The writer keeps the first id. */
  readonly log: () => ModelLog
  /** Is awaited before and after each request to the log. */
  readonly delay?: () => Promise<void>
  /** The size that a row adds to a data file. */
  readonly rowBytes?: number
}

/** The number of offsets that one request reads. */
const READ_OFFSET_COUNT = 4

export function modelSync(parts: ModelSyncParts): TableSync {
  const {
    table,
    log,
    limits = { taskCount: 2, taskBytes: 1000 },
    declaredFields = () => '',
    onEvent = () => {},
  } = parts
  return new TableSync({
    topic: { topic: 't', topicId: log().topicId },
    table,
    log: modelTopicLog(parts),
    limits,
    declaredFields,
    encode: (request, baseVersion) => encode(parts, request, baseVersion),
    merge: fakeMerge(table),
    onEvent,
  })
}

export function modelTopicLog({ log, delay }: Pick<ModelSyncParts, 'log' | 'delay'>): TopicLog {
  const { topicId } = log()
  const request = async <Result>(respond: () => Result): Promise<Result> => {
    await delay?.()
    const result = respond()
    await delay?.()
    return result
  }
  return {
    ends: () => request(() => log().ends()),
    measure: (ranges) => request(() => ranges.map((range) => log().measure(topicId, range))),
  }
}

async function encode(parts: ModelSyncParts, { splits }: EncodeRequest, baseVersion: number): Promise<EncodeResult> {
  const { table, log, delay, rowBytes = 100 } = parts
  const records: ModelEntry[] = []
  const deleted: ReplayGap[] = []
  for (const split of splits) {
    const { topic, partition, startOffset, endOffset } = split
    for (let offset = startOffset; offset < endOffset; offset++) {
      if ((offset - startOffset) % READ_OFFSET_COUNT === 0) await delay?.()
      const found = log().read(split, offset)
      if (found === 'deleted') {
        const range = {
          startOffset: offset,
          endOffset: Math.min(log().partitions[partition]!.logStartOffset, endOffset),
        }
        deleted.push({
          cause: found,
          topic,
          partition,
          splitId: split.id,
          ...range,
          missingCount: range.endOffset - offset,
          detail: '',
        })
        offset = range.endOffset - 1
      } else if (found !== null) records.push(found)
    }
  }
  const files: DataFile[] = []
  for (const day of new Set(records.map((record) => record.day))) {
    const rows = records.filter((record) => record.day === day).map(({ id }) => id!)
    files.push(await writeFakeFile(table, baseVersion, { rows, day, sizeBytes: rows.length * rowBytes }))
  }
  return { files, rejectedCount: 0, misfitCount: 0, deleted }
}
