import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { PAUSE_MS_MIN } from './shared-sync-policy.ts'
import { SHARED_COUNT_MIN, SHARED_TIMEOUT_MS, type Sync, SyncQueue } from './sync-queue.ts'

interface Running {
  end(): void
  fail(error: Error): void
}

/** Syncs that end when the test says so. Requests of the same name use the same descriptor. */
function open(separateCountMax = 4, sharedCountMin = SHARED_COUNT_MIN) {
  const clock = new ManualClock()
  const separate: (Running & { readonly name: string })[] = []
  const shared: (Running & { refuse(): void })[] = []
  const syncAll = (): Promise<boolean> =>
    new Promise((resolve, reject) =>
      shared.push({ end: () => resolve(true), refuse: () => resolve(false), fail: reject }),
    )
  const logged: object[] = []
  const log = (fields: object): void => void logged.push(fields)
  const queue = new SyncQueue({ separateCountMax, sharedCountMin, syncAll, clock, logger: { info: log, warn: log } })
  const descriptors = new Map<string, Sync>()
  const outcomes: string[] = []
  const request = (name: string): void => {
    const sync =
      descriptors.get(name) ?? queue.register(() => new Promise((end, fail) => separate.push({ name, end, fail })))
    descriptors.set(name, sync)
    sync().then(
      () => outcomes.push(name),
      (error: Error) => outcomes.push(`${name}: ${error.message}`),
    )
  }
  /** Completes all separate syncs, including those that begin meanwhile. Those of `lost` fail. */
  const endSeparate = async (...lost: string[]): Promise<void> => {
    await nextTurn()
    for (const { name, end, fail } of separate) {
      if (lost.includes(name)) fail(new Error('EIO'))
      else end()
      await nextTurn()
    }
  }
  return { clock, separate, shared, outcomes, logged, request, endSeparate }
}

const names = (count: number, prefix = ''): string[] => Array.from({ length: count }, (_, index) => prefix + index)

test('a few files are synced separately, in order, up to the concurrency limit', async () => {
  const { separate, shared, outcomes, request } = open(2)
  for (const name of names(5)) request(name)
  assert.equal(separate.length, 2)
  separate[1]!.end()
  await nextTurn()
  assert.equal(separate.length, 3)
  for (let index = 0; index < 5; index++) {
    separate[index]!.end()
    await nextTurn()
  }
  assert.deepEqual(outcomes, ['1', '0', '2', '3', '4'])
  assert.equal(shared.length, 0)
})

test('many waiting requests share one sync, and those that arrive during it share the next one', async () => {
  const { separate, shared, outcomes, request } = open(1)
  const first = names(SHARED_COUNT_MIN + 1, 'a')
  for (const name of first) request(name)
  assert.deepEqual([separate.length, shared.length], [1, 1])
  const second = names(SHARED_COUNT_MIN, 'b')
  for (const name of second) request(name)
  await nextTurn()
  assert.deepEqual([outcomes, shared.length], [[], 1])
  shared[0]!.end()
  await nextTurn()
  assert.deepEqual(outcomes, first.slice(1))
  assert.equal(shared.length, 2)
  shared[1]!.end()
  separate[0]!.end()
  await nextTurn()
  assert.deepEqual(outcomes.toSorted(), [...first, ...second].toSorted())
  assert.equal(separate.length, 1)
})

test('for half a second after a large shared sync, even a few requests in one turn share a sync', async () => {
  const { clock, separate, shared, outcomes, request } = open(1)
  for (const name of names(SHARED_COUNT_MIN + 1)) request(name)
  separate[0]!.end()
  shared[0]!.end()
  await nextTurn()
  outcomes.length = 0
  await clock.advance(400)
  for (const name of names(3)) request(name)
  await nextTurn()
  assert.deepEqual([separate.length, shared.length], [1, 2])
  request('during')
  shared[1]!.end()
  await nextTurn()
  assert.deepEqual(outcomes, names(3))
  await clock.advance(100)
  shared[2]!.end()
  await nextTurn()
  assert.equal(outcomes.at(-1), 'during')
  request('later')
  assert.deepEqual([separate.length, shared.length], [2, 3])
})

test('a failed shared sync fails only the files whose separate sync confirms the error', async () => {
  const { shared, outcomes, logged, request, endSeparate } = open(1, 2)
  for (const name of ['first', 'healthy', 'lost', 'later']) request(name)
  const error = new Error('EIO')
  shared[0]!.fail(error)
  await endSeparate('lost')
  assert.deepEqual(outcomes, ['first', 'healthy', 'lost: EIO', 'later'])
  assert.equal(shared.length, 1)
  assert.deepEqual(logged, [{ err: error }, { reason: 'failed', durationMs: 0, pauseMs: PAUSE_MS_MIN }])
})

test('each request gets a separate sync when the shared one times out or is not available', async () => {
  for (const isLate of [true, false]) {
    const { clock, separate, shared, outcomes, request, endSeparate } = open(1, 2)
    for (const name of names(3)) request(name)
    await endSeparate()
    assert.deepEqual(outcomes, ['0'])
    if (isLate) await clock.advance(SHARED_TIMEOUT_MS)
    else shared[0]!.refuse()
    await endSeparate()
    assert.deepEqual([outcomes, separate.length], [names(3), 3])
  }
})

test('requests that queued up behind a hanging disk do not share the sync that follows its late error', async () => {
  const { clock, shared, outcomes, logged, request, endSeparate } = open(1, 2)
  for (const name of names(3)) request(name)
  await clock.advance(16_000)
  for (const name of ['3', '4']) request(name)
  const error = new Error('EIO')
  shared[0]!.fail(error)
  await endSeparate(...names(5))
  assert.equal(shared.length, 1)
  assert.deepEqual(
    outcomes,
    names(5).map((name) => `${name}: EIO`),
  )
  assert.deepEqual(logged.at(-1), { err: error })
})

for (const ending of ['fails', 'is abandoned and fails', 'is abandoned and succeeds']) {
  test(`after a shared sync that ${ending}, a descriptor shares only after a separate sync`, async () => {
    const { clock, separate, shared, outcomes, request, endSeparate } = open(1, 1)
    request('idle')
    shared[0]!.end()
    await nextTurn()
    request('busy')
    if (ending !== 'fails') await clock.advance(SHARED_TIMEOUT_MS)
    if (ending.endsWith('fails')) shared[1]!.fail(new Error('EIO'))
    else shared[1]!.end()
    await endSeparate()
    await clock.advance(3_600_000)
    outcomes.length = 0
    for (const name of ['idle', 'reopened']) request(name)
    await endSeparate('reopened')
    assert.deepEqual([outcomes, shared.length], [['idle', 'reopened: EIO'], 2])
    request('idle')
    assert.deepEqual([separate.length, shared.length], [3, 3])
  })
}

test('a separate sync that began before the abandoned one ended does not confirm its file', async () => {
  const { clock, separate, shared, request, endSeparate } = open(1, 1)
  request('file')
  await clock.advance(SHARED_TIMEOUT_MS)
  await nextTurn()
  assert.equal(separate.length, 1)
  shared[0]!.fail(new Error('EIO'))
  await endSeparate()
  await clock.advance(PAUSE_MS_MIN)
  request('file')
  assert.deepEqual([separate.length, shared.length], [2, 1])
})

test('a file that needs a separate sync does not wait for the shared syncs of others', async () => {
  const { clock, shared, outcomes, request, endSeparate } = open(1, 1)
  request('confirmed')
  shared[0]!.fail(new Error('EIO'))
  await endSeparate()
  await clock.advance(PAUSE_MS_MIN)
  outcomes.length = 0
  for (const name of ['confirmed', 'a', 'b']) request(name)
  await endSeparate()
  assert.deepEqual([outcomes, shared.length], [['a', 'b'], 2])
})

test('sharing pauses when it is slower than separate syncs, and is tried again later', async () => {
  const { clock, shared, outcomes, request, endSeparate } = open(1, 2)
  for (const name of names(3)) request(name)
  await endSeparate()
  await clock.advance(1000)
  shared[0]!.end()
  await nextTurn()
  assert.deepEqual(outcomes, names(3))
  for (const name of names(3)) request(name)
  await endSeparate()
  assert.deepEqual([outcomes.length, shared.length], [6, 1])
  await clock.advance(PAUSE_MS_MIN)
  for (const name of names(3)) request(name)
  assert.equal(shared.length, 2)
})
