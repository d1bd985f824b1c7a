/** A topic in memory with a writer for its table, which tests run step by step. */

import { MemoryStore } from '@stratalog/bucket/testing'
import { type Checkpoint, checkLocation, loadHead, summarizeTable, type TableHead } from '@stratalog/iceberg'
import { TABLE_LIMITS, type TableContext } from '@stratalog/iceberg/write'
import type { TableSettings } from '@stratalog/proto'
import type { RecordInput } from '@stratalog/proto/records'
import { DEFAULT_TABLE_SETTINGS } from '@stratalog/proto/table-settings'
import { testRandom } from '@stratalog/test-support'
import { sourceLog } from '../../replay/ancestry/source-log.ts'
import { memorySource } from '../../replay/test/memory-source.ts'
import { TestSchemas } from '../../replay/test/schema-export.ts'
import { encodeSplits } from '../files/encode-splits.ts'
import { mergeFiles } from '../files/file-tasks.ts'
import { rewriteFiles } from '../files/rewrite-files.ts'
import { runRowTask } from '../files/row-tasks.ts'
import type { RoundLimits } from '../writer/plan-round.ts'
import type { TableEvent } from '../writer/table-events.ts'
import { TableSync } from '../writer/table-sync.ts'
import type { TopicLog } from '../writer/topic-log.ts'
import { MemoryKeyCache } from './memory-key-cache.ts'
import { type Row, readTable } from './read-table.ts'

export interface MemoryTopicOptions {
  readonly partitionCount?: number
  /** Each record counts as one byte. */
  readonly limits?: RoundLimits
  readonly table?: Partial<TableContext>
}

export const NOW_MS: number = Date.UTC(2026, 0, 2)
const random = testRandom('memory-topic')

export class MemoryTopic {
  readonly schemas: TestSchemas = new TestSchemas()
  readonly events: TableEvent[] = []
  readonly table: TableContext
  readonly keyCache: MemoryKeyCache = new MemoryKeyCache()
  readonly sync: TableSync
  declaredFields = ''
  settings: TableSettings = DEFAULT_TABLE_SETTINGS
  /** The batches of each partition. */
  readonly #partitions: RecordInput[][][]

  constructor({ partitionCount = 1, limits = { taskCount: 2, taskBytes: 100_000 }, table }: MemoryTopicOptions = {}) {
    this.#partitions = Array.from({ length: partitionCount }, () => [])
    this.table = {
      store: new MemoryStore(),
      url: 's3://memory',
      limits: TABLE_LIMITS,
      snapshotRetentionMs: () => 0,
      nowMs: () => NOW_MS,
      randomId: () => random.bytes(12).toString('hex'),
      pendingWork: new Set(),
      ...table,
    }
    const destination = { store: this.table.store, signal: new AbortController().signal }
    this.sync = new TableSync({
      topic: { topic: 't', topicId: '00'.repeat(16) },
      table: this.table,
      log: this.#log(),
      limits,
      declaredFields: () => this.declaredFields,
      settings: () => this.settings,
      encode: (request, baseVersion) => {
        const source = { ...memorySource('t', this.#partitions), schemas: async () => this.schemas }
        return encodeSplits(request, { ...destination, baseVersion, source, schemaRegistry: undefined, onRead() {} })
      },
      merge: (files, baseVersion) => mergeFiles(files, { ...destination, baseVersion }),
      rewrite: (request, baseVersion) => rewriteFiles(request, { ...destination, baseVersion }),
      runRowTask: (task, baseVersion) => runRowTask(task, { ...destination, baseVersion }),
      keyCache: this.keyCache,
      onEvent: (event) => this.events.push(event),
    })
  }

  /** Appends one batch. A Buffer, a string or null stands for a record with that value. */
  append(records: readonly (RecordInput | Buffer | string | null)[], partition = 0): void {
    const inputs = records.map((each) =>
      each === null || typeof each === 'string' || Buffer.isBuffer(each) ? { value: each } : each,
    )
    this.#partitions[partition]!.push(inputs.map((each) => ({ timestamp: NOW_MS, ...each })))
  }

  /** Appends the records, and runs rounds until the table is current. */
  async commit(...records: readonly (RecordInput | Buffer | string | null)[]): Promise<TableHead> {
    if (records.length > 0) this.append(records)
    for (;;) {
      const { head, outcome } = await this.sync.round()
      if (outcome === 'current') return head
    }
  }

  async merge(): Promise<void> {
    for (let head = await loadHead(this.table.store); head !== null;) head = await this.sync.merge(head)
  }

  /** Runs the maintenance that gives all files the current columns. */
  async rewrite(): Promise<void> {
    for (let head = await loadHead(this.table.store); head !== null;) head = await this.sync.rewrite(head)
  }

  /** The rows with only their fields and `_rest`, and without null cells. */
  async values(): Promise<Row[]> {
    return (await readTable(this.table)).map(
      ({ _partition_id, _offset, _timestamp, _key, _headers, _type, _schema_id, ...row }) =>
        Object.fromEntries(Object.entries(row).filter(([, cell]) => cell !== null)),
    )
  }

  /** The field columns, as `name type`. */
  async columns(): Promise<string[]> {
    const { columns } = summarizeTable((await loadHead(this.table.store))!)
    return columns
      .slice(6)
      .filter(({ name }) => name !== '_type' && name !== '_schema_id')
      .map(({ name, type }) => `${name} ${type}`)
  }

  async checkpoint(): Promise<Checkpoint> {
    return checkLocation(this.table, (await loadHead(this.table.store))!)
  }

  #log(): TopicLog {
    return {
      ends: async () =>
        this.#partitions.map((batches) => {
          const end = batches.reduce((sum, { length }) => sum + length, 0)
          return { logStartOffset: 0, visibleEnd: end, stableEnd: end, highWatermark: end, leaderEpoch: 1 }
        }),
      measure: async (ranges) => ranges.map((range) => ({ bytes: range.endOffset - range.startOffset, firstEpoch: 1 })),
      content: (partition, { stableEnd: endOffset }) => {
        const range = { topic: 't', topicId: '00'.repeat(16), partition, startOffset: 0, endOffset }
        return sourceLog(memorySource('t', this.#partitions), range, undefined)
      },
    }
  }
}
