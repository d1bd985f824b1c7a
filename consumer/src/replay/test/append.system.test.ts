/** Appends to an export from a real broker: continuation, interruptions, changes of the topic, and columns. */
import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import {
  clusterSource,
  directorySource,
  type FormOptions,
  type PlanReplayOptions,
  parseFields,
  parseManifest,
  planAppend,
  planReplay,
  type ReplayOptions,
  type ReplaySummary,
  replay,
} from '../../index.ts'
import { produceRaw } from '../../test/raw-produce.ts'
import { LogDirectoryBuilder } from '../../test/replay/log-directory-builder.ts'

let broker: TestBroker
let client: Client
let root: string
let topicCount = 0

before(async () => {
  broker = await startTestBroker()
  client = createClient({ bootstrap: broker.bootstrap })
  root = mkdtempSync(join(tmpdir(), 'stratalog-append-'))
})

after(async () => {
  await client?.close()
  await broker?.[Symbol.asyncDispose]()
  rmSync(root, { recursive: true, force: true })
})

type RunOptions = Omit<Partial<ReplayOptions>, 'plan'> & { plan?: Partial<PlanReplayOptions>; form?: FormOptions }

/** A topic of numbered records, and its Parquet export. */
class Fixture {
  readonly topic = `t${topicCount++}`
  readonly dir = join(root, this.topic)
  readonly produced: number[] = []

  static async create(partitionCount = 1): Promise<Fixture> {
    const fixture = new Fixture()
    await client.admin.createTopic({ name: fixture.topic, partitionCount, replicationFactor: 1 })
    return fixture
  }

  /** Writes each record as a batch of its own. */
  async produce(count: number, partition = 0, fields: object = {}): Promise<void> {
    const batches = Array.from({ length: count }, () => {
      const id = this.produced.push(this.produced.length) - 1
      return [{ value: JSON.stringify({ id, ...fields }), timestamp: Date.now() }]
    })
    await produceRaw(client, { topic: this.topic, partition, batches })
  }

  run({ plan, form = { format: 'parquet' }, ...options }: RunOptions = {}): Promise<ReplaySummary> {
    return replay({
      source: clusterSource(client),
      plan: options.manifest === undefined ? { topics: [this.topic], ...plan } : undefined,
      sink: { kind: 'files', dir: this.dir, compression: 'none', ...form },
      append: true,
      parallelism: 1,
      ...options,
    })
  }

  path(name: string): string {
    return join(this.dir, name)
  }

  files(): ArrayBuffer[] {
    const names = readdirSync(this.dir, { recursive: true }).map(String).sort()
    return names
      .filter((name) => name.endsWith('.parquet'))
      .map((name) => new Uint8Array(readFileSync(this.path(name))).buffer)
  }

  /** The columns after the built-in ones, by file. */
  columns(): string[] {
    return this.files().map((file) =>
      parquetMetadata(file)
        .schema.slice(7)
        .map(({ name, type }) => `${name}:${type}`)
        .join(),
    )
  }

  async rows(): Promise<Record<string, unknown>[]> {
    return (await Promise.all(this.files().map((file) => parquetReadObjects({ file })))).flat()
  }

  async ids(): Promise<number[]> {
    return (await this.rows()).map((row) => Number(row['id'])).sort((a, b) => a - b)
  }
}

test('each append adds exactly the new records, also to an export of a plain replay and from a new partition', async () => {
  const it = await Fixture.create(2)
  await it.produce(2)
  const first = await it.run({ append: false })
  assert.equal(first.total, undefined)
  await client.admin.addPartitions(it.topic, 3)
  for (const partition of [0, 1, 2]) await it.produce(2, partition)
  const second = await it.run()
  assert.deepEqual(await it.ids(), it.produced)
  assert.partialDeepStrictEqual(second, { recordCount: 6, total: { recordCount: 8, fileCount: 4, runCount: 2 } })
  assert.deepEqual(JSON.parse(readFileSync(it.path('_summary.json'), 'utf8')), second)
  // Files may be moved away once a run has finished.
  rmSync(it.path(second.files[0]!.path))
  assert.partialDeepStrictEqual(await it.run(), { recordCount: 0, total: { recordCount: 8 } })
  const size = statSync(it.path('_checkpoint.ndjson')).size
  for (let count = 0; count < 5; count++) await it.run()
  assert.equal(statSync(it.path('_checkpoint.ndjson')).size, size)
  assert.deepEqual(readdirSync(it.path('_summaries')), ['00000001.json', '00000002.json'])
  assert.deepEqual(JSON.parse(readFileSync(it.path('_summaries/00000001.json'), 'utf8')), first)
  assert.ok(existsSync(it.path('_SUCCESS')))
})

test('an append finishes an interrupted run with the same files, even if the checkpoint lacks one', async () => {
  const it = await Fixture.create()
  await it.produce(1)
  await it.run()
  const summary = readFileSync(it.path('_summary.json'))
  await it.produce(3)
  let hadSuccess = false
  await it.run({
    plan: { splitBytes: 1 },
    progressIntervalMs: 50,
    onProgress: () => {
      hadSuccess ||= existsSync(it.path('_SUCCESS'))
    },
  })
  assert.equal(hadSuccess, false)
  // The state after a kill between the rename of the last file and its line in the checkpoint.
  const checkpoint = readFileSync(it.path('_checkpoint.ndjson'), 'utf8')
  writeFileSync(it.path('_checkpoint.ndjson'), checkpoint.slice(0, -20))
  writeFileSync(it.path('_summary.json'), summary)
  rmSync(it.path('_SUCCESS'))
  const temporary = it.path(`topic=${it.topic}/part=0/.half.parquet.tmp`)
  writeFileSync(temporary, 'half')
  await it.produce(2)
  const source = clusterSource(client)
  const withoutSplits = await planReplay(source, { topics: [it.topic], from: { offset: 1 } })
  await assert.rejects(it.run({ manifest: withoutSplits }), { code: 'CHECKPOINT_MISMATCH', message: /interrupted/ })
  const manifest = parseManifest(JSON.parse(JSON.stringify(await planAppend(source, it.dir, { topics: [it.topic] }))))
  const finished = await it.run()
  assert.equal(finished.manifestId, manifest.id)
  assert.equal(finished.resumedSplitCount, checkpoint.split('\n').length - 3)
  assert.partialDeepStrictEqual(finished, { recordCount: 5, total: { recordCount: 6, runCount: 2 } })
  assert.deepEqual(await it.ids(), it.produced)
  assert.ok(existsSync(it.path('_SUCCESS')) && !existsSync(temporary))
  await assert.rejects(it.run({ manifest: withoutSplits }), { message: /starts at offset 1 .* export ends at 6/ })
})

test('the first rows determine the columns, and later values that do not fit go to _rest', async () => {
  const it = await Fixture.create()
  const empty = await it.run()
  assert.equal(empty.schemaFiles?.length, 1)
  assert.deepEqual(await it.rows(), [])
  await it.produce(1, 0, { price: 56 })
  assert.equal((await it.run()).schemaFiles, undefined)
  await it.produce(1, 0, { price: 56.24, note: 'new' })
  const { misfits } = await it.run()
  assert.deepEqual(it.columns(), ['id:INT64,price:DOUBLE', 'id:INT64,price:DOUBLE'])
  assert.partialDeepStrictEqual((await it.rows())[1], { price: 56.24, _rest: { note: 'new' } })
  assert.deepEqual(
    misfits.map(({ reason, field }) => `${reason} ${field}`),
    ['no-column note'],
  )
})

test('a value that the columns of earlier runs do not hold makes the export incomplete', async () => {
  for (const late of [{ id: 0.5 }, { note: 5 }]) {
    const it = await Fixture.create()
    await it.produce(1, 0, { note: null, price: 1.5 })
    await it.run()
    await it.produce(1, 0, { note: 'text', price: 'n/a' })
    assert.equal((await it.run()).isComplete, true)
    await it.produce(1, 0, late)
    assert.equal((await it.run()).isComplete, false)
  }
})

test('an export is written again if its sample has given the wrong columns', async () => {
  const it = await Fixture.create()
  // These records fill the sample.
  const early = { value: JSON.stringify({ price: 5, tax: null, text: 'x'.repeat(500_000) }), timestamp: 1 }
  const late = { value: '{"price":19.99,"tax":2,"note":"new"}', timestamp: 1 }
  await produceRaw(client, { topic: it.topic, partition: 0, batches: [...Array(70).fill([early]), [late]] })
  const chosen = { format: 'parquet', fields: parseFields('price,tax,note', 'auto') } as const
  for (const options of [{}, { form: chosen }]) {
    rmSync(it.dir, { recursive: true, force: true })
    const { isComplete, misfits } = await it.run({ append: false, plan: { splitBytes: 2 ** 30 }, ...options })
    assert.deepEqual([isComplete, misfits], [true, []])
    assert.partialDeepStrictEqual((await it.rows()).at(-1), { price: 19.99, tax: 2n, note: 'new' })
  }
})

test('words among numbers need a declared type', async () => {
  const it = await Fixture.create()
  for (const rating of [9, '100', 'no reviews']) await it.produce(1, 0, { rating })
  await assert.rejects(it.run(), { code: 'INVALID_CONFIG', message: /"rating" are numbers/, hint: /--fields/ })
  const { isComplete } = await it.run({ form: { format: 'parquet', fields: parseFields('*,rating:double', 'auto') } })
  assert.deepEqual([isComplete, it.columns()], [true, ['id:INT64,rating:DOUBLE']])
  assert.deepEqual(
    (await it.rows()).map(({ rating }) => rating),
    [9, 100, null],
  )
})

test('an empty range has the columns of the chosen fields, of other records, or of the registered schema', async () => {
  const columnsOf = async (it: Fixture, options: RunOptions): Promise<string[]> => {
    rmSync(it.dir, { recursive: true, force: true })
    assert.equal((await it.run({ append: false, ...options })).recordCount, 0)
    return it.columns()
  }
  const it = await Fixture.create(2)
  const chosen = { format: 'parquet', fields: parseFields('price:double,id', 'auto') } as const
  assert.deepEqual(await columnsOf(it, { form: chosen }), ['price:DOUBLE,id:BYTE_ARRAY'])
  await columnsOf(it, { form: { format: 'parquet', columns: 'json', place: false } })
  const schema = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'int' }] })
  await client.schemas.register(`${it.topic}-value`, { schema })
  assert.deepEqual(await columnsOf(it, {}), ['id:INT32,_type:BYTE_ARRAY,_schema_id:INT32'])
  assert.deepEqual(await columnsOf(it, { form: chosen }), ['price:DOUBLE,id:INT32'])
  await it.produce(1, 1, { price: 0.5 })
  for (const options of [
    { plan: { from: 'latest' } },
    { plan: { to: 'earliest' } },
    { filter: { keys: ['x'] } },
  ] as const) {
    assert.deepEqual(await columnsOf(it, options), ['id:INT64,price:DOUBLE'])
  }
})

test('from applies to the first run and to added topics, and never skips the records of a new partition', async () => {
  const [it, other] = [await Fixture.create(), await Fixture.create()]
  await it.produce(2)
  await other.produce(1)
  await it.run({ plan: { from: 'latest' } })
  await client.admin.addPartitions(it.topic, 2)
  await it.produce(1)
  await it.produce(1, 1)
  await it.run({ plan: { from: 'latest', topics: [it.topic, other.topic] } })
  assert.deepEqual(await it.ids(), [2, 3])
  await assert.rejects(it.run({ plan: { from: 'earliest' } }), {
    code: 'CHECKPOINT_MISMATCH',
    message: /started from latest/,
  })
  await assert.rejects(it.run({ plan: { to: 'earliest' } }), { code: 'INVALID_REQUEST', message: /already ends after/ })
  // An omitted topic keeps its position.
  await other.produce(1)
  assert.equal((await it.run()).total?.partitions.length, 3)
  const next = await planAppend(clusterSource(client), it.dir, { topics: [other.topic] })
  assert.partialDeepStrictEqual(next.topics[0]?.partitions, [{ startOffset: 1, endOffset: 2 }])
})

test('other options, another topic and a re-created topic are rejected, and the export is unchanged', async () => {
  const [it, other] = [await Fixture.create(), await Fixture.create()]
  await it.run()
  const checkpoint = readFileSync(it.path('_checkpoint.ndjson'))
  const mismatches: [RunOptions, RegExp][] = [
    [{ form: { format: 'csv' } }, /format was "parquet"/],
    [{ form: { format: 'parquet', compression: 'gzip' } }, /compression was "none"/],
    [{ form: { format: 'parquet', fields: parseFields('id') } }, /fields was null/],
    [{ filter: { keys: ['a'] } }, /filter was null/],
    [{ plan: { topics: [other.topic] } }, /it is an export of t\d+, not of t\d+$/],
  ]
  for (const [options, message] of mismatches)
    await assert.rejects(it.run(options), { code: 'CHECKPOINT_MISMATCH', message })
  await assert.rejects(it.run({ sink: { kind: 'records', records() {} } }), {
    code: 'INVALID_CONFIG',
    message: /append/,
  })
  await client.admin.deleteTopic(it.topic)
  await client.admin.createTopic({ name: it.topic, partitionCount: 1, replicationFactor: 1 })
  await assert.rejects(it.run(), { code: 'UNKNOWN_TOPIC_ID', message: /re-created/ })
  assert.deepEqual(readFileSync(it.path('_checkpoint.ndjson')), checkpoint)
  assert.ok(existsSync(it.path('_SUCCESS')))
})

test('records that were deleted between runs are an error, or a gap that the export keeps reporting', async () => {
  const it = await Fixture.create()
  await it.run()
  await it.produce(3)
  await client.admin.deleteRecords({ topic: it.topic, partition: 0, beforeOffset: 2 })
  const deleted = { code: 'OFFSET_OUT_OF_RANGE', message: /offsets 0 to 2 .* were deleted before they were exported/ }
  await assert.rejects(it.run({ plan: { onOutOfRange: 'clamp' } }), deleted)
  const skipped = await it.run({ onDeleted: 'skip' })
  assert.partialDeepStrictEqual(skipped, {
    isComplete: false,
    gaps: [{ cause: 'deleted', startOffset: 0, endOffset: 2 }],
  })
  assert.deepEqual(await it.ids(), [2])
  assert.partialDeepStrictEqual(await it.run(), { isComplete: true, total: { isComplete: false, lossCount: 1 } })
  assert.match(readFileSync(it.path('_INCOMPLETE'), 'utf8'), /^t\d+-0 0 to 2: 2 without a record, deleted[^\n]*\n$/)
  assert.ok(!existsSync(it.path('_SUCCESS')))
})

test('a source that ends before the export is an error unless it is clamped', async () => {
  const it = await Fixture.create()
  await using log = await LogDirectoryBuilder.create({ topic: it.topic })
  log.appendNumbers(5)
  log.appendNumbers(5)
  await log.finish()
  await it.run({ source: directorySource(log.dataDir) })
  await log.finish(5)
  const source = directorySource(log.dataDir)
  await assert.rejects(it.run({ source }), { code: 'OFFSET_OUT_OF_RANGE', message: /ends at offset 5 .* ends at 10/ })
  const clamped = await it.run({ source, plan: { onOutOfRange: 'clamp' } })
  assert.partialDeepStrictEqual(clamped, { recordCount: 0, total: { partitions: [{ endOffset: 10 }] } })
})

test('only one of two concurrent runs writes', async () => {
  const it = await Fixture.create()
  const inUse = { code: 'OUTPUT_IN_USE' }
  // The first run has no lock until it is planned, so another one can start and finish in the meantime.
  await assert.rejects(it.run({ onPlan: async () => void (await it.run()) }), inUse)
  await it.run({ onPlan: () => assert.rejects(it.run(), inUse) })
  await it.produce(1)
  const checkpoint = readFileSync(it.path('_checkpoint.ndjson'))
  const takeOver = (): void => writeFileSync(it.path('_lock'), '{"pid":1,"host":"another host","startedAt":null}')
  await assert.rejects(it.run({ onPlan: takeOver }), inUse)
  assert.deepEqual(readFileSync(it.path('_checkpoint.ndjson')), checkpoint)
  assert.ok(existsSync(it.path('_lock')))
})
