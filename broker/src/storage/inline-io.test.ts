import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InlineIo } from './inline-io.ts'

/** Calls of a given duration, on a clock that only they advance. */
function setUp(): {
  call: (name: string, ms: number) => Promise<string>
  endTurn: () => void
  wait: (ms: number) => void
} {
  let nowMs = 0
  let next: (() => void)[] = []
  const quick = new InlineIo({ nowMs: () => nowMs, nextTurn: (task) => next.push(task) })
  const call = (name: string, ms: number): Promise<string> =>
    quick.run(
      () => {
        nowMs += ms
        return `${name} at once`
      },
      async () => `${name} in the pool`,
    )
  const endTurn = (): void => {
    const tasks = next
    next = []
    for (const task of tasks) task()
  }
  return {
    call,
    endTurn,
    wait: (ms) => {
      nowMs += ms
    },
  }
}

test('calls run synchronously until one is slow, and again after a pause', async () => {
  const { call, endTurn, wait } = setUp()
  assert.equal(await call('first', 0.01), 'first at once')
  assert.equal(await call('slow', 8), 'slow at once')
  assert.equal(await call('next', 0.01), 'next in the pool')
  endTurn()
  wait(50)
  assert.equal(await call('last', 0.01), 'last at once')
})

test('once a turn of the event loop exceeds its budget, further calls run in later turns, in order', async () => {
  const { call, endTurn } = setUp()
  const done: string[] = []
  for (let i = 1; i <= 12; i++) void call(`${i}`, 2).then(() => done.push(`${i}`))
  await settled()
  assert.deepEqual(done, ['1', '2', '3', '4', '5'])
  endTurn()
  await settled()
  assert.equal(done.length, 10)
  void call('13', 2).then(() => done.push('13'))
  endTurn()
  await settled()
  assert.deepEqual(done.slice(10), ['11', '12', '13'])
  endTurn()
})

test('the error of a call is passed on', async () => {
  const quick = new InlineIo({ nextTurn: () => undefined })
  const failing = (): never => {
    throw new Error('no room')
  }
  await assert.rejects(
    quick.run(failing, async () => undefined),
    /no room/,
  )
})

async function settled(): Promise<void> {
  for (let i = 0; i < 5; i++) await Promise.resolve()
}

test('after a write has blocked, writes and calls avoid the main thread for a multiple of that time', async () => {
  let nowMs = 0
  const io = new InlineIo({ nowMs: () => nowMs, nextTurn: () => undefined })
  const write = (ms: number): void =>
    io.timeWrite(() => {
      nowMs += ms
    })
  write(20)
  assert.equal(io.writesBlock, false)
  write(100)
  const where = io.run(
    () => 'at once',
    async () => 'in the pool',
  )
  assert.equal(await where, 'in the pool')
  nowMs += 4999
  assert.equal(io.writesBlock, true)
  nowMs += 1
  assert.equal(io.writesBlock, false)
})

test('while the disk is expected to block, no call runs on the main thread', async () => {
  let nowMs = 0
  const io = new InlineIo({ nowMs: () => nowMs, nextTurn: (task) => queueMicrotask(task) })
  const where = (): Promise<string> =>
    io.run(
      () => 'at once',
      async () => 'in the pool',
    )
  io.expectBlocking(1000)
  assert.deepEqual([await where(), io.writesBlock], ['in the pool', true])
  nowMs = 1000
  assert.deepEqual([await where(), io.writesBlock], ['at once', false])
})

test('a slightly late call moves later ones to the pool only if the process has read from a disk', async () => {
  let nowMs = 0
  let readCount = 0
  const io = new InlineIo({ diskReadMs: 0.4, diskReadCount: () => readCount, nowMs: () => nowMs, nextTurn: () => {} })
  const call = (reads: number): Promise<string> =>
    io.run(
      () => {
        nowMs += 1
        readCount += reads
        return 'at once'
      },
      async () => 'in the pool',
    )
  assert.deepEqual([await call(0), await call(8), await call(0)], ['at once', 'at once', 'in the pool'])
})
