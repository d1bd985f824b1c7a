/** Which batches may be sent from the page cache, and what happens to them while they wait for a client. */
import assert from 'node:assert/strict'
import { closeSync, openSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { temporaryDirectory } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import type { BatchRange } from './batch-range.ts'
import { DEFAULT_LOG_CONFIG } from './log-config.ts'
import { OpenFileCache } from './open-file-cache.ts'
import { PartitionLog } from './partition-log.ts'

const KIB = 1024
const MIB = 1024 * KIB
/** The most that the imitated socket accepts at once. */
const SEND_BYTES_MAX = 50 * KIB

/** A log on the real file system, whose page cache and socket are imitated. */
async function openLog(t: TestContext, batches: readonly Buffer[]) {
  const world = { isCached: true, nowMs: 0, sent: [] as Buffer[] }
  const fileSystem = new NodeFileSystem({
    cachedPagesOf: (descriptor) => ({
      has: () => world.isCached,
      send(_socket, position, length) {
        const bytes = Buffer.alloc(Math.min(length, SEND_BYTES_MAX))
        world.sent.push(bytes)
        return readSync(descriptor, bytes, 0, bytes.length, position)
      },
    }),
  })
  const directory = join(temporaryDirectory(t), 'topic-0')
  const openFiles = new OpenFileCache({ fileSystem })
  const clock = { ...SYSTEM_CLOCK, nowMs: () => world.nowMs }
  const options = { directory, fileSystem, config: DEFAULT_LOG_CONFIG, flusher: new Semaphore(8), openFiles, clock }
  const written = await PartitionLog.open(options)
  written.append(batches)
  await written.flush()
  // A reopened log has no batches in memory.
  await written.close()
  const log = await PartitionLog.open(options)
  t.after(() => openFiles.close())
  return {
    log,
    world,
    path: join(directory, '00000000000000000000.log'),
    read: (from: number, maxBytes = 8 * MIB, skipsCrc = false) =>
      log.read(toOffset(from), log.logEndOffset, maxBytes, { skipsCrc }),
    async find(from: number, maxBytes = 8 * MIB, endOffset: number = log.logEndOffset): Promise<BatchRange | null> {
      const range = await log.findRange(toOffset(from), toOffset(endOffset), maxBytes)
      if (range !== null) t.after(() => range.release())
      return range
    },
    /** Sends the rest of a range as the socket's writer does. */
    async send(range: BatchRange, from = 0): Promise<Buffer> {
      world.sent = []
      for (let at = from + range.trySend(0, from); at < range.length; at += range.trySend(0, at)) {
        world.sent.push(await range.read(at))
        at += world.sent.at(-1)!.length
        if (at === range.length) break
      }
      return Buffer.concat(world.sent)
    },
  }
}

function plainBatches(count: number, baseOffset = 0): Buffer[] {
  return Array.from({ length: count }, (_, index) =>
    dataBatch({ baseOffset: baseOffset + index, valueBytes: 16 * KIB }),
  )
}

test('batches are sent from the page cache only after a read has checked their CRCs, and for some minutes', async (t) => {
  const batches = plainBatches(40)
  const { world, read, find, send } = await openLog(t, batches)
  assert.equal(await find(0), null)
  await read(0, 8 * MIB, true)
  assert.equal(await find(0), null)
  const { nextOffset } = await read(0, 256 * KIB)
  const range = (await find(0))!
  assert.deepEqual([range.baseOffset, range.nextOffset], [0, nextOffset])
  assert.ok((await send(range)).equals(Buffer.concat(batches.slice(0, nextOffset))))
  assert.equal(await find(nextOffset), null)
  assert.equal(await find(0, 8 * MIB, nextOffset - 1), null)
  world.nowMs += 300_000
  assert.equal(await find(0), null)
})

test('property: a range has the batches that a read would return, within its limit', async (t) => {
  const sizes = [30, 30, 30, 2 * KIB, 30, 20 * KIB, 100 * KIB, 300]
  const batches = Array.from({ length: 200 }, (_, index) =>
    dataBatch({ baseOffset: 3 * index, recordCount: 3, valueBytes: sizes[(index * index + (index >> 2)) % 8]! }),
  )
  const { read, find, send } = await openLog(t, batches)
  for (let from = 0; from < 600;) from = (await read(from, MIB)).nextOffset
  let foundCount = 0
  await fc.assert(
    fc.asyncProperty(fc.nat(599), fc.integer({ min: 1, max: 2 * MIB }), async (from, maxBytes) => {
      const range = await find(from, maxBytes)
      if (range === null) return
      foundCount++
      assert.ok(range.length <= maxBytes && range.baseOffset === from - (from % 3))
      assert.ok((await send(range)).equals(Buffer.concat(batches.slice(range.baseOffset / 3, range.nextOffset / 3))))
    }),
    { examples: [[10, MIB]] },
  )
  assert.ok(foundCount > 0)
})

test('a range ends before a control batch or a transaction', async (t) => {
  const transactional = dataBatch({ baseOffset: 21, producerId: 7, baseSequence: 0, transactional: true })
  const batches = [...plainBatches(10), leaderChangeBatch(10, 1), ...plainBatches(10, 11), transactional]
  const { read, find } = await openLog(t, [...batches, ...plainBatches(10, 22)])
  await read(0)
  const ends = await Promise.all([0, 10, 13, 21, 24].map(async (from) => (await find(from))?.nextOffset ?? null))
  assert.deepEqual(ends, [10, null, 21, null, 32])
})

test('batches that were evicted are verified again, also in the middle of a response', async (t) => {
  const batches = plainBatches(20)
  const { world, path, read, find, send } = await openLog(t, batches)
  await read(0)
  const range = (await find(0))!
  const sentBytes = range.trySend(0, 0)
  world.isCached = false
  assert.ok((await send(range, sentBytes)).equals(Buffer.concat(batches).subarray(sentBytes)))
  const descriptor = openSync(path, 'r+')
  writeSync(descriptor, Buffer.from('rot'), 0, 3, 200 * KIB)
  closeSync(descriptor)
  await assert.rejects(send(range, sentBytes), /corrupt at offset 12: CRC/)
  world.isCached = true
  assert.equal(await find(0), null)
})

test('a truncation fails a range that is being sent, and what it removes is verified again', async (t) => {
  const { log, read, find, send } = await openLog(t, plainBatches(20))
  await read(0)
  const range = (await find(0))!
  await log.truncateTo(toOffset(10))
  log.append(plainBatches(10, 10))
  await log.flush()
  await assert.rejects(send(range), /truncated/)
  assert.equal(await find(0), null)
})
