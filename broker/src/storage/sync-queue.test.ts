import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ManualClock } from '../testing/manual-clock.ts'
import { SHARED_COUNT_MIN, SyncQueue } from './sync-queue.ts'

interface Running {
  end(): void
  fail(error: Error): void
}

/** Syncs that end when the test says so. */
function open(ownCountMax = 4) {
  const clock = new ManualClock()
  const own: Running[] = []
  const shared: (Running & { refuse(): void })[] = []
  const begin = (list: Running[]): Promise<void> =>
    new Promise((resolve, reject) => list.push({ end: resolve, fail: reject }))
  const syncAll = (): Promise<boolean> =>
    new Promise((resolve, reject) =>
      shared.push({ end: () => resolve(true), refuse: () => resolve(false), fail: reject }),
    )
  const queue = new SyncQueue({ ownCountMax, syncAll, clock })
  const outcomes: string[] = []
  const request = (name: string): void => {
    queue
      .run(() => begin(own))
      .then(
        () => outcomes.push(name),
        (error: Error) => outcomes.push(`${name}: ${error.message}`),
      )
  }
  return { clock, own, shared, outcomes, request }
}

const names = (count: number, prefix = ''): string[] => Array.from({ length: count }, (_, index) => prefix + index)

test('a few files are synced by themselves, in order, as many at a time as allowed', async () => {
  const { own, shared, outcomes, request } = open(2)
  for (const name of names(5)) request(name)
  assert.equal(own.length, 2)
  own[1]!.end()
  await nextTurn()
  assert.equal(own.length, 3)
  for (let index = 0; index < 5; index++) {
    own[index]!.end()
    await nextTurn()
  }
  assert.deepEqual(outcomes, ['1', '0', '2', '3', '4'])
  assert.equal(shared.length, 0)
})

test('many that wait share one sync, and those that come while it runs share the next one', async () => {
  const { own, shared, outcomes, request } = open(1)
  const first = names(SHARED_COUNT_MIN + 1, 'a')
  for (const name of first) request(name)
  assert.deepEqual([own.length, shared.length], [1, 1])
  const second = names(SHARED_COUNT_MIN, 'b')
  for (const name of second) request(name)
  await nextTurn()
  assert.deepEqual([outcomes, shared.length], [[], 1])
  shared[0]!.end()
  await nextTurn()
  assert.deepEqual(outcomes, first.slice(1))
  assert.equal(shared.length, 2)
  shared[1]!.end()
  own[0]!.end()
  await nextTurn()
  assert.deepEqual(outcomes.toSorted(), [...first, ...second].toSorted())
  assert.equal(own.length, 1)
})

test('for half a second after many have shared a sync, the few of one turn share one too', async () => {
  const { clock, own, shared, outcomes, request } = open(1)
  for (const name of names(SHARED_COUNT_MIN + 1)) request(name)
  own[0]!.end()
  shared[0]!.end()
  await nextTurn()
  outcomes.length = 0
  await clock.advance(400)
  for (const name of names(3)) request(name)
  await nextTurn()
  assert.deepEqual([own.length, shared.length], [1, 2])
  request('during')
  shared[1]!.end()
  await nextTurn()
  assert.deepEqual(outcomes, names(3))
  await clock.advance(100)
  shared[2]!.end()
  await nextTurn()
  assert.equal(outcomes.at(-1), 'during')
  request('later')
  assert.deepEqual([own.length, shared.length], [2, 3])
})

test('a shared sync that fails fails all that wait for it, and nobody shares for a while', async () => {
  const { clock, own, shared, outcomes, request } = open(1)
  for (const name of names(SHARED_COUNT_MIN + 1)) request(name)
  request('later')
  shared[0]!.fail(new Error('EIO'))
  await nextTurn()
  assert.deepEqual(
    outcomes,
    names(SHARED_COUNT_MIN + 1)
      .slice(1)
      .map((name) => `${name}: EIO`),
  )
  for (const name of names(SHARED_COUNT_MIN)) request(name)
  assert.equal(shared.length, 1)
  await clock.advance(10_000)
  request('last')
  assert.equal(shared.length, 2)
  assert.equal(own.length, 1)
})

test('each gets a sync of its own when the shared one takes too long or cannot be done', async () => {
  for (const isLate of [true, false]) {
    const { clock, own, shared, outcomes, request } = open(100)
    for (const name of names(100, 'own')) request(name)
    for (const name of names(SHARED_COUNT_MIN)) request(name)
    assert.equal(shared.length, 1)
    for (const { end } of own) end()
    await nextTurn()
    assert.equal(outcomes.length, 100)
    if (isLate) await clock.advance(3000)
    else shared[0]!.refuse()
    await nextTurn()
    assert.equal(own.length, 100 + SHARED_COUNT_MIN)
    for (const { end } of own) end()
    await nextTurn()
    assert.deepEqual(outcomes.slice(100), names(SHARED_COUNT_MIN))
  }
})
