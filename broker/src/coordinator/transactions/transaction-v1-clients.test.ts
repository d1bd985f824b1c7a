/** Transactions of clients that keep one epoch for all of them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ErrorName, isStratalogError } from '@stratalog/proto'
import { group, partition, TestCoordinator } from './test/shard-fixture.ts'
import type { Result } from './transaction-requests.ts'
import type { Outcome, Participant, TransactionId } from './transaction-types.ts'

const transactionalId = 'ledger'

class Ledger extends TestCoordinator {
  client: TransactionId = { producerId: -1, producerEpoch: -1 }

  register(known: TransactionId | null = null, timeoutMs = 60_000): TransactionId {
    const request = { transactionalId, principal: '', timeoutMs, known }
    const response = this.commitResult(this.shard.registered.register(request, this.nowMs))
    assert.ok(!isStratalogError(response))
    this.client = response
    return response
  }

  #refusal(result: Result<unknown>): ErrorName | null {
    if (isStratalogError(result)) return result.code
    const response = this.commitResult(result)
    return isStratalogError(response) ? response.code : null
  }

  join(participants: readonly Participant[], transaction = this.client): ErrorName | null {
    return this.#refusal(this.shard.v1Clients.join({ transactionalId, transaction, participants }, this.nowMs))
  }

  /** Epoch and first sequence, or the error. */
  write(participant: Participant, baseSequence: number, transaction = this.client): readonly number[] | ErrorName {
    const request = { transactionalId, transaction, participant, baseSequence }
    const response = this.commitResult(this.shard.v1Clients.translate(request, this.nowMs))
    return isStratalogError(response) ? response.code : [response.transaction.producerEpoch, response.firstSequence]
  }

  finish(outcome: Outcome, transaction = this.client): ErrorName | null {
    return this.#refusal(this.shard.v1Clients.end({ transactionalId, transaction, outcome }, this.nowMs))
  }
}

test('each transaction has an epoch of its own, and begins with sequence 0', () => {
  const ledger = new Ledger()
  ledger.register()
  assert.equal(ledger.join([partition(0), group('g')]), null)
  assert.deepEqual(ledger.write(partition(0), 0), [0, 0])
  assert.equal(ledger.finish('commit'), null)
  assert.deepEqual(
    ledger.markers.map(({ producerEpoch, outcome }) => [producerEpoch, outcome]),
    [
      [1, 'commit'],
      [1, 'commit'],
    ],
  )
  assert.equal(ledger.join([partition(0)]), 'CONCURRENT_TRANSACTIONS')
  ledger.confirmMarkersWritten(ledger.markers)
  assert.equal(ledger.join([partition(0)]), null)
  assert.deepEqual(ledger.write(partition(0), 7), [1, 7])
  ledger.failOver()
  assert.deepEqual(ledger.write(partition(0), 9), [1, 7])
  assert.deepEqual(ledger.write(group('g'), 0), 'INVALID_TXN_STATE')
  assert.equal(ledger.finish('abort'), null)
})

test('a retried end request gets the same response, and the opposite outcome is rejected', () => {
  const ledger = new Ledger()
  ledger.register()
  for (const outcome of ['commit', 'abort'] as const) assert.equal(ledger.finish(outcome), 'INVALID_TXN_STATE')
  for (const outcome of ['commit', 'abort'] as const) {
    assert.equal(ledger.join([partition(0)]), null)
    for (let count = 0; count < 2; count++) {
      assert.equal(ledger.finish(outcome), null)
      ledger.confirmMarkersWritten(ledger.markers)
      assert.equal(ledger.finish(outcome === 'commit' ? 'abort' : 'commit'), 'INVALID_TXN_STATE')
    }
  }
})

test('after a timeout the client is fenced until it requests a new epoch', () => {
  const ledger = new Ledger()
  const first = ledger.register(null, 5000)
  ledger.join([partition(0)])
  ledger.nowMs += 5000
  ledger.commitResult(ledger.shard.tick(ledger.nowMs))
  assert.equal(ledger.markers.length, 1)
  assert.deepEqual(
    [ledger.join([partition(0)]), ledger.write(partition(0), 0), ledger.finish('commit')],
    Array.from({ length: 3 }, () => 'PRODUCER_FENCED'),
  )
  const next = ledger.register(first)
  assert.ok(next.producerEpoch > first.producerEpoch)
  assert.deepEqual(ledger.register(first), next, 'a retry gets the same epoch')
  assert.equal(ledger.join([partition(0)]), null)
  assert.equal(ledger.join([partition(1)], first), 'PRODUCER_FENCED')
})

test('a client that starts with the same id takes over', () => {
  const ledger = new Ledger()
  const former = ledger.register()
  ledger.join([partition(0)])
  ledger.register()
  assert.deepEqual([ledger.markers.length, ledger.finish('commit', former)], [1, 'PRODUCER_FENCED'])
  assert.equal(ledger.join([partition(0)]), null)
  assert.deepEqual(ledger.write(partition(0), 0), [1, 0])
  assert.equal(ledger.join([partition(0)], former), 'PRODUCER_FENCED')
})

test('producer ids with exhausted epochs are replaced transparently', () => {
  const ledger = new Ledger({ producerEpochMax: 2 })
  const first = ledger.register()
  const producerIds = new Set<number>()
  for (let count = 0; count < 10; count++) {
    assert.equal(ledger.join([partition(0)]), null)
    assert.deepEqual(ledger.write(partition(0), count), [count % 3, count])
    assert.equal(ledger.finish('commit'), null)
    for (const { producerId } of ledger.markers) producerIds.add(producerId)
    ledger.confirmMarkersWritten(ledger.markers)
    ledger.failOver()
    assert.equal(ledger.finish('commit'), null, 'a retried commit succeeds')
  }
  assert.equal(producerIds.size, 4)
  assert.notDeepEqual(ledger.register(first), first)
})
