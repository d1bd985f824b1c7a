/** A flipped bit in any byte of a batch header is reported as corruption, and a torn write is not. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RECORD_BATCH_OVERHEAD_BYTES, RecordBatchBuilder } from '@stratalog/proto/records'
import { IS_DEEP } from '@stratalog/test-support'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'
import { dumpSegment, type SegmentDumpEntry } from './segment-dump.ts'
import { verifySegment } from './segment-verify.ts'

const DIRECTORY = '/data/t-0'
const FILE = `${DIRECTORY}/00000000000000000000.log`
const EPOCH_BYTES = { first: 12, last: 15 }

type State = 'closed' | 'killed' | 'segment file only'

/**
 * One segment of four batches.
 * @returns the position of each.
 */
async function written(state: State): Promise<{ readonly disk: FakeFileSystem; readonly positions: number[] }> {
  const disk = new FakeFileSystem()
  await disk.makeDirectory('/data')
  const log = await PartitionLog.open({
    directory: DIRECTORY,
    fileSystem: disk,
    config: DEFAULT_LOG_CONFIG,
    flusher: new Semaphore(8),
    openFiles: new OpenFileCache({ fileSystem: disk }),
    clock: { ...SYSTEM_CLOCK, nowMs: () => 1 },
  })
  const positions = [0]
  log.append([leaderChangeBatch(0, 1)])
  for (let index = 0; index < 3; index++) {
    await log.flush()
    positions.push(disk.contentOf(FILE).length)
    log.append([dataBatch({ baseOffset: log.logEndOffset, recordCount: 2, valueBytes: 60 })])
  }
  await log.flush()
  if (state !== 'killed') await log.close()
  if (state === 'segment file only') for (const path of disk.paths) if (path !== FILE) await disk.remove(path)
  return { disk, positions }
}

async function dump(fileSystem: FakeFileSystem): Promise<SegmentDumpEntry[]> {
  const entries: SegmentDumpEntry[] = []
  for await (const entry of dumpSegment(FILE, { fileSystem })) entries.push(entry)
  return entries
}

function isFlagged(entry: SegmentDumpEntry): boolean {
  return entry.kind === 'corrupt' || (entry.kind === 'batch' && (!entry.crcMatches || entry.headerFault !== null))
}

for (const state of ['closed', 'killed', 'segment file only'] as const) {
  test(`verify and dump report a flipped bit in every header byte (${state})`, async () => {
    const { disk, positions } = await written(state)
    assert.deepEqual((await verifySegment(FILE, { fileSystem: disk })).problems, [])
    assert.equal((await dump(disk)).some(isFlagged), false)
    for (const position of positions) {
      for (let byte = 0; byte < RECORD_BATCH_OVERHEAD_BYTES; byte++) {
        const isEpoch = byte >= EPOCH_BYTES.first && byte <= EPOCH_BYTES.last
        // Without the checkpoint, an epoch that does not go back is as plausible as the original.
        if (isEpoch && state === 'segment file only') continue
        const isOutsideCrc = byte <= EPOCH_BYTES.last + 1
        for (const bit of IS_DEEP || isOutsideCrc ? [0, 1, 2, 3, 4, 5, 6, 7] : [byte % 8]) {
          const where = `bit ${bit} of byte ${byte} of the batch at ${position}`
          disk.flipBit(FILE, position + byte, bit)
          for (const path of [FILE, DIRECTORY]) {
            const { sound, segments } = await verifySegment(path, { fileSystem: disk })
            assert.equal(sound, false, `${path}: ${where}`)
            assert.notEqual(segments[0]!.problems.length, 0, `${path}: ${where}`)
          }
          const entries = await dump(disk)
          assert.ok(entries.some(isFlagged), where)
          assert.ok(!entries.some(({ kind }) => kind === 'incomplete'), where)
          const listed = entries.flatMap((entry) => (entry.kind === 'batch' ? [entry.position] : []))
          for (const other of positions) assert.ok(other === position || listed.includes(other), where)
          disk.flipBit(FILE, position + byte, bit)
        }
      }
    }
  })
}

test('a torn write is not corruption, wherever it ends and even if a record in it contains a batch', async () => {
  const { disk } = await written('killed')
  const builder = new RecordBatchBuilder({ codec: 'none' })
  const value = Buffer.concat([dataBatch({ baseOffset: 100 }), Buffer.alloc(200, 'x')])
  builder.append({ key: null, value, headers: [], timestamp: 1 })
  const batch = builder.buildSync()
  batch.writeBigInt64BE(7n, 0)
  batch.writeInt32BE(1, EPOCH_BYTES.first)
  const end = disk.contentOf(FILE).length
  const file = await disk.open(FILE)
  const prefixes = Array.from({ length: batch.length - 1 }, (_, index) => batch.subarray(0, index + 1))
  for (const tail of [...prefixes, Buffer.alloc(4096)]) {
    await file.truncate(end)
    await file.write([tail], end)
    const { problems, segments } = await verifySegment(FILE, { fileSystem: disk })
    assert.deepEqual([problems, segments[0]!.incompleteBytes], [[], tail.length])
    assert.equal((await dump(disk)).at(-1)!.kind, 'incomplete')
  }
})

test('a single file that lost synced batches at its end is corrupt', async () => {
  const { disk, positions } = await written('closed')
  const file = await disk.open(FILE)
  await file.truncate(positions.at(-1)! + 70)
  const { problems } = await verifySegment(FILE, { fileSystem: disk })
  assert.match(problems[0]!.reason, /synced up to offset 7/)
  assert.equal((await dump(disk)).at(-1)!.kind, 'corrupt')
})
