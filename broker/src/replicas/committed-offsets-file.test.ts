import assert from 'node:assert/strict'
import { test } from 'node:test'
import { COMMITTED_OFFSETS_FILE, type CommittedOffsets, decodeCommittedOffsets } from '@stratalog/proto'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import type { CommittedReplica } from '../partition/partition-types.ts'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { COMMITTED_OFFSETS_INTERVAL_MS, CommittedOffsetsFile } from './committed-offsets-file.ts'

const PATH = `/data/${COMMITTED_OFFSETS_FILE}`
const TOPIC_ID = '0123456789abcdef0123456789abcdef'

class FakeReplica implements CommittedReplica {
  readonly topic: string
  readonly topicId: Buffer = Buffer.from(TOPIC_ID, 'hex')
  readonly partition = 0
  lastStableOffset = 0
  logStartOffset = 0
  readonly #file: CommittedOffsetsFile

  constructor(topic: string, file: CommittedOffsetsFile) {
    this.topic = topic
    this.#file = file
    file.onReplicaAdvanced(this)
  }

  get localStartOffset(): number {
    return this.logStartOffset
  }

  moveTo(lastStableOffset: number, logStartOffset = this.logStartOffset): void {
    Object.assign(this, { lastStableOffset, logStartOffset })
    this.#file.onReplicaAdvanced(this)
  }
}

async function bench(fileSystem = new FakeFileSystem()) {
  await fileSystem.makeDirectory('/data/topics')
  const clock = new ManualClock()
  const warnings: string[] = []
  const logger = {
    info: () => undefined,
    warn: (_: object, text: string) => warnings.push(text),
    error: () => undefined,
  }
  const file = new CommittedOffsetsFile({
    directory: '/data',
    topicsDirectory: '/data/topics',
    fileSystem,
    clock,
    logger,
  })
  await file.load()
  const pass = (ms = COMMITTED_OFFSETS_INTERVAL_MS) => clock.advance(ms, turn)
  return { fileSystem, file, pass, warnings }
}

function read(fileSystem: FakeFileSystem): CommittedOffsets[] | null {
  return fileSystem.paths.includes(PATH) ? decodeCommittedOffsets(fileSystem.contentOf(PATH)) : null
}

const line = (topic: string, committedEnd: number, logStartOffset = 0): CommittedOffsets => ({
  topic,
  topicId: TOPIC_ID,
  partition: 0,
  logStartOffset,
  committedEnd,
})

test('the file is written at most once a second, and only after a change', async () => {
  const { fileSystem, file, pass } = await bench()
  const [a, b] = [new FakeReplica('a', file), new FakeReplica('b', file)]
  for (let end = 1; end <= 100; end++) a.moveTo(end)
  assert.equal(read(fileSystem), null)
  await pass()
  assert.deepEqual(read(fileSystem), [line('a', 100), line('b', 0)])
  const { mutations } = fileSystem.counters
  a.moveTo(100)
  await pass(10_000)
  assert.equal(fileSystem.counters.mutations, mutations, 'an advance without a change writes nothing')
  b.moveTo(7, 3)
  await pass()
  assert.deepEqual(read(fileSystem), [line('a', 100), line('b', 7, 3)])
  await file.stop()
})

test('a log start beyond the committed end is written as an empty log', async () => {
  const { fileSystem, file } = await bench()
  const replica = new FakeReplica('a', file)
  replica.moveTo(5, 9)
  await file.stop()
  assert.deepEqual(read(fileSystem), [line('a', 5, 5)])
})

test('a stop writes all lines, and the next start keeps those of replicas that are not open', async () => {
  const { fileSystem, file } = await bench()
  const [a, b] = [new FakeReplica('a', file), new FakeReplica('b', file)]
  a.moveTo(3)
  b.moveTo(4)
  file.onReplicaClosed(a)
  await file.stop()
  await fileSystem.makeDirectory('/data/topics/a-0')
  const again = await bench(fileSystem)
  new FakeReplica('c', again.file)
  await again.pass()
  assert.deepEqual(read(fileSystem), [line('a', 3), line('c', 0)], 'b has no directory')
})

test('the line of a removed replica is deleted, even if it had just advanced', async () => {
  const { fileSystem, file, pass } = await bench()
  const a = new FakeReplica('a', file)
  await pass()
  a.moveTo(5)
  await file.onReplicasRemoved('a', new Set([0]))
  await pass()
  assert.deepEqual(read(fileSystem), [])
  new FakeReplica('b', file)
  await pass()
  assert.deepEqual(read(fileSystem), [line('b', 0)])
  await file.onReplicasRemoved('b', new Set([0]))
  await pass()
  assert.deepEqual(read(fileSystem), [], 'the line is deleted even if no other replica advances')
})

test('the line of a removed replica does not return after a power loss', async () => {
  const { fileSystem, file, pass } = await bench()
  new FakeReplica('a', file).moveTo(5)
  await pass()
  await fileSystem.syncDirectory('/data')
  await file.onReplicasRemoved('a', new Set([0]))
  assert.deepEqual(read(fileSystem.crash({ keep: 'none' })), [])
})

test('after a full disk the next change writes the file', async () => {
  const { fileSystem, file, pass, warnings } = await bench()
  const a = new FakeReplica('a', file)
  a.moveTo(1)
  await pass()
  fileSystem.diskFullAfterBytes(0)
  a.moveTo(2)
  await pass()
  assert.deepEqual(read(fileSystem), [line('a', 1)])
  assert.deepEqual(warnings, ['the committed offsets could not be written'])
  fileSystem.diskFullAfterBytes(1e9)
  a.moveTo(3)
  await pass()
  assert.deepEqual(read(fileSystem), [line('a', 3)])
})

test('a failed write is retried without a further change, and logged once per outage', async () => {
  const { fileSystem, file, pass, warnings } = await bench()
  const a = new FakeReplica('a', file)
  for (const outage of [1, 2]) {
    fileSystem.diskFullAfterBytes(0)
    a.moveTo(outage)
    for (let attempt = 0; attempt < 5; attempt++) await pass()
    assert.equal(warnings.length, outage)
    fileSystem.diskFullAfterBytes(1e9)
    await pass()
    assert.deepEqual(read(fileSystem), [line('a', outage)])
  }
})

test('after a power loss at any step the file is the old one or the new one', async () => {
  for (let step = 1, finished = false; !finished; step++) {
    const { fileSystem, file, pass } = await bench()
    const a = new FakeReplica('a', file)
    a.moveTo(10)
    await pass()
    await fileSystem.syncDirectory('/data')
    fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
    a.moveTo(20)
    await pass()
    finished = !fileSystem.stopped
    for (const loss of [{ keep: 'none' }, { keep: 'random', seed: step }] as const) {
      const found = read(fileSystem.crash(loss))
      assert.ok(found !== null && [10, 20].includes(found[0]!.committedEnd), `step ${step}: ${JSON.stringify(found)}`)
    }
    const killed = read(fileSystem.kill())
    assert.ok(killed !== null && [10, 20].includes(killed[0]!.committedEnd), 'after a kill the file is never malformed')
  }
})

test('the committed end is never beyond the log after a power loss, and exact after a clean stop', async () => {
  const world = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  await world.fileSystem.makeDirectory('/data')
  let core = await BrokerCore.start({ ...world, dataDirectory: '/data' })
  await core.createTopic('orders')
  for (let round = 0; round < 5; round++) {
    for (let i = 0; i < 4; i++) await core.produce('orders', clientBatch(`r${round}b${i}`))
    if (round % 2 === 0) await world.clock.advance(COMMITTED_OFFSETS_INTERVAL_MS, turn)
    const fileSystem = world.fileSystem.crash({ keep: 'random', seed: round })
    const named = read(fileSystem)?.find(({ topic }) => topic === 'orders')
    Object.assign(world, { fileSystem, store: world.store.crash(), clock: new ManualClock() })
    core = await BrokerCore.start({ ...world, dataDirectory: '/data' })
    const { logEndOffset } = core.partition('orders').bounds()
    assert.ok((named?.committedEnd ?? 0) <= logEndOffset)
    if (named !== undefined) assert.equal(named.topicId, core.partition('orders').topicId.toString('hex'))
  }
  const { highWatermark } = core.partition('orders').bounds()
  await core.stop()
  const named = read(world.fileSystem)?.find(({ topic }) => topic === 'orders')
  assert.deepEqual([named?.logStartOffset, named?.committedEnd], [0, highWatermark])
})

test('the file records the new log start offset after records are deleted', async () => {
  const world = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start({ ...world, dataDirectory: '/data' })
  await core.createTopic('orders')
  for (let i = 0; i < 4; i++) await core.produce('orders', clientBatch(`b${i}`))
  await core.partition('orders').deleteRecords(2, false)
  await world.clock.advance(2 * COMMITTED_OFFSETS_INTERVAL_MS, turn)
  assert.equal(read(world.fileSystem)?.find(({ topic }) => topic === 'orders')?.logStartOffset, 2)
  await core.stop()
})
