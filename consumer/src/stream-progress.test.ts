import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StreamProgress } from './stream-progress.ts'

test('a stream is busy while data arrives; a partition is overdue once all data that could precede it has arrived', () => {
  const progress = new StreamProgress<{ receivedBytes: number }, object>()
  const [busy, idle] = [{ receivedBytes: 0 }, { receivedBytes: 0 }]
  const partition = {}
  progress.busyStreams([busy, idle])
  let seconds = 0
  do {
    busy.receivedBytes += 1_000_000
    idle.receivedBytes += 100
    assert.deepEqual([...progress.busyStreams([busy, idle])], [busy])
    seconds++
  } while (progress.mayBeQueuedBehind(busy, partition) && seconds < 100)
  assert.ok(seconds > 8 && seconds < 15, `${seconds} MB`)
  progress.clear(partition)
  assert.ok(progress.mayBeQueuedBehind(busy, partition))
})
