/** Transactions as their clients, participants and operators see them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  assertRejected,
  assertResponseError,
  group,
  outcomeOf,
  partition,
  TestCoordinator,
} from './test/shard-fixture.ts'
import { encodeTransactionRecord } from './transaction-codec.ts'

test('a transaction is committed with one record, sent to all participants, and closed with another', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const next = coordinator.end(first, 'commit', partition(0), partition(1), partition(1), group('g'))
  assert.deepEqual(next, { producerId: first.producerId, producerEpoch: 1 })
  assert.deepEqual(
    coordinator.markers.map(({ producerEpoch, outcome, participant }) => [producerEpoch, outcome, participant]),
    [partition(0), partition(1), group('g')].map((participant) => [1, 'commit', participant]),
  )
  assert.equal(coordinator.log.length, 2)
  coordinator.confirmMarkersWritten(coordinator.markers)
  assert.equal(coordinator.log.length, 3)
  assert.deepEqual(coordinator.log.at(-1)!.value?.commits, [])
})

test('a commit that was decided before a failover is confirmed on retry', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  coordinator.end(first, 'commit', partition(0), group('g'))
  coordinator.failOver()
  assert.deepEqual(
    coordinator.markers.map(({ participant }) => participant),
    [group('g'), partition(0)],
    'both the group and the partition get a marker',
  )
  const next = coordinator.end(first, 'commit', partition(0), group('g'))
  assert.equal(next.producerEpoch, 1)
  assertRejected(coordinator.tryEnd(first, 'abort', []), 'PRODUCER_FENCED')
})

test('a decision that is lost in a failover has no effect, and the retry decides', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  coordinator.end(first, 'commit', partition(0))
  coordinator.failOver(1)
  assert.deepEqual(coordinator.markers, [])
  assert.equal(outcomeOf(coordinator.queryOutcome(first, partition(0))), 'open')
  coordinator.end(first, 'commit', partition(0))
  assert.equal(coordinator.markers.length, 1)
})

test('a commit retried while the next transaction is open does not end that one', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const second = coordinator.end(first, 'commit', partition(0))
  coordinator.confirmMarkersWritten(coordinator.markers)
  coordinator.end(first, 'commit', partition(0))
  assert.deepEqual(coordinator.markers, [])
  assert.equal(outcomeOf(coordinator.queryOutcome(second, partition(0))), 'open')
  const third = coordinator.end(second, 'abort', partition(0))
  assertRejected(coordinator.tryEnd(first, 'abort', [partition(0)]), 'PRODUCER_FENCED')
  assertRejected(coordinator.tryEnd(second, 'commit', [partition(0)]), 'PRODUCER_FENCED')
  assert.equal(third.producerEpoch, 2)
})

test('a commit races with the abort of its timeout: the first one wins', () => {
  const coordinator = new TestCoordinator()
  const slow = coordinator.init()
  assert.equal(outcomeOf(coordinator.queryOutcome(slow, partition(0), { ageMs: 9999 })), 'open')
  assert.equal(outcomeOf(coordinator.queryOutcome(slow, partition(0), { ageMs: 10_000 })), 'abort')
  const { response, markers } = assertResponseError(
    coordinator.tryEnd(slow, 'commit', [partition(0), partition(1)]),
    'TRANSACTION_ABORTED',
  )
  assert.deepEqual(response.next, { ...slow, producerEpoch: 1 })
  assert.deepEqual(
    markers.map(({ outcome, participant }) => [outcome, participant]),
    [partition(0), partition(1)].map((participant) => ['abort', participant]),
    'the coordinator learns the participants only now',
  )

  const quick = coordinator.init()
  coordinator.end(quick, 'commit', partition(0))
  assert.equal(outcomeOf(coordinator.queryOutcome(quick, partition(0), { ageMs: 10_000 })), 'commit')
  assert.equal(
    outcomeOf(coordinator.queryOutcome(quick, partition(1), { ageMs: 10_000 })),
    'abort',
    'the partition was not a participant',
  )
})

test('each of a thousand consecutive transactions has its own epoch', () => {
  const coordinator = new TestCoordinator()
  let transaction = coordinator.init()
  for (let count = 0; count < 1000; count++) {
    assert.equal(transaction.producerEpoch, count)
    transaction = coordinator.end(transaction, count % 3 === 0 ? 'abort' : 'commit', partition(0), partition(count))
    coordinator.confirmMarkersWritten(coordinator.markers)
  }
  assert.deepEqual(coordinator.shard.list(coordinator.nowMs), [])
})

test('after a timeout exhausts its epochs, a producer gets one new id, also across failovers', () => {
  const coordinator = new TestCoordinator({ producerEpochMax: 2 })
  let last = coordinator.init()
  for (let count = 0; count < 2; count++) last = coordinator.end(last, 'commit')
  assert.equal(last.producerEpoch, 2)
  assert.equal(outcomeOf(coordinator.queryOutcome(last, partition(0), { ageMs: 10_000 })), 'abort')
  coordinator.failOver()
  const { next } = coordinator.commitResult(
    assertResponseError(coordinator.tryEnd(last, 'commit', []), 'TRANSACTION_ABORTED'),
  )
  assert.ok(next !== null && next.producerId !== last.producerId)
  assert.equal(next.producerEpoch, 0)
  coordinator.failOver()
  const again = coordinator.commitResult(
    assertResponseError(coordinator.tryEnd(last, 'commit', []), 'TRANSACTION_ABORTED'),
  )
  assert.deepEqual(again.next, next)
  coordinator.end(next, 'commit', partition(0))
  const late = coordinator.commitResult(
    assertResponseError(coordinator.tryEnd(last, 'commit', []), 'TRANSACTION_ABORTED'),
  )
  assert.equal(late.next, null, 'the new id is in use')
  assertResponseError(coordinator.tryEnd({ ...last, producerEpoch: 3 }, 'commit', []), 'UNKNOWN_PRODUCER_ID')
})

test('a producer that exhausts its epochs while no ids are available must request a new id', () => {
  const coordinator = new TestCoordinator({ producerEpochMax: 0 })
  const last = coordinator.init()
  while (coordinator.shard.freshIdCount > 0) coordinator.init()
  const response = coordinator.commitResult(coordinator.tryEnd(last, 'commit', []))
  assert.deepEqual(response, { error: null, next: null })
  assertRejected(coordinator.shard.init({ principal: '', count: 1, timeoutMs: 0 }, 0), 'COORDINATOR_LOAD_IN_PROGRESS')
  coordinator.addFreshIds(1)
  assert.equal(coordinator.end(last, 'commit').producerEpoch, 0)
})

test('transactions without any record are committed and aborted', () => {
  const coordinator = new TestCoordinator()
  const second = coordinator.end(coordinator.init(), 'commit')
  assert.deepEqual(coordinator.markers, [])
  assert.equal(coordinator.end(second, 'abort').producerEpoch, 2)
  assert.deepEqual(coordinator.shard.list(coordinator.nowMs), [])
})

test('a new coordinator repeats markers until each participant has confirmed', () => {
  const coordinator = new TestCoordinator()
  const next = coordinator.end(coordinator.init(), 'commit', partition(0), partition(1))
  const [zero, one] = coordinator.markers
  coordinator.confirmMarkersWritten([zero!])
  coordinator.failOver()
  assert.deepEqual(coordinator.markers, [zero, one], 'confirmations to the previous coordinator are not in the log')
  coordinator.confirmMarkersWritten([one!, one!])
  assert.equal(coordinator.log.length, 2)
  coordinator.confirmMarkersWritten([zero!])
  assert.equal(coordinator.log.length, 3)
  coordinator.failOver()
  assert.deepEqual(coordinator.markers, [])
  assert.equal(outcomeOf(coordinator.queryOutcome(next, partition(0))), 'open')
})

test('an unreachable partition blocks only the transactions that include it', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const second = coordinator.end(first, 'commit', partition(0), partition(1))
  const [, reached] = coordinator.markers
  coordinator.confirmMarkersWritten([reached!])
  assertRejected(coordinator.tryEnd(second, 'commit', [partition(0)]), 'CONCURRENT_TRANSACTIONS')
  const third = coordinator.end(second, 'commit', partition(1))
  coordinator.confirmMarkersWritten(coordinator.markers)
  const fourth = coordinator.end(third, 'abort', partition(0), partition(1))
  const notified = coordinator.markers.map(({ participant }) => participant)
  assert.deepEqual(notified, [partition(1)], 'an abort marker at partition 0 would abort committed records')
  coordinator.failOver()
  const { markers } = coordinator
  assert.deepEqual(
    markers.map(({ producerEpoch, participant }) => [producerEpoch, participant]),
    [[1, partition(0)]],
  )
  assert.deepEqual(coordinator.queryOutcome(third, partition(0)), { kind: 'ended', marker: markers[0] })
  assert.equal(outcomeOf(coordinator.queryOutcome(first, partition(0))), 'commit')
  coordinator.confirmMarkersWritten(markers)
  assert.deepEqual(coordinator.markers, [], 'the new coordinator does not know which participants missed an abort')
  coordinator.end(fourth, 'commit', partition(0))
})

test('an abort marker is withheld until the participant has confirmed the previous commit', () => {
  const coordinator = new TestCoordinator()
  const next = coordinator.end(coordinator.init(), 'commit', partition(0))
  const { markers } = coordinator
  coordinator.end(next, 'abort', partition(0))
  assert.deepEqual(coordinator.markers, [])
  coordinator.confirmMarkersWritten(markers)
  assert.deepEqual(coordinator.markers, [{ ...markers[0], producerEpoch: 2, outcome: 'abort' }])
})

test('a query from a group returns the previous unconfirmed commit first', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const second = coordinator.end(first, 'commit', group('g'))
  const [committed] = coordinator.markers
  const requested = { ageMs: 10_000, isAbandoned: true }
  assert.deepEqual(coordinator.queryOutcome(second, group('g'), requested), { kind: 'ended', marker: committed })
  coordinator.confirmMarkersWritten([committed!])
  assert.equal(outcomeOf(coordinator.queryOutcome(second, group('g'), requested)), 'abort')
})

test('an abandoned transaction is aborted immediately at all participants', () => {
  const coordinator = new TestCoordinator()
  const transaction = coordinator.init({ timeoutMs: 900_000 })
  assert.deepEqual(coordinator.queryOutcome(transaction, partition(3)), { kind: 'open', timeLeftMs: 895_000 })
  assert.equal(outcomeOf(coordinator.queryOutcome(transaction, group('g'), { ageMs: 10, isAbandoned: true })), 'abort')
  assert.deepEqual(
    coordinator.markers.map(({ outcome, participant }) => [outcome, participant]),
    [['abort', partition(3)]],
  )
})

test('a response that depends on a missing record waits for a commit, in case another broker leads', () => {
  const coordinator = new TestCoordinator()
  const unknown = { producerId: 77, producerEpoch: 3 }
  assertResponseError(coordinator.tryEnd(unknown, 'commit', []), 'UNKNOWN_PRODUCER_ID')
  coordinator.commitResult(coordinator.tryEnd(unknown, 'commit', []))
  assert.deepEqual(coordinator.log, [{ type: 'producer', producerId: 77, value: null }])
  assert.equal(outcomeOf(coordinator.queryOutcome(unknown, partition(0))), 'abort')
  assert.equal(coordinator.log.length, 2)
  const known = coordinator.init()
  const later = { ...known, producerEpoch: 5 }
  assertResponseError(coordinator.tryEnd(later, 'commit', []), 'UNKNOWN_PRODUCER_ID')
  assert.equal(outcomeOf(coordinator.queryOutcome(later, partition(0))), 'abort')
  assert.deepEqual(coordinator.log.at(-1), coordinator.log.at(-2), 'the producer state is unchanged')
  assert.equal(coordinator.end(known, 'commit').producerEpoch, 1)
  assert.deepEqual(coordinator.shard.recordsOf(77), [])
})

test('an operator can abort an open transaction, but not a committed one', () => {
  const coordinator = new TestCoordinator()
  const { shard } = coordinator
  const open = coordinator.init()
  coordinator.queryOutcome(open, partition(0))
  for (let count = 0; count < 2; count++) coordinator.commitResult(shard.abort(open))
  const response = assertResponseError(coordinator.tryEnd(open, 'commit', [partition(0)]), 'TRANSACTION_ABORTED')
  const next = response.response.next!
  const last = coordinator.end(next, 'commit', partition(0))
  assertRejected(shard.abort(next), 'INVALID_TXN_STATE', /is committed/)
  assertRejected(shard.abort(open), 'INVALID_TXN_STATE', /too old to abort/)
  assertRejected(shard.abort({ ...last, producerEpoch: 9 }), 'UNKNOWN_PRODUCER_ID')
  assertRejected(shard.abort({ producerId: 1234, producerEpoch: 0 }), 'UNKNOWN_PRODUCER_ID')
})

test('a retried commit still succeeds after an operator has aborted the next, idle transaction', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const next = coordinator.end(first, 'commit', partition(0))
  coordinator.commitResult(coordinator.shard.abort(next))
  assert.deepEqual(coordinator.commitResult(coordinator.tryEnd(first, 'commit', [partition(0)])), {
    error: null,
    next: null,
  })
})

test('the list shows open and unconfirmed transactions with their age', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const second = coordinator.end(first, 'commit', partition(0), partition(1))
  coordinator.confirmMarkersWritten(coordinator.markers.slice(0, 1))
  coordinator.nowMs += 6000
  coordinator.queryOutcome(second, partition(2), { ageMs: 5500 })
  coordinator.queryOutcome(second, group('g'), { ageMs: 5000 })
  coordinator.nowMs += 1000
  assert.deepEqual(coordinator.shard.list(coordinator.nowMs), [
    { transaction: first, state: 'committing', ageMs: 7000, participants: [partition(1)] },
    { transaction: second, state: 'open', ageMs: 6500, participants: [partition(2), group('g')] },
  ])
})

test('producers expire after an hour, but not while a commit is unconfirmed', () => {
  const coordinator = new TestCoordinator()
  const { shard } = coordinator
  const idle = coordinator.init()
  const busy = coordinator.init()
  const owing = coordinator.init()
  coordinator.end(owing, 'commit', partition(0))
  const { markers } = coordinator
  coordinator.nowMs += 3_000_000
  coordinator.queryOutcome(busy, partition(1))
  coordinator.nowMs = shard.nextDeadlineMs()!
  coordinator.commitResult(shard.tick(coordinator.nowMs))
  assert.deepEqual(shard.producerIds(), [busy.producerId, owing.producerId])
  assertResponseError(coordinator.tryEnd(idle, 'commit', []), 'UNKNOWN_PRODUCER_ID')
  coordinator.confirmMarkersWritten(markers)
  for (let next = shard.nextDeadlineMs(); next !== null; next = shard.nextDeadlineMs()) {
    coordinator.nowMs = next
    coordinator.commitResult(shard.tick(next))
  }
  assert.deepEqual([shard.producerIds(), shard.stateBytes], [[], 0])
})

test('a producer belongs to the user that created it', () => {
  const coordinator = new TestCoordinator()
  const transaction = coordinator.init({ principal: 'User:ann' })
  for (const principal of ['User:bob', '']) {
    assertRejected(coordinator.tryEnd(transaction, 'commit', [], principal), 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
  }
  assert.equal(coordinator.commitResult(coordinator.tryEnd(transaction, 'commit', [], 'User:ann')).error, null)
})

test('errors name the field and the limit', () => {
  const coordinator = new TestCoordinator({ producerCountMax: 2 })
  const { shard } = coordinator
  const request = { principal: '', count: 1, timeoutMs: 0 }
  assertRejected(shard.init({ ...request, count: 0 }, 0), 'INVALID_REQUEST', /count is 0; it must be 1 to 100/)
  assertRejected(
    shard.init({ ...request, timeoutMs: 900_001 }, 0),
    'INVALID_TRANSACTION_TIMEOUT',
    /timeout_ms is 900001/,
  )
  assertRejected(shard.init({ ...request, count: 3 }, 0), 'OVERLOADED', /the limit is 2/)
  const transaction = coordinator.init()
  const many = (count: number) => Array.from({ length: count }, (_, number) => partition(number))
  assertRejected(coordinator.tryEnd(transaction, 'commit', many(10_001)), 'INVALID_REQUEST', /10001.*10000/)
  const groups = Array.from({ length: 501 }, (_, number) => group(`g${number}`))
  assertRejected(coordinator.tryEnd(transaction, 'commit', groups), 'INVALID_REQUEST', /501 groups/)
  assertRejected(coordinator.tryEnd(transaction, 'commit', [group('')]), 'INVALID_GROUP_ID')
  assertRejected(
    coordinator.tryEnd({ ...transaction, producerEpoch: -1 }, 'abort', []),
    'INVALID_REQUEST',
    /producer_epoch is -1/,
  )
  assertRejected(
    coordinator.tryEnd({ ...transaction, producerEpoch: 32_767 }, 'abort', []),
    'INVALID_REQUEST',
    /0 to 32766/,
  )
  assert.equal(coordinator.log.length, 1, 'nothing has changed')
  const next = coordinator.end(transaction, 'commit', ...many(10_000))
  assertRejected(coordinator.tryEnd(next, 'commit', [partition(10_000)]), 'CONCURRENT_TRANSACTIONS')
})

test('the largest record fits into a batch, and its size estimate is within 20 %', () => {
  const coordinator = new TestCoordinator()
  const bytesOf = (): number => {
    const { key, value } = encodeTransactionRecord(coordinator.log.at(-1)!)
    return key.length + (value?.length ?? 0)
  }
  const transaction = coordinator.init({ principal: 'User:ann' })
  const isClose = (): boolean => Math.abs(coordinator.shard.stateBytes / bytesOf() - 1) < 0.2
  assert.ok(isClose(), `${coordinator.shard.stateBytes} for ${bytesOf()}`)
  const partitions = Array.from({ length: 9500 }, (_, number) => {
    return { kind: 'partition', topicId: number.toString(16).padStart(32, '0'), partition: 12_345 } as const
  })
  const groups = Array.from({ length: 500 }, (_, number) => group(String(number).padStart(255, '\u20ac')))
  coordinator.commitResult(coordinator.tryEnd(transaction, 'commit', [...partitions, ...groups], 'User:ann'))
  assert.ok(bytesOf() < 1024 * 1024, `${bytesOf()} bytes`)
})
