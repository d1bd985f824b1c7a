import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EVICTION_MS, SessionCache } from './session-cache.ts'

const LATER_MS = EVICTION_MS + 1

class Session {
  size: number
  isClosed = false

  constructor(size: number) {
    this.size = size
  }

  close(): void {
    this.isClosed = true
  }
}

/** A cache of 3 sessions and 100 partitions, with sessions 1, 2... of these sizes from time 0. */
function cacheOf(...sizes: number[]) {
  let draws = 0
  // Draws every id twice.
  const cache = new SessionCache<Session>({ sessionCountMax: 3, partitionCountMax: 100 }, () => Math.ceil(++draws / 2))
  const sessions = sizes.map((size) => new Session(size))
  for (const session of sessions) cache.add(session, 'User:a', 0)
  const state = () => [cache.sessionCount, cache.partitionCount, cache.evictionCount]
  return { cache, sessions, state, closed: () => sessions.map(({ isClosed }) => isClosed) }
}

test('only its owner finds or closes a session', () => {
  const { cache, sessions, state } = cacheOf(5)
  cache.remove(1, 'User:b')
  assert.deepEqual([cache.get(1, 'User:b'), cache.get(1, 'User:a')], [null, sessions[0]])
  cache.remove(1, 'User:a')
  assert.deepEqual([sessions[0]!.isClosed, state()], [true, [0, 0, 0]])
})

test('a full cache protects recent sessions, and evicts the least recently used one once it is idle', () => {
  const { cache, state, closed } = cacheOf(1, 1, 1)
  assert.equal(cache.add(new Session(50), 'User:a', EVICTION_MS), null)
  cache.touch(1, 1)
  assert.notEqual(cache.add(new Session(1), 'User:a', LATER_MS + 1), null)
  assert.deepEqual(
    [closed(), state()],
    [
      [false, true, false],
      [3, 3, 1],
    ],
  )
})

test('an active session is evicted only for a larger one', () => {
  const { cache, closed } = cacheOf(20, 10, 30)
  for (const id of [1, 2, 3]) cache.touch(id, LATER_MS)
  assert.equal(cache.add(new Session(10), 'User:a', LATER_MS), null)
  assert.notEqual(cache.add(new Session(25), 'User:a', LATER_MS), null)
  assert.deepEqual(closed(), [false, true, false])
})

test('the partition limit evicts as many as needed, and none for a session that cannot fit', () => {
  const { cache, state } = cacheOf(40, 40)
  assert.equal(cache.add(new Session(101), 'User:a', LATER_MS), null)
  assert.deepEqual(state(), [2, 80, 0])
  assert.notEqual(cache.add(new Session(70), 'User:a', LATER_MS), null)
  assert.deepEqual(state(), [1, 70, 2])
})

test('a session that outgrows the partition limit is evicted', () => {
  const { cache, sessions, state, closed } = cacheOf(40, 40)
  sessions[0]!.size = 60
  assert.equal(cache.touch(1, 1), true)
  sessions[0]!.size = 61
  assert.equal(cache.touch(1, 2), false)
  assert.deepEqual(
    [closed(), state()],
    [
      [true, false],
      [1, 40, 1],
    ],
  )
})
