/** Transactions of clients with a `transactional.id`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, isStratalogError, type StratalogError } from '@stratalog/proto'
import {
  assertRejected,
  assertResponseError,
  group,
  outcomeOf,
  partition,
  TestCoordinator,
} from './test/shard-fixture.ts'
import type { EndResponse, RegisterRequest, Result } from './transaction-requests.ts'
import type { Outcome, Participant, TransactionId } from './transaction-types.ts'

const NAME = 'ledger'

class Ledger extends TestCoordinator {
  tryRegister(known: TransactionId | null = null, more: Partial<RegisterRequest> = {}): TransactionId | StratalogError {
    const request = { transactionalId: NAME, principal: '', timeoutMs: 60_000, known, ...more }
    return this.commitResult(this.shard.registered.register(request, this.nowMs))
  }

  register(known: TransactionId | null = null, more: Partial<RegisterRequest> = {}): TransactionId {
    const response = this.tryRegister(known, more)
    assert.ok(!isStratalogError(response))
    return response
  }

  tryJoin(transaction: TransactionId, ...participants: readonly Participant[]): ErrorName | null {
    const result = this.shard.registered.join({ transactionalId: NAME, transaction, participants }, this.nowMs)
    if (isStratalogError(result)) return result.code
    return this.commitResult(result)?.code ?? null
  }

  join(transaction: TransactionId, ...participants: readonly Participant[]): void {
    assert.equal(this.tryJoin(transaction, ...participants), null)
  }

  tryFinish(transaction: TransactionId, outcome: Outcome): Result<EndResponse> {
    return this.shard.registered.end({ transactionalId: NAME, transaction, outcome }, this.nowMs)
  }

  /** @returns the producer's next transaction id. */
  finish(transaction: TransactionId, outcome: Outcome): TransactionId {
    const { error, next } = this.commitResult(this.tryFinish(transaction, outcome))
    assert.equal(error, null)
    assert.ok(next !== null)
    return next
  }

  told(): readonly (readonly [number, Outcome, Participant])[] {
    return this.markers.map(({ producerEpoch, outcome, participant }) => [producerEpoch, outcome, participant])
  }
}

test('a transaction commits at the participants that joined, also after a leader change', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  assert.equal(first.producerEpoch, 0)
  ledger.join(first, partition(0))
  ledger.failOver()
  ledger.join(first, group('g'), partition(0))
  const next = ledger.finish(first, 'commit')
  assert.deepEqual(next, { ...first, producerEpoch: 1 })
  assert.deepEqual(ledger.told(), [
    [1, 'commit', partition(0)],
    [1, 'commit', group('g')],
  ])
  ledger.confirmMarkersWritten(ledger.markers)
  ledger.join(next, partition(1))
  ledger.finish(next, 'abort')
  assert.deepEqual(ledger.told(), [[2, 'abort', partition(1)]])
})

test('a partition joins once, with one record', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  ledger.join(first, partition(0), partition(0))
  const { length } = ledger.log
  ledger.join(first, partition(0))
  assert.equal(ledger.log.length, length)
})

test('a new client with the same transactional id fences the old one and aborts its transaction', () => {
  const ledger = new Ledger()
  const former = ledger.register()
  ledger.join(former, partition(0), group('g'))
  const later = ledger.register()
  assert.deepEqual(later, { ...former, producerEpoch: 1 })
  assert.deepEqual(ledger.told(), [
    [1, 'abort', partition(0)],
    [1, 'abort', group('g')],
  ])
  for (let count = 0; count < 2; count++) {
    assert.equal(ledger.tryJoin(former, partition(1)), 'PRODUCER_FENCED')
    for (const outcome of ['commit', 'abort'] as const) {
      assert.equal(assertResponseError(ledger.tryFinish(former, outcome), 'PRODUCER_FENCED').response.next, null)
    }
    assert.ok(isStratalogError(ledger.tryRegister(former), 'PRODUCER_FENCED'))
    ledger.failOver()
  }
  ledger.join(later, partition(0))
  ledger.finish(later, 'commit')
})

test('repeated registrations use up no epochs while nothing can be written', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  for (let attempt = 0; attempt < 100; attempt++) {
    const { length } = ledger.log
    ledger.register()
    // The disks are full, so the response waits for records that are then lost.
    ledger.failOver(ledger.log.length - length)
  }
  assert.deepEqual(ledger.register(), { ...first, producerEpoch: 1 })
})

test('a client that re-registers after an error gets the next epoch, and retries get the same one', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  ledger.join(first, partition(0))
  const second = ledger.register(first)
  assert.deepEqual(second, { ...first, producerEpoch: 1 })
  assert.deepEqual(ledger.told(), [[1, 'abort', partition(0)]])
  assert.deepEqual(ledger.register(first), second)
  ledger.join(second, partition(0))
  assert.deepEqual(ledger.register(first), second, 'a late retry gets the same epoch')
  const third = ledger.finish(second, 'commit')
  assert.ok(isStratalogError(ledger.tryRegister(first), 'PRODUCER_FENCED'))
  assert.deepEqual(ledger.register(third), { ...first, producerEpoch: 3 })
})

test('a retried end request gets the same response and does not affect the next transaction', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  ledger.join(first, partition(0))
  const second = ledger.finish(first, 'commit')
  ledger.confirmMarkersWritten(ledger.markers)
  ledger.join(second, partition(1))
  assert.deepEqual(ledger.finish(first, 'commit'), second)
  assert.deepEqual(ledger.markers, [])
  assertResponseError(ledger.tryFinish(first, 'abort'), 'INVALID_TXN_STATE')
  const third = ledger.finish(second, 'abort')
  assert.deepEqual(ledger.finish(second, 'abort'), third)
  assertResponseError(ledger.tryFinish(second, 'commit'), 'INVALID_TXN_STATE')
  assertRejected(ledger.tryFinish(first, 'abort'), 'PRODUCER_FENCED')
})

test('an empty transaction can be aborted but not committed', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  assertResponseError(ledger.tryFinish(first, 'commit'), 'INVALID_TXN_STATE')
  assert.equal(ledger.finish(first, 'abort').producerEpoch, 1)
})

test('a timed-out transaction is aborted at its participants, and its client may continue', () => {
  const ledger = new Ledger()
  const first = ledger.register(null, { timeoutMs: 5000 })
  ledger.nowMs += 60_000
  ledger.join(first, partition(0))
  assert.equal(ledger.shard.nextDeadlineMs(), ledger.nowMs + 5000)
  ledger.nowMs += 4000
  assert.deepEqual(ledger.queryOutcome(first, partition(0), { ageMs: 1000 }), { kind: 'open', timeLeftMs: 1000 })
  ledger.nowMs += 1000
  ledger.commitResult(ledger.shard.tick(ledger.nowMs))
  assert.deepEqual(ledger.told(), [[1, 'abort', partition(0)]])
  assertResponseError(ledger.tryFinish(first, 'commit'), 'TRANSACTION_ABORTED')
  assert.equal(ledger.tryJoin(first, partition(1)), 'PRODUCER_FENCED')
  assert.deepEqual(ledger.register(first), { ...first, producerEpoch: 1 })
})

test('a new leader restarts the timeouts of open transactions, as its clock may differ', () => {
  const ledger = new Ledger()
  const first = ledger.register(null, { timeoutMs: 5000 })
  ledger.join(first, partition(0))
  ledger.nowMs += 3_600_000
  ledger.failOver()
  assert.equal(ledger.shard.nextDeadlineMs(), ledger.nowMs + 5000)
  assert.equal(outcomeOf(ledger.queryOutcome(first, partition(0), { ageMs: 5000 })), 'abort')
})

test('a participant can join only after it has confirmed the previous commit', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  ledger.join(first, partition(0), partition(1))
  const second = ledger.finish(first, 'commit')
  const [zero, one] = ledger.markers
  ledger.confirmMarkersWritten([one!])
  assert.equal(ledger.tryJoin(second, partition(0)), 'CONCURRENT_TRANSACTIONS')
  ledger.join(second, partition(1))
  ledger.failOver()
  assert.deepEqual(ledger.markers, [zero], 'only the participant that has not rejoined gets the marker again')
  ledger.confirmMarkersWritten([zero!])
  ledger.join(second, partition(0))
  ledger.finish(second, 'commit')
})

test('exhausted epochs lead to a new producer id, which only the current client gets', () => {
  const ledger = new Ledger({ producerEpochMax: 1 })
  const first = ledger.register()
  const last = ledger.finish(first, 'abort')
  ledger.join(last, partition(0))
  const next = ledger.finish(last, 'commit')
  assert.notEqual(next.producerId, last.producerId)
  assert.equal(next.producerEpoch, 0)
  ledger.failOver()
  assert.deepEqual(ledger.finish(last, 'commit'), next)
  assert.deepEqual(ledger.register(last), next)
  const later = ledger.register()
  assert.deepEqual(later, { ...next, producerEpoch: 1 })
  assert.equal(ledger.commitResult(ledger.tryFinish(last, 'commit')).next, null)
  assert.ok(isStratalogError(ledger.tryRegister(last), 'PRODUCER_FENCED'))
  const latest = ledger.register()
  assert.notEqual(latest.producerId, later.producerId)
  assertResponseError(ledger.tryFinish(later, 'abort'), 'PRODUCER_FENCED')
  ledger.join(latest, partition(0))
})

test('a new client takes over from one whose epochs were exhausted by a timeout', () => {
  const ledger = new Ledger({ producerEpochMax: 0 })
  const first = ledger.register()
  ledger.join(first, partition(0))
  ledger.nowMs += 60_000
  ledger.commitResult(ledger.shard.tick(ledger.nowMs))
  const later = ledger.register()
  assert.notEqual(later.producerId, first.producerId)
  assertResponseError(ledger.tryFinish(first, 'abort'), 'PRODUCER_FENCED')
  ledger.join(later, partition(0))
})

test('an id is kept for a week, and never forgotten while its transaction is open', () => {
  const ledger = new Ledger({ registrationExpiryMs: 10_000 })
  const first = ledger.register()
  ledger.join(first, partition(0))
  ledger.nowMs += 10_000
  ledger.commitResult(ledger.shard.tick(ledger.nowMs))
  const next = ledger.finish(first, 'abort')
  ledger.nowMs += 10_000
  ledger.commitResult(ledger.shard.tick(ledger.nowMs))
  assert.equal(ledger.tryJoin(next, partition(0)), 'UNKNOWN_PRODUCER_ID')
  assert.notEqual(ledger.register().producerId, first.producerId)
})

test('producers are used only under their own transactional id', () => {
  const ledger = new Ledger()
  const first = ledger.register()
  const others = ledger.init()
  assert.equal(ledger.tryJoin(others, partition(0)), 'UNKNOWN_PRODUCER_ID')
  assertRejected(ledger.tryEnd(first, 'abort', []), 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
  const register = (more: Partial<RegisterRequest>) =>
    ledger.shard.registered.register(
      { transactionalId: NAME, principal: '', timeoutMs: 1, known: null, ...more },
      ledger.nowMs,
    )
  assertRejected(register({ transactionalId: '' }), 'INVALID_REQUEST', /transactional.id has 0 characters/)
  assertRejected(register({ timeoutMs: 0 }), 'INVALID_TRANSACTION_TIMEOUT')
  assertRejected(register({ timeoutMs: 900_001 }), 'INVALID_TRANSACTION_TIMEOUT', /it must be 1 to 900000/)
})

test('a new registration counts as an abandoned transaction only if one is open, and a retry counts nothing', () => {
  const ledger = new Ledger()
  ledger.register()
  const transaction = ledger.register()
  ledger.join(transaction, partition(0))
  ledger.finish(transaction, 'commit')
  const next = ledger.finish(transaction, 'commit')
  assert.deepEqual(ledger.shard.takeEndCounts(), { committed: 1, aborted: 0, abandoned: 0 })
  ledger.join(next, partition(1))
  ledger.register()
  assert.deepEqual(ledger.shard.takeEndCounts(), { committed: 0, aborted: 0, abandoned: 1 })
})

test('at the limit, the longest-idle id without an open transaction is evicted, and known ids keep working', () => {
  const ledger = new Ledger({ producerCountMax: 3 })
  const open = ledger.register()
  ledger.join(open, partition(0))
  const [older, newer] = ['older', 'newer'].map((transactionalId) => {
    ledger.nowMs++
    return ledger.register(null, { transactionalId })
  })
  assert.equal(ledger.register(null, { transactionalId: 'newer' }).producerId, newer!.producerId)
  assert.ok(ledger.shard.producerIds().includes(older!.producerId))
  const newest = ledger.register(null, { transactionalId: 'newest' })
  ledger.failOver()
  assert.deepEqual(ledger.shard.producerIds(), [open.producerId, newer!.producerId, newest.producerId])
})
