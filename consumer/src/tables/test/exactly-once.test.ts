/** Situations in which other Iceberg sinks have duplicated records or stalled, and the size of a table over time. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkLocation, currentSnapshot } from '@stratalog/iceberg'
import { ForeignEngine, InterceptedStore, TableInspector, testContext, VERSION_FILE } from '@stratalog/iceberg/testing'
import { StratalogError } from '@stratalog/proto'
import { scaled } from '@stratalog/test-support'
import type { TableEvent } from '../writer/table-events.ts'
import type { TableSync } from '../writer/table-sync.ts'
import { ModelLog } from './simulation/model-log.ts'
import { modelSync } from './simulation/model-sync.ts'

class Topic {
  readonly store = new InterceptedStore()
  readonly table = new TableInspector(this.store)
  readonly events: TableEvent[] = []
  log = new ModelLog(1)

  /** A table with the records 0 and 1. */
  static async create(): Promise<Topic> {
    const topic = new Topic()
    topic.produce(2)
    await topic.writer().round()
    return topic
  }

  /** Starts a writer that knows nothing of the earlier ones. */
  writer(): TableSync {
    const onEvent = (event: TableEvent): void => void this.events.push(event)
    return modelSync({ table: testContext(this.store), log: () => this.log, onEvent })
  }

  produce(count: number): void {
    this.log.partitions[0]!.append(count)
  }

  /** Starts a writer whose next version file is that of a commit, and not the check of the store. */
  async runningWriter(): Promise<TableSync> {
    const writer = this.writer()
    await writer.round()
    return writer
  }

  /** The keys of the files that each retained snapshot added. */
  addedFiles(): string[] {
    return this.table.head()!.metadata.snapshots.flatMap((snapshot) => {
      const { entries } = this.table.contentOf(snapshot)
      return entries.filter(({ snapshotId }) => snapshotId === String(snapshot['snapshot-id'])).map(({ key }) => key)
    })
  }
}

const timeout = (): StratalogError => new StratalogError('BUCKET_UNAVAILABLE', 'the request timed out')

test('a writer dies after a commit and before it learns of it: its successor does not add the files again', async () => {
  const topic = await Topic.create()
  const writer = await topic.runningWriter()
  topic.produce(2)
  await new Promise((onDeath) => {
    topic.store.intercept('put', VERSION_FILE, (apply) =>
      apply()
        .then(onDeath)
        .then(() => new Promise(() => {})),
    )
    void writer.round()
  })
  topic.produce(1)
  await topic.writer().round()
  assert.deepEqual(topic.table.rows(), [0, 1, 2, 3, 4])
  assert.deepEqual([topic.addedFiles().length, new Set(topic.addedFiles()).size], [3, 3])
})

test('two writers overlap: one commits the records, and the files of the other are deleted', async () => {
  const topic = await Topic.create()
  const [first, second] = [await topic.runningWriter(), await topic.runningWriter()]
  topic.produce(2)
  topic.store.before('put', VERSION_FILE, () => second.round())
  assert.equal((await first.round()).outcome, 'lost')
  assert.deepEqual(topic.table.rows(), [0, 1, 2, 3])
  assert.equal(topic.addedFiles().length, 2)
  assert.equal(topic.table.orphans().length, 3, 'a data file, a manifest and a manifest list')
  await first.sweep((await first.round()).head)
  assert.deepEqual(topic.table.orphans(), [])
})

for (const [when, request] of [
  ['before its successor has written files', /\.parquet$/],
  ['just before the commit of its successor', VERSION_FILE],
  ['after the commit of its successor', /version-hint/],
] as const) {
  test(`a commit that timed out takes effect ${when}: no record is duplicated`, async () => {
    const topic = await Topic.create()
    const [first, successor] = [await topic.runningWriter(), await topic.runningWriter()]
    topic.produce(2)
    let outcome = ''
    topic.store.intercept('put', VERSION_FILE, (apply) => {
      topic.store.before('put', request, async () => {
        outcome = await apply().then(
          () => 'created',
          (error: StratalogError) => error.code,
        )
      })
      throw timeout()
    })
    await assert.rejects(first.round(), { code: 'BUCKET_UNAVAILABLE' })
    topic.produce(1)
    while ((await successor.round()).outcome !== 'current');
    assert.equal(outcome, when.startsWith('after') ? 'OBJECT_EXISTS' : 'created')
    assert.deepEqual(topic.table.rows(), [0, 1, 2, 3, 4])
  })
}

for (const recordCount of [1, 2, 5]) {
  test(`a re-created topic with ${recordCount} records is detected by its id, and the table is unchanged`, async () => {
    const topic = await Topic.create()
    const earlierWriter = await topic.runningWriter()
    const { text } = topic.table.head()!
    topic.log = new ModelLog(1, 'b'.repeat(32))
    topic.produce(recordCount)
    await assert.rejects(topic.writer().round(), {
      code: 'TABLE_MISMATCH',
      message: /re-created/,
      hint: /table adopt t/,
    })
    topic.produce(3)
    assert.equal((await earlierWriter.round()).error?.code, 'UNKNOWN_TOPIC_ID')
    assert.equal(topic.table.head()!.text, text)
  })
}

test('another engine rewrites the files and expires the snapshots: the writer continues at its offsets', async () => {
  const topic = await Topic.create()
  const writer = topic.writer()
  topic.produce(2)
  await writer.round()
  const engine = new ForeignEngine(testContext(topic.store))
  await engine.rewriteFiles()
  await engine.expireSnapshots()
  await engine.dropSummaries()
  const [foreign] = topic.table.head()!.metadata.snapshots
  topic.produce(1)
  const { head } = await writer.round()
  await writer.sweep(head)
  assert.deepEqual(new TableInspector(topic.store).rows(), [0, 1, 2, 3, 4])
  const snapshot = currentSnapshot(head.metadata)!
  assert.match(JSON.stringify(snapshot['parent-snapshot-id']), /^\d{19}$/)
  assert.equal(JSON.stringify(snapshot['parent-snapshot-id']), JSON.stringify(foreign!['snapshot-id']))
  const { 'stratalog.offsets': offsets, 'total-records': rowCount, 'total-files-size': bytes } = snapshot.summary!
  assert.deepEqual([offsets, rowCount, bytes], ['[5]', '5', '500'])
})

test('every gap of a round is reported, although the checkpoint keeps only the latest 100', async () => {
  const topic = new Topic()
  topic.log = new ModelLog(150)
  const writer = await topic.runningWriter()
  for (const partition of topic.log.partitions) {
    partition.append(2)
    partition.deleteBelow(2)
  }
  const { gaps, missedCount } = checkLocation(testContext(topic.store), (await writer.round()).head)
  assert.deepEqual(
    [topic.events.filter(({ type }) => type === 'gap').length, gaps.length, missedCount],
    [150, 100, 300],
  )
})

test('metadata and the number of files stay bounded over many commits', async () => {
  const topic = await Topic.create()
  const writer = topic.writer()
  const greatest = { headBytes: 0, objectCount: 0, manifestCount: 0, dataFileCount: 0 }
  const commitCount = scaled(150)
  for (let count = 1; count <= commitCount; count++) {
    topic.produce(1)
    const appended = (await writer.round()).head
    const head = (await writer.merge(appended)) ?? appended
    if (count % 10 !== 0) continue
    await writer.sweep(head)
    const { manifestCount, entries } = topic.table.contentOf(currentSnapshot(head.metadata)!)
    greatest.headBytes = Math.max(greatest.headBytes, head.text.length)
    greatest.objectCount = Math.max(greatest.objectCount, topic.store.objects.size)
    greatest.manifestCount = Math.max(greatest.manifestCount, manifestCount)
    greatest.dataFileCount = Math.max(greatest.dataFileCount, entries.length)
  }
  assert.equal(topic.table.rows().length, commitCount + 2)
  // Files beyond 64 KiB (655 rows) are merged by size class, so their number grows logarithmically.
  const classFileCount = 4 * Math.max(0, Math.log2(commitCount / 655))
  const { headBytes, objectCount, manifestCount, dataFileCount } = greatest
  const isBounded =
    headBytes < 6000 &&
    manifestCount <= 8 &&
    dataFileCount <= 3 + classFileCount &&
    objectCount <= 24 + 2 * classFileCount
  assert.ok(isBounded, JSON.stringify(greatest))
})
