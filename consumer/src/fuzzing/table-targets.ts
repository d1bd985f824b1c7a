/** Fuzz targets for the files of Iceberg tables, which other engines may write. */
import { MemoryStore } from '@stratalog/bucket/testing'
import { checkLocation, currentSnapshot, loadHead, summarizeTable, type TableHead } from '@stratalog/iceberg'
import { ForeignEngine, TestTable } from '@stratalog/iceberg/testing'
import { currentManifests, readLiveEntries } from '@stratalog/iceberg/write'
import { isStratalogError } from '@stratalog/proto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'

const REFUSALS: ReadonlySet<string> = new Set(['OBJECT_CORRUPT', 'OBJECT_NOT_FOUND', 'TABLE_MISMATCH'])
const isRefusal = (error: unknown): boolean => isStratalogError(error) && REFUSALS.has(error.code)

interface SampleTable {
  readonly table: TestTable
  readonly head: TableHead
  /** The keys of the current manifest list and its only manifest, which are not compressed. */
  readonly keys: readonly string[]
}

let sample: Promise<SampleTable> | null = null

async function createSample(): Promise<SampleTable> {
  const table = await TestTable.create()
  await table.append([1, 2])
  await new ForeignEngine(table.context).rewriteFiles()
  const head = await table.head()
  const keys = table.inspector.contentOf(currentSnapshot(head.metadata)!).keys.filter((key) => key.endsWith('.avro'))
  return { table, head, keys }
}

function sampleTable(): Promise<SampleTable> {
  sample ??= createSample()
  return sample
}

/** What a broker does to describe a table. */
const metadata: FuzzTarget = {
  name: 'files/table-metadata',
  samples: async () => [Buffer.from((await sampleTable()).head.text)],
  async parse(input) {
    const store = new MemoryStore()
    await store.put('metadata/v1.metadata.json', input)
    const head = (await loadHead(store))!
    return [summarizeTable(head), checkLocation({ store, url: store.url }, head)]
  },
  isRefusal,
}

/** The first byte of an input selects the file, and the rest is the file's new content. */
const manifests: FuzzTarget = {
  name: 'files/table-manifests',
  async samples() {
    const { table, keys } = await sampleTable()
    return keys.map((key, index) => Buffer.concat([Buffer.of(index), table.store.objects.get(key)!.body]))
  },
  async parse(input) {
    const { table, head, keys } = await sampleTable()
    const store = new MemoryStore()
    for (const key of keys) await store.put(key, await table.store.get(key))
    await store.put(keys[(input[0] ?? 0) % keys.length]!, input.subarray(1))
    const storage = { store, url: store.url }
    for (const manifest of await currentManifests(storage, head.metadata)) await readLiveEntries(storage, manifest)
  },
  isRefusal,
}

export const tableTargets: readonly FuzzTarget[] = [metadata, manifests]
