import assert from 'node:assert/strict'
import { test } from 'node:test'
import { iterateBatches } from '@stratalog/proto/records'
import { COMPACTED_DIRECTORY, CompactedLog } from '../../testing/compacted-log.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { readAll } from '../../testing/log-model.ts'
import { CompactionThread } from './compaction-thread.ts'

async function filled(disk: FakeFileSystem): Promise<CompactedLog> {
  const subject = await CompactedLog.open(disk, undefined, { segmentBytesMax: 200_000 })
  for (let index = 0; index < 400; index++) {
    const records = [0, 1, 2, 3].map((add) => ({ key: `key ${(index * 7 + add) % 50}`, value: 'v'.repeat(300) }))
    subject.push(records, 1, index % 2 === 0 ? 'gzip' : 'none')
  }
  await subject.log.flush()
  return subject
}

test('the thread gives the same results as the inline engine', async () => {
  const thread = CompactionThread.create()!
  const [inThread, inline] = [await filled(new FakeFileSystem()), await filled(new FakeFileSystem())]
  const reports = [await inThread.compact({ engine: thread }), await inline.compact()]
  assert.deepEqual(reports[0], reports[1])
  assert.ok(reports[0]!.replacedCount > 0)
  assert.ok((await readAll(inThread.log)).equals(await readAll(inline.log)))
  await inThread.check()
  // The next round starts a new thread; without a thread `end` does nothing.
  await thread.close()
  await inThread.log.roll()
  await inThread.compact({ engine: thread })
  await inThread.check()
  await thread.close()
  await thread.close()
})

test('the thread reports corruption as a ChunkFault and accepts further requests', async () => {
  const thread = CompactionThread.create()!
  const disk = new FakeFileSystem()
  const subject = await filled(disk)
  await subject.log.close()
  const path = `${COMPACTED_DIRECTORY}/00000000000000000000.log`
  disk.flipBit(path, 150)
  const reopened = await CompactedLog.open(disk, subject.model, { segmentBytesMax: 200_000 })
  await assert.rejects(reopened.compact({ engine: thread }), { code: 'LOG_SEGMENT_CORRUPT' })
  disk.flipBit(path, 150)
  await reopened.compact({ engine: thread })
  await reopened.check()
  await thread.close()
})

test('the thread removes aborted records, keeps earlier records of their keys, and merges empty batches', async () => {
  const thread = CompactionThread.create()!
  const subject = await CompactedLog.open(new FakeFileSystem(), undefined, { segmentBytesMax: 200_000 })
  const { log } = subject
  subject.push([{ key: 'k', value: 'committed' }])
  subject.pushTransactional(7, 0, [{ key: 'k', value: 'aborted' }])
  subject.pushMarker({ producerId: 7, producerEpoch: 1, isCommit: false, firstOffset: 1 })
  subject.push([{ key: 'l', value: 'last' }])
  for (const batchCount of [4, 3]) {
    await log.flush()
    await log.roll()
    await subject.compact({ engine: thread })
    const content = await readAll(log)
    const text = content.toString('latin1')
    assert.deepEqual([text.includes('committed'), text.includes('aborted')], [true, false])
    assert.equal([...iterateBatches(content)].filter(({ header }) => header.baseOffset < 4).length, batchCount)
    subject.push([{ key: 'l', value: 'later' }])
  }
  await thread.close()
})
