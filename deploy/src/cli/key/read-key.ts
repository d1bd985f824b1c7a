/** `stratalog key get` and `stratalog key history`, which print records as `consume` does, and `key status`. */
import { createKeyStore, type KeyIndexStatus, type KeyRecord } from '@stratalog/producer'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { createDecoder, formatOf, type PrintOptions } from '../consume/consume-decoder.ts'
import { ChunkWriter } from '../output/chunk-writer.ts'
import { printListing } from '../output/printer.ts'
import type { RecordFormat } from '../output/record-format.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'
import { type KeyOptions, NEVER_ABORTED, type OpenKey, withKey } from './open-key.ts'

const COLUMNS: readonly Column<KeyIndexStatus>[] = [
  rightColumn('PARTITION', ({ partition }) => partition),
  leftColumn('STATE', ({ state }) => state),
  offsetColumn('START', ({ startOffset }) => startOffset),
  offsetColumn('INDEXED', ({ indexedOffset }) => indexedOffset),
  offsetColumn('END', ({ endOffset }) => endOffset),
  offsetColumn('PROGRESS', (status) => `${percentIndexed(status)}%`),
  leftColumn('DETAIL', ({ detail }) => detail),
]

type ReadOptions = KeyOptions & PrintOptions & { readonly fromVersion?: number; readonly allowIncomplete?: true }
type StoredRecord = KeyRecord<Buffer | null>

/** Errors: `KEY_NOT_FOUND`. */
export async function getKey(topic: string, keyText: string, options: ReadOptions): Promise<void> {
  const format = formatOf(options)
  await withKey(topic, keyText, options, async (target) => {
    const record = await target.store.get(topic, target.key)
    if (record === null) {
      const message = `the key ${JSON.stringify(keyText)} is absent from topic ${topic}`
      const hint = 'keys are compared by their bytes; if they have a schema, add --key-subject'
      throw new CommandError('KEY_NOT_FOUND', message, hint)
    }
    await printRecords(target, [record], format, options)
  })
}

export async function showHistory(topic: string, keyText: string, options: ReadOptions): Promise<void> {
  const format = formatOf(options)
  await withKey(topic, keyText, options, async (target) => {
    const onIncomplete = options.allowIncomplete ? 'ignore' : 'fail'
    const records = target.store.history(topic, target.key, { fromVersion: options.fromVersion, onIncomplete })
    await printRecords(target, records, format, options)
  })
}

async function printRecords(
  { store, topic, key }: OpenKey,
  records: Iterable<StoredRecord> | AsyncIterable<StoredRecord>,
  format: RecordFormat,
  options: ReadOptions,
): Promise<void> {
  using decoder = createDecoder(store.client, options, format, NEVER_ABORTED)
  const out = new ChunkWriter(process.stdout)
  try {
    for await (const { version, ...content } of records) {
      const record = { ...content, topic, key, offset: version }
      if (format.write(record, out, await decoder.decode(record))) await out.drain()
    }
  } finally {
    await out.flushAndWait()
  }
}

export async function showIndexStatus(topic: string, options: ClusterOptions): Promise<void> {
  const statuses = await withClient(options, (client) => createKeyStore(client).describeIndex(topic))
  printListing(statuses, COLUMNS, options.output)
}

/** An index that is not open reports no offsets. */
function offsetColumn(title: string, cell: Column<KeyIndexStatus>['cell']): Column<KeyIndexStatus> {
  return rightColumn(title, (status) => (status.state !== 'ready' && status.endOffset === 0 ? '-' : cell(status)))
}

/** A ready index also serves the newest records, which it has not stored yet. */
function percentIndexed({ state, startOffset, indexedOffset, endOffset }: KeyIndexStatus): number {
  if (state === 'ready' || endOffset <= startOffset) return 100
  return Math.floor((100 * Math.max(0, indexedOffset - startOffset)) / (endOffset - startOffset))
}
