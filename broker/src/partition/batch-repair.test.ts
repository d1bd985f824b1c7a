/** Repairs of one log from the files of another, for every kind of corruption, with the log open and closed. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { LogSegmentCorruptError } from '../log/log-errors.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { readIntactBatches } from '../log/repair/batch-source.ts'
import { ClosedLogTarget } from '../log/repair/closed-log-target.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { DIRECTORY, LOG_FILE, type LogFixture, logFixture } from '../testing/test-log.ts'
import { BatchRepair, type RepairOutcome, type RepairPeers } from './batch-repair.ts'

const PARTITION = { topic: 't', topicId: '1'.repeat(32), partition: 0 }
const SILENT = { info: () => undefined, warn: () => undefined, error: () => undefined }
const EPOCH_POSITION = 12
const ONE_SEGMENT = {}
const SMALL_SEGMENTS = { segmentBytesMax: 400, indexIntervalBytes: 100 }

/** Ten batches in three leader epochs. */
function sampleBatches(): Buffer[] {
  const data = (baseOffset: number, epoch: number): Buffer => dataBatch({ baseOffset, epoch, recordCount: 2 })
  return [
    ...[0, 2, 4].map((offset) => data(offset, 1)),
    leaderChangeBatch(6, 3),
    ...[7, 9].map((offset) => data(offset, 3)),
    leaderChangeBatch(11, 4),
    ...[12, 14, 16].map((offset) => data(offset, 4)),
  ]
}

async function replicaWith(batches: readonly Buffer[], config: object): Promise<LogFixture> {
  const fixture = await logFixture()
  const log = await fixture.open(config)
  for (const batch of batches) {
    log.append([Buffer.from(batch)])
    await log.flush()
  }
  await log.close()
  return fixture
}

function segmentPaths({ fileSystem }: LogFixture): string[] {
  return fileSystem.namesIn(DIRECTORY).flatMap((name) => (name.endsWith('.log') ? [`${DIRECTORY}/${name}`] : []))
}

function bytesOf(fixture: LogFixture): Buffer {
  return Buffer.concat(segmentPaths(fixture).map((path) => fixture.fileSystem.contentOf(path)))
}

/** Repairs from these replicas of a partition with three. Null is a broker that is down. */
function repairFrom(sources: readonly (LogFixture | null)[]): { repair: BatchRepair; peers: RepairPeers } {
  const peers: RepairPeers = {
    totals: { repairCount: 0, fetchedBytes: 0 },
    peersOf: () => ({ brokerIds: [...sources.keys()], majority: 2 }),
    fetchCopies: async (brokerId, _, query) => {
      const source = sources[brokerId] ?? null
      if (source === null) return null
      if (query === null) return { batches: Buffer.alloc(0), isHealthy: true }
      const { batches, isCorrupt } = await readIntactBatches(source.fileSystem, DIRECTORY, query)
      return { batches, isHealthy: !isCorrupt }
    },
  }
  return { repair: new BatchRepair(PARTITION, peers, SILENT), peers }
}

/** Opens and reads the whole log, and repairs what that finds. Returns the outcome of the first failed repair. */
async function openAndRead(
  fixture: LogFixture,
  repair: BatchRepair,
  config: object,
  mayBeCompacted = false,
): Promise<RepairOutcome> {
  let log: PartitionLog | null = null
  for (;;) {
    try {
      log ??= await fixture.open(config)
      for (let offset = toOffset(0); offset < log.logEndOffset;)
        offset = (await log.read(offset, log.logEndOffset, 1)).nextOffset
      assert.equal(log.logEndOffset, 18)
      return 'repaired'
    } catch (error) {
      if (!(error instanceof LogSegmentCorruptError)) throw error
      const target = log?.repairTarget(error) ?? new ClosedLogTarget(fixture.fileSystem, DIRECTORY, error, 0)
      const outcome = await repair.attempt(target, mayBeCompacted, error)
      if (outcome !== 'repaired') return outcome
    }
  }
}

for (const [name, config] of Object.entries({ 'one segment': ONE_SEGMENT, 'several segments': SMALL_SEGMENTS })) {
  test(`a flipped bit in any byte is repaired by fetching one batch, while a broker is down (${name})`, async () => {
    const batches = sampleBatches()
    const source = await replicaWith(batches, { segmentBytesMax: 700 })
    const intact = await replicaWith(batches, config)
    const largestBatchBytes = Math.max(...batches.map(({ length }) => length))
    for (const path of segmentPaths(intact)) {
      for (let position = 0; position < intact.fileSystem.contentOf(path).length; position++) {
        const fixture = await logFixture()
        fixture.fileSystem = intact.fileSystem.crash({ keep: 'all' })
        fixture.fileSystem.flipBit(path, position, position % 8)
        const { repair, peers } = repairFrom([null, source])
        const where = `byte ${position} of ${path}`
        assert.equal(await openAndRead(fixture, repair, config), 'repaired', where)
        fixture.fileSystem = fixture.fileSystem.crash({ keep: 'none' })
        assert.ok(bytesOf(fixture).equals(bytesOf(intact)), where)
        assert.ok(peers.totals.fetchedBytes <= largestBatchBytes, where)
      }
    }
  })

  test(`zeroed bytes across several batches are repaired (${name})`, async () => {
    const source = await replicaWith(sampleBatches(), ONE_SEGMENT)
    const fixture = await replicaWith(sampleBatches(), config)
    const file = await fixture.fileSystem.open(LOG_FILE)
    await file.write([Buffer.alloc(150)], 5)
    assert.equal(await openAndRead(fixture, repairFrom([null, source]).repair, config), 'repaired')
    assert.ok(bytesOf(fixture).equals(bytesOf(source)))
  })
}

test("every flipped bit of a batch's leader epoch is repaired, although the CRC does not cover it", async () => {
  const batches = sampleBatches()
  const source = await replicaWith(batches, ONE_SEGMENT)
  for (const index of batches.keys()) {
    const epochPosition = Buffer.concat(batches.slice(0, index)).length + EPOCH_POSITION
    for (let bit = 0; bit < 32; bit++) {
      const fixture = await logFixture()
      fixture.fileSystem = source.fileSystem.crash({ keep: 'all' })
      fixture.fileSystem.flipBit(LOG_FILE, epochPosition + Math.floor(bit / 8), bit % 8)
      const where = `bit ${bit} of batch ${index}`
      assert.equal(await openAndRead(fixture, repairFrom([null, source]).repair, ONE_SEGMENT), 'repaired', where)
      assert.ok(bytesOf(fixture).equals(Buffer.concat(batches)), where)
    }
  }
})

test('a missing or truncated sealed segment is restored', async () => {
  const source = await replicaWith(sampleBatches(), ONE_SEGMENT)
  const fixture = await replicaWith(sampleBatches(), SMALL_SEGMENTS)
  const [first, second] = segmentPaths(fixture)
  await fixture.fileSystem.remove(first!)
  fixture.fileSystem.truncateDurably(second!, 130)
  assert.equal(await openAndRead(fixture, repairFrom([null, source]).repair, SMALL_SEGMENTS), 'repaired')
  assert.ok(bytesOf(fixture).equals(bytesOf(source)))
})

test('a batch of another leader at the same offset is never used', async () => {
  const diverged = [0, 2, 4, 6].map((baseOffset) =>
    dataBatch({ baseOffset, epoch: 1, recordCount: baseOffset < 6 ? 2 : 1 }),
  )
  diverged.push(dataBatch({ baseOffset: 7, epoch: 1, recordCount: 2, salt: 1 }))
  const source = await replicaWith(diverged, ONE_SEGMENT)
  for (const config of [ONE_SEGMENT, { segmentBytesMax: 1 }]) {
    const fixture = await replicaWith(sampleBatches(), config)
    const paths = segmentPaths(fixture)
    const positionOfOffset7 = Buffer.concat(sampleBatches().slice(0, 4)).length
    if (paths.length === 1) fixture.fileSystem.flipBit(LOG_FILE, positionOfOffset7 + 80)
    else fixture.fileSystem.flipBit(paths[4]!, 80)
    const before = bytesOf(fixture)
    assert.equal(await openAndRead(fixture, repairFrom([null, source]).repair, config), 'unusable-copy')
    assert.ok(bytesOf(fixture).equals(before))
  }
})

test('a copy that compaction has shrunk is not used, and the replica is rebuilt only from an intact majority', async () => {
  const shrunk = sampleBatches().with(1, dataBatch({ baseOffset: 2, epoch: 1, recordCount: 2, valueBytes: 1 }))
  const source = await replicaWith(shrunk, SMALL_SEGMENTS)
  const fixture = await replicaWith(sampleBatches(), SMALL_SEGMENTS)
  fixture.fileSystem.flipBit(LOG_FILE, shrunk[0]!.length + 80)
  const before = bytesOf(fixture)
  assert.equal(await openAndRead(fixture, repairFrom([null, source]).repair, SMALL_SEGMENTS, true), 'unusable-copy')
  assert.equal(await openAndRead(fixture, repairFrom([source, source]).repair, SMALL_SEGMENTS, true), 'rebuild')
  assert.ok(bytesOf(fixture).equals(before))
})

test('a batch that is corrupt everywhere is reported as such only once every replica has responded', async () => {
  const replicas = await Promise.all([1, 2].map(() => replicaWith(sampleBatches(), SMALL_SEGMENTS)))
  for (const { fileSystem } of replicas) fileSystem.flipBit(LOG_FILE, 80)
  const [fixture, other] = replicas as [LogFixture, LogFixture]
  assert.equal(await openAndRead(fixture, repairFrom([other, null]).repair, SMALL_SEGMENTS), 'waiting')
  assert.equal(await openAndRead(fixture, repairFrom([other, other]).repair, SMALL_SEGMENTS), 'no-copy')
})

test('a truncation just after a corrupt batch waits for its repair', async () => {
  const source = await replicaWith(sampleBatches(), ONE_SEGMENT)
  const fixture = await replicaWith(sampleBatches(), SMALL_SEGMENTS)
  const { repair } = repairFrom([source])
  const log: PartitionLog = await fixture.open(SMALL_SEGMENTS, {
    listener: { repair: async (error) => (await repair.attempt(log.repairTarget(error), false, error)) === 'repaired' },
  })
  fixture.fileSystem.flipBit(LOG_FILE, sampleBatches()[0]!.length + 10)
  await log.truncateTo(toOffset(4))
  assert.ok(bytesOf(fixture).equals(Buffer.concat(sampleBatches().slice(0, 2))))
})
