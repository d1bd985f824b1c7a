/** Journals whose entries follow a segment roll. The files are built directly, so that each state is exact. */
import assert from 'node:assert/strict'
import {
  decodeLogCheckpoint,
  encodeJournalFrame,
  encodeJournalHeader,
  encodeLogCheckpoint,
  JOURNAL_BLOCK_BYTES,
  type LogCheckpoint,
} from '@stratalog/proto/segment-files'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { segmentFilePath } from '../../../log/file-names.ts'
import { dumpSegment } from '../../../log/segment-dump.ts'
import { verifySegment } from '../../../log/segment-verify.ts'
import { keyedBatch } from '../../../testing/batches.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { readAll } from '../../../testing/log-model.ts'
import { JOURNAL_PATH, SimulatedHost, TOPICS_DIRECTORY } from './simulated-host.ts'

export const LOG: string = `${TOPICS_DIRECTORY}/a-0`
const random = seededRandom(2)
const BATCH_BYTES = batchAt(0).length

function batchAt(baseOffset: number): Buffer {
  return keyedBatch({ baseOffset, records: [{ key: null, value: `value ${baseOffset}` }] })
}

function batchesBelow(end: number): Buffer {
  return Buffer.concat(Array.from({ length: end }, (_, offset) => batchAt(offset)))
}

function checkpointOf(disk: FakeFileSystem): LogCheckpoint {
  return decodeLogCheckpoint(disk.contentOf(`${LOG}/log-checkpoint`))!
}

export async function start(disk: FakeFileSystem): Promise<SimulatedHost> {
  const host = new SimulatedHost(disk, { random, prepare: async () => false })
  await host.journal.start()
  return host
}

/**
 * Returns a disk whose log has the offsets 0 and 1 in its first segment, and whose journal has one frame per entry.
 * @param entries each as its offset and the base offset of its segment; null is a lost frame.
 * @param isRolled whether the checkpoint's scan segment begins at offset 2.
 */
export async function diskWith(
  entries: readonly ([number, number] | null)[],
  isRolled = false,
): Promise<FakeFileSystem> {
  const disk = new FakeFileSystem()
  await disk.makeDirectory(TOPICS_DIRECTORY)
  const log = await (await start(disk)).open(LOG)
  log.append([batchAt(0), batchAt(1)])
  await log.flush()
  if (isRolled) await log.roll()
  await log.close()
  const [id, token] = ['01'.repeat(8), checkpointOf(disk).journalToken!]
  const frames = entries.map((entry, index) => {
    const block = Buffer.alloc(JOURNAL_BLOCK_BYTES)
    if (entry === null) return block
    const [offset, baseOffset] = entry
    const header = { start: index * block.length, liveStart: 0, sizeBytes: block.length }
    const position = (offset - baseOffset) * BATCH_BYTES
    return encodeJournalFrame(block, id, header, [
      { token, position, batches: [batchAt(offset)], sizeBytes: BATCH_BYTES },
    ])
  })
  const header = encodeJournalHeader({ id, capacityBytes: frames.length * JOURNAL_BLOCK_BYTES })
  await disk.writeFileAtomic(JOURNAL_PATH, Buffer.concat([header, ...frames]))
  return disk.crash({ keep: 'all' })
}

/** Asserts that tools and recovery find the offsets below `end`, also after a power loss at any step of the replay. */
async function assertRecovered(disk: FakeFileSystem, end: number): Promise<void> {
  const dumped: number[] = []
  for await (const entry of dumpSegment(LOG, { fileSystem: disk }))
    if (entry.kind === 'batch') dumped.push(entry.header.baseOffset)
  assert.deepEqual(dumped, [...Array(end).keys()])
  const cuts: FakeFileSystem[] = []
  disk.onMutation = (seed) => cuts.push(disk.crash({ keep: 'none' }), disk.crash({ keep: 'random', seed }), disk.kill())
  await start(disk)
  for (const cut of [...cuts, disk.kill()]) {
    await start(cut)
    const log = await (await start(cut.crash({ keep: 'none' }))).open(LOG)
    assert.deepEqual(await readAll(log), batchesBelow(end))
  }
}

const TWO_ROLLS: [number, number][] = [
  [1, 0],
  [2, 0],
  [3, 3],
  [4, 3],
  [5, 5],
]

export const ROLL_SCENARIOS: Readonly<Record<string, () => Promise<void>>> = {
  async 'segments that only the journal has are shown and created'() {
    const disk = await diskWith(TWO_ROLLS)
    const { problems, segments } = await verifySegment(LOG, { fileSystem: disk })
    assert.deepEqual(problems, [])
    assert.deepEqual(
      segments.map(({ endOffset }) => endOffset),
      [3, 5, 6],
    )
    await assertRecovered(disk, 6)
  },

  async 'an entry belongs to a later segment whose first write bypassed the journal'() {
    const disk = await diskWith([
      [2, 0],
      [4, 3],
    ])
    await disk.writeFileAtomic(segmentFilePath(LOG, 3, 'log'), batchAt(3))
    await assertRecovered(disk, 5)
  },

  async 'the name of a later segment is synced before the journal is deleted, even if its file exists'() {
    const disk = await diskWith([[2, 2]])
    await (await disk.open(segmentFilePath(LOG, 2, 'log'), { create: true })).close()
    const operations: string[] = []
    disk.onMutation = (_number, operation) => operations.push(operation)
    await start(disk)
    assert.match(operations.join(), new RegExp(`syncdir ${LOG},.*remove ${JOURNAL_PATH}`))
  },

  async 'the empty file of a failed roll gets no entries'() {
    const disk = await diskWith([
      [2, 0],
      [3, 0],
    ])
    await disk.writeFileAtomic(segmentFilePath(LOG, 2, 'log'), Buffer.alloc(0))
    await assertRecovered(disk, 4)
  },

  async 'entries of a sealed segment are skipped'() {
    const disk = await diskWith(
      [
        [0, 0],
        [1, 0],
        [2, 2],
      ],
      true,
    )
    await assertRecovered(disk.kill(), 3)
    const checkpoint = { ...checkpointOf(disk), sealed: [], logStartOffset: 2 }
    await disk.writeFileAtomic(`${LOG}/log-checkpoint`, encodeLogCheckpoint(checkpoint))
    await disk.remove(segmentFilePath(LOG, 0, 'log'))
    await start(disk)
    assert.equal(await disk.exists(segmentFilePath(LOG, 0, 'log')), false)
  },

  async 'a missing scan segment is reported'() {
    const disk = await diskWith(TWO_ROLLS)
    await disk.remove(segmentFilePath(LOG, 0, 'log'))
    await assert.rejects((await start(disk)).open(LOG), /the file is missing/)
  },

  async 'entries of a segment whose first frame is lost do not overwrite the one before'() {
    const disk = await diskWith([null, [3, 2], [4, 2]])
    await start(disk)
    assert.deepEqual(disk.contentOf(segmentFilePath(LOG, 0, 'log')).subarray(0, 2 * BATCH_BYTES), batchesBelow(2))
  },

  async 'a log whose recovery removes a journaled segment takes a new token'() {
    const disk = await diskWith([[2, 2]])
    const before = checkpointOf(disk).journalToken
    const remove = disk.remove.bind(disk)
    disk.remove = (path) => (path === JOURNAL_PATH ? Promise.reject(new Error('EIO')) : remove(path))
    const host = await start(disk)
    await remove(segmentFilePath(LOG, 2, 'log'))
    assert.equal((await host.open(LOG)).logEndOffset, 2)
    assert.notEqual(checkpointOf(disk).journalToken, before)
  },
}
