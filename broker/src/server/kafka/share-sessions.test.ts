import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { type ShareSession, ShareSessions } from './share-sessions.ts'

const topicId = 'a'.repeat(32)
const PLACE = { topicId, partition: 0 }

function opened(sessions: ShareSessions, memberId = 'm'): ShareSession {
  const session = sessions.open('g', memberId)
  assert.ok(typeof session !== 'number')
  return session
}

function add(session: ShareSession, firstOffset: number, lastOffset: number, lockedUntilMs = 100): void {
  for (let offset = firstOffset; offset <= lastOffset; offset++)
    session.add(PLACE, offset, { epoch: 7, attempt: 1, lockedUntilMs })
}

test('requests continue a session one by one, until it is closed', () => {
  const sessions = new ShareSessions()
  assert.equal(sessions.find('g', 'm', 1), KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND)
  const session = opened(sessions)
  assert.equal(sessions.find('g', 'm', 2), KAFKA_ERRORS.INVALID_SHARE_SESSION_EPOCH)
  assert.equal(sessions.find('g', 'm', 1), session)
  assert.equal(sessions.find('g', 'm', 2), session)
  assert.equal(sessions.find('g', 'm', -1), session)
  assert.equal(sessions.find('g', 'm', 3), KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND)
})

test('a session ends and releases its records when its connection closes or it is replaced', () => {
  const sessions = new ShareSessions()
  const released: number[] = []
  sessions.onEnd((session) => {
    released.push(...session.release().map(({ offset }) => offset))
  })
  add(opened(sessions), 0, 1)
  add(opened(sessions), 2, 3)
  assert.deepEqual(released, [0, 1])
  sessions.close()
  assert.deepEqual(released, [0, 1, 2, 3])
  assert.equal(opened(sessions).isClosed, true, 'a session that a late request opens is already closed')
})

test('a connection has a bounded number of sessions', () => {
  const sessions = new ShareSessions()
  for (let i = 0; i < 100; i++) opened(sessions, `m${i}`)
  assert.equal(sessions.open('g', 'one more'), KAFKA_ERRORS.SHARE_SESSION_LIMIT_REACHED)
})

test('a session acquires about twice as many records as fit into its responses', () => {
  const session = opened(new ShareSessions())
  const respond = (capacity: number): number => {
    const count = Math.min(500, session.countMax)
    session.adaptCountMax(count, Math.min(count, capacity))
    return count
  }
  assert.deepEqual([100, 100, 100, 100, 100, 100].map(respond), [500, 400, 300, 200, 200, 200])
  assert.deepEqual([0, 999, 999, 999].map(respond), [200, 200, 400, 500])
})

test('a record is dropped when its lock expires, unless it was extended', () => {
  const session = opened(new ShareSessions())
  add(session, 0, 1, 100)
  add(session, 2, 2, 150)
  session.extend(PLACE, 0, 200)
  session.expire(100)
  assert.deepEqual([session.find(PLACE, 1), session.heldCount(PLACE)], [null, 2])
  session.expire(150)
  assert.deepEqual([session.heldCount(PLACE), session.find(PLACE, 0)?.lockedUntilMs], [1, 200])
})
