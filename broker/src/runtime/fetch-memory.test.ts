import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { FetchAccount, FetchMemory, type Reservation } from './fetch-memory.ts'

const MIB = 1024 * 1024

function setUp(limitBytes: () => number = () => 8 * MIB) {
  const clock = new ManualClock()
  const memory = new FetchMemory(limitBytes, clock)
  const admitted: string[] = []
  /** Queues a required read that is refused now. */
  const queue = (
    name: string,
    bytes: number,
    timeoutMs = Infinity,
    account = new FetchAccount(memory),
  ): Reservation => {
    const reservation = account.open()
    assert.equal(reservation.tryAdd(bytes, true), false)
    void reservation.wait(timeoutMs).then((isAdmitted) => isAdmitted && admitted.push(name))
    return reservation
  }
  return { clock, memory, admitted, queue, open: () => new FetchAccount(memory).open() }
}

test('optional reads get half of the limit, and required ones exceed it by at most one reservation', () => {
  const { memory, open } = setUp()
  const first = open()
  assert.equal(first.tryAdd(4 * MIB, false), true)
  assert.equal(first.tryAdd(1, false), false)
  assert.equal(first.isRefused, false)
  assert.equal(open().tryAdd(1_000, false), true, 'a small response may still grow')
  assert.equal(open().tryAdd(20 * MIB, true), true)
  const last = open()
  assert.deepEqual([last.tryAdd(1, true), last.isRefused], [false, true])
  assert.equal(memory.usedBytes, 24 * MIB + 1_000)
})

test('waiters are admitted in order, with their memory reserved, and are not overtaken', async () => {
  const { memory, admitted, queue, open } = setUp()
  const holder = open()
  holder.add(8 * MIB)
  const large = queue('large', 20 * MIB)
  queue('small', MIB)
  holder.release()
  await settled()
  assert.deepEqual([admitted, memory.usedBytes], [['large'], 20 * MIB])
  assert.equal(large.tryAdd(20 * MIB, true), true)
  assert.equal(open().tryAdd(1, true), false)
  large.release()
  await settled()
  assert.deepEqual([admitted, memory.usedBytes], [['large', 'small'], MIB])
})

test('a client whose wait timed out keeps its position in the queue', async () => {
  const { memory, clock, admitted, queue, open } = setUp()
  const holder = open()
  holder.add(8 * MIB)
  const account = new FetchAccount(memory)
  queue('first attempt', 8 * MIB, 100, account)
  queue('patient', 8 * MIB)
  await clock.advance(100)
  queue('second attempt', 8 * MIB, 100, account)
  holder.release()
  await settled()
  assert.deepEqual(admitted, ['second attempt'])
})

test('a released waiter leaves the queue, and a raised limit admits the others', async () => {
  let limitBytes = MIB
  const { memory, clock, admitted, queue, open } = setUp(() => limitBytes)
  open().add(MIB)
  queue('gone', MIB).release()
  assert.equal(memory.isContended, false)
  queue('waiting', MIB)
  limitBytes = 2 * MIB
  await clock.advance(1_000)
  assert.deepEqual(admitted, ['waiting'])
})

test('only while readers wait, stalled connections are closed after 5 s and slow ones after 60 s', async () => {
  const { memory, clock, queue } = setUp()
  const closed = new Set<string>()
  const connect = (name: string, bytesPerMs: number): FetchAccount => {
    const account = new FetchAccount(memory, () => closed.add(name))
    account.trackProgress(() => clock.monotonicMs() * bytesPerMs)
    return account
  }
  connect('stalled', 0).chargeSending(4 * MIB)
  connect('slow', 10).chargeSending(4 * MIB)
  connect('still reading', 0).open().add(MIB)
  await clock.advance(100_000)
  assert.equal(clock.timerCount, 0)
  queue('waiting', MIB)
  await clock.advance(4_000)
  assert.deepEqual([...closed], [])
  await clock.advance(1_000)
  assert.deepEqual([...closed], ['stalled'])
  await clock.advance(54_000)
  assert.deepEqual([...closed], ['stalled'])
  await clock.advance(1_000)
  assert.deepEqual([...closed], ['stalled', 'slow'])
})
