/** Reads the partitions of a run from the bucket alone, as a consumer whose reads go into a history. */
import {
  listDirectories,
  type ObjectStore,
  readCurrentManifest,
  readHistory,
  SubdirectoryStore,
} from '@stratalog/bucket'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import type { HistoryFile } from '../chaos/workload/history-file.ts'
import type { RunPartition } from '../chaos/workload/job.ts'
import { appendBatch } from '../chaos/workload/value-runs.ts'

/** The number that identifies this reader in the history. */
const CONSUMER = 10
const PREFETCH_BYTES = 8 * 1024 * 1024

/** Returns a partition's directory in a bucket of one cluster, in which no topic was re-created. Throws if there is none. */
export async function findPartition(bucket: ObjectStore, { topic, partition }: RunPartition): Promise<ObjectStore> {
  const onlyChild = async (prefix: string): Promise<string> => {
    const names = await listDirectories(bucket, prefix)
    if (names.length !== 1) throw new Error(`${bucket.url}/${prefix} has ${names.length} directories instead of one`)
    return `${prefix}${names[0]}/`
  }
  const topicPrefix = await onlyChild(`${await onlyChild('')}topics/${topic}/`)
  return new SubdirectoryStore(bucket, `${topicPrefix}${partition}`)
}

/** Appends all records of the current manifest to the history. Throws if it or an object is missing or corrupt. */
export async function readPartition(bucket: ObjectStore, run: RunPartition, history: HistoryFile): Promise<void> {
  const { topic, partition, number } = run
  const store = await findPartition(bucket, run)
  const manifest = await readCurrentManifest(store)
  if (manifest === null) throw new Error(`${store.url} has no manifest`)
  history.append({ kind: 'place', consumer: CONSUMER, partition: number, offset: 0 })
  const options = { fromOffset: 0, endOffset: manifest.endOffset, prefetchBytes: PREFETCH_BYTES }
  for await (const piece of readHistory(store, manifest, options)) {
    if (piece.kind === 'lost') throw piece.error
    for (const { position, header } of iterateBatches(piece.bytes)) {
      const records = Array.from(decodeBatchSync(piece.bytes, position), ({ offset, value }) => ({
        offset,
        rawValue: value,
      }))
      const batch = { topic, partition, leaderEpoch: header.leaderEpoch, nextOffset: header.lastOffset + 1 }
      appendBatch(history, CONSUMER, number, Object.assign(records, batch))
    }
  }
}
