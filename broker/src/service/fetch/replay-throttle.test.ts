import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytesOf, openFetchStream, REPLAY } from '../../testing/clients/fetch-stream.ts'

test('a replay is sent in small pieces, and no faster than the limit', async () => {
  const { partition, request, runPending, advanceClock } = openFetchStream({ replayBytesPerSecond: 1_000_000 })
  partition('a', 10_000).batchBytes = 1_000
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 8e6, readClass: REPLAY }] })
  const first = await runPending()
  assert.ok(
    first.every(({ recordBatches }) => (recordBatches?.length ?? 0) <= 256 * 1024),
    'no read is large',
  )
  // The allowance of 100 ms, exceeded by at most one read.
  assert.ok(bytesOf(first) <= 100_000 + 256 * 1024, `${bytesOf(first)} bytes in the first burst`)
  assert.equal(bytesOf(await runPending()), 0)
  let sent = bytesOf(first)
  for (let ms = 0; ms < 2_000; ms += 10) {
    advanceClock(10)
    sent += bytesOf(await runPending())
  }
  assert.ok(sent > 1_900_000 && sent < 2_500_000, `${sent} bytes in 2 seconds`)
})

test('a replay waits for live reads in flight, but not indefinitely', async () => {
  const { partition, request, runPending, advanceClock } = openFetchStream()
  const live = partition('live', 10)
  const old = partition('old', 10)
  let release = (): void => undefined
  const held = new Promise<void>((resolve) => {
    release = resolve
  })
  const read = live.read.bind(live)
  live.read = async (offset, maxBytes) => {
    await held
    return read(offset, maxBytes)
  }
  request({ starts: [{ handle: 1, topic: 'live', offset: 0, creditBytes: 1e6 }] })
  await runPending()
  request({ starts: [{ handle: 2, topic: 'old', offset: 0, creditBytes: 500, readClass: REPLAY }] })
  await runPending()
  assert.equal(old.readCount, 0)
  advanceClock(50)
  assert.equal(bytesOf(await runPending()), 500, 'one replay read proceeds anyway')
  request({ credits: [{ handle: 2, bytes: 500 }] })
  assert.equal(bytesOf(await runPending()), 0)
  release()
  assert.equal(bytesOf(await runPending()), 1_500)
})

test('the lower replay limit applies only while the broker has writes', async () => {
  const { partition, request, runPending, advanceClock, clock } = openFetchStream({
    replayBytesPerSecondUnderLoad: 1_000_000,
  })
  partition('a', 100_000).batchBytes = 1_000
  let handle = 0
  const sentIn = async (ms: number, isWriting: boolean): Promise<number> => {
    let sent = 0
    for (let passedMs = 0; passedMs < ms; passedMs += 10) {
      if (isWriting) clock.writeCount++
      if (passedMs % 500 === 0) {
        request({ starts: [{ handle: ++handle, topic: 'a', offset: 0, creditBytes: 4e6, readClass: REPLAY }] })
      }
      advanceClock(10)
      sent += bytesOf(await runPending())
      if (passedMs % 500 === 490) request({ stops: [{ handle }] })
    }
    return sent
  }
  assert.equal(await sentIn(1_000, false), 8_000_000, 'without writes the whole credit is used')
  const beside = await sentIn(2_000, true)
  assert.ok(beside > 1_800_000 && beside < 2_600_000, `${beside} bytes in 2 seconds`)
  // The last write is noticed only by the next read.
  await sentIn(10, false)
  request({ stops: [{ handle }] })
  advanceClock(1_000)
  assert.equal(await sentIn(1_000, false), 8_000_000)
})

test('a replay that is stopped, or whose call ends, blocks no other', async () => {
  const { partition, request, runPending, advanceClock, call } = openFetchStream({ replayBytesPerSecond: 1_000 })
  const log = partition('a', 1_000)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1e5, readClass: REPLAY }] })
  assert.equal(bytesOf(await runPending()), 100_000, 'the first read may exceed the limit')
  request({ starts: [{ handle: 2, topic: 'a', offset: 0, creditBytes: 1e5, readClass: REPLAY }] })
  await runPending()
  request({ stops: [{ handle: 2 }] })
  await runPending()
  advanceClock(200_000)
  assert.equal(bytesOf(await runPending()), 0)
  request({ starts: [{ handle: 3, topic: 'a', offset: 0, creditBytes: 1e5, readClass: REPLAY }] })
  assert.equal(bytesOf(await runPending()), 100_000)
  request({ credits: [{ handle: 1, bytes: 1e5 }] })
  await runPending()
  const { readCount } = log
  call.disconnect()
  advanceClock(200_000)
  await runPending()
  assert.equal(log.readCount, readCount)
})
