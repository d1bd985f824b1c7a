/** The transaction coordinator during and after a recovery. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { assertResponseError, group, outcomeOf, partition, TestCoordinator } from './test/shard-fixture.ts'
import type { Participation, RecoveryScope } from './transaction-recovery.ts'
import { type Participant, participantKey, type TransactionId } from './transaction-types.ts'

const [RECOVERED, INTACT] = [partition(0), partition(1)]
const DATA_LOSS: RecoveryScope = {
  isLogRecovered: false,
  isRecovered: (participant) => participantKey(participant) === participantKey(RECOVERED),
}
const LOG_LOSS: RecoveryScope = { isLogRecovered: true, isRecovered: () => false }

/** Prepares the recovery, and checks that a repetition writes nothing. */
function prepare(coordinator: TestCoordinator, scope: RecoveryScope, open: readonly Participation[] = []): void {
  const { shard, nowMs } = coordinator
  coordinator.commitResult(shard.recovery.prepare(scope, open, nowMs))
  assert.deepEqual(shard.recovery.prepare(scope, open, nowMs).records, [])
}

function register(coordinator: TestCoordinator, transactionalId: string): TransactionId {
  const request = { transactionalId, principal: '', timeoutMs: 10_000, known: null }
  const registered = coordinator.commitResult(coordinator.shard.registered.register(request, coordinator.nowMs))
  assert.ok(!(registered instanceof StratalogError))
  return registered
}

function join(
  coordinator: TestCoordinator,
  transactionalId: string,
  transaction: TransactionId,
  participant: Participant,
) {
  const request = { transactionalId, transaction, participants: [participant] }
  return coordinator.commitResult(coordinator.shard.registered.join(request, coordinator.nowMs))
}

function commit(coordinator: TestCoordinator, transactionalId: string, transaction: TransactionId) {
  const request = { transactionalId, transaction, outcome: 'commit' } as const
  return coordinator.commitResult(coordinator.shard.registered.end(request, coordinator.nowMs))
}

test('a transaction that may have lost records cannot commit, and its producer continues', () => {
  const coordinator = new TestCoordinator()
  let transaction = coordinator.init()
  for (let recovery = 0; recovery < 2; recovery++) {
    prepare(coordinator, DATA_LOSS)
    const refused = assertResponseError(coordinator.tryEnd(transaction, 'commit', [RECOVERED]), 'TRANSACTION_ABORTED')
    transaction = refused.response.next!
  }
  coordinator.end(transaction, 'commit', RECOVERED)
})

test('of the producers with a transactional id, only those in a recovered partition are aborted', () => {
  const coordinator = new TestCoordinator()
  const [affected, unaffected] = [register(coordinator, 'a'), register(coordinator, 'b')]
  join(coordinator, 'a', affected, RECOVERED)
  join(coordinator, 'b', unaffected, INTACT)
  prepare(coordinator, DATA_LOSS)
  coordinator.failOver()
  assert.equal(commit(coordinator, 'a', affected).error?.code, 'TRANSACTION_ABORTED')
  assert.equal(commit(coordinator, 'b', unaffected).error, null)
})

test('a commit whose marker was lost is sent again, ahead of the abort of the next transaction', () => {
  const coordinator = new TestCoordinator()
  const transaction = register(coordinator, 'a')
  join(coordinator, 'a', transaction, RECOVERED)
  const { next } = commit(coordinator, 'a', transaction)
  coordinator.confirmMarkersWritten(coordinator.markers)
  join(coordinator, 'a', next!, RECOVERED)

  const participation = { transaction, participant: RECOVERED }
  prepare(coordinator, DATA_LOSS, [participation])
  assert.deepEqual(
    coordinator.markers.map(({ outcome }) => outcome),
    ['commit'],
  )
  assert.deepEqual(coordinator.shard.recovery.interruptedCommits(DATA_LOSS), [participation])
  coordinator.failOver()
  assert.equal(outcomeOf(coordinator.queryOutcome(transaction, RECOVERED)), 'commit')
})

test('the outcome is known for the last commit and later transactions only', () => {
  const coordinator = new TestCoordinator()
  const first = coordinator.init()
  const second = coordinator.end(first, 'commit')
  const third = coordinator.end(second, 'commit')
  prepare(coordinator, DATA_LOSS)
  const outcomes = [first, second, third].map((each) => coordinator.shard.recovery.outcomeOf(each).outcome)
  assert.deepEqual(outcomes, [null, 'commit', 'abort'])
})

test('after the log has lost its tail, no epoch of an earlier producer is used again', () => {
  const coordinator = new TestCoordinator()
  const registered = register(coordinator, 'a')
  const first = coordinator.init()
  const survivingCount = coordinator.log.length
  const ahead = coordinator.end(first, 'commit', INTACT)
  coordinator.failOver(coordinator.log.length - survivingCount)
  const fresh = coordinator.init()
  prepare(coordinator, LOG_LOSS)

  for (const each of [first, ahead]) {
    const { response } = assertResponseError(coordinator.tryEnd(each, 'commit', [INTACT]), 'TRANSACTION_ABORTED')
    assert.equal(response.next, null)
  }
  assert.equal(join(coordinator, 'a', registered, INTACT)?.code, 'PRODUCER_FENCED')
  assert.notEqual(register(coordinator, 'a').producerId, registered.producerId)
  assert.equal(coordinator.shard.recovery.outcomeOf(fresh).outcome, 'abort')
  assert.deepEqual(coordinator.shard.recovery.complete(LOG_LOSS).records, [], 'new producers are not retired')
})

test('a pre-KIP-890 client cannot commit the rest of a transaction that the recovery aborted', () => {
  for (const scope of [DATA_LOSS, LOG_LOSS]) {
    const coordinator = new TestCoordinator()
    const request = { transactionalId: 'a', transaction: register(coordinator, 'a'), participants: [RECOVERED] }
    coordinator.commitResult(coordinator.shard.v1Clients.join(request, coordinator.nowMs))
    coordinator.failOver()
    prepare(coordinator, scope)
    const joined = coordinator.shard.v1Clients.join({ ...request, participants: [INTACT] }, coordinator.nowMs)
    assert.equal(coordinator.commitResult(joined)?.code, 'PRODUCER_FENCED')
  }
})

test('transactions whose commit record may be lost are listed, and later ones are not', () => {
  const coordinator = new TestCoordinator()
  const transaction = coordinator.init()
  coordinator.end(transaction, 'commit', INTACT, RECOVERED)
  coordinator.failOver(1)
  const unknown = { producerId: 9999, producerEpoch: 3 }
  prepare(coordinator, LOG_LOSS)
  const outcomes = [transaction, unknown, coordinator.init()].map((each) =>
    outcomeOf(coordinator.queryOutcome(each, INTACT)),
  )
  assert.deepEqual(outcomes, ['abort', 'abort', 'open'])
  const { recovery } = coordinator.shard
  assert.deepEqual(
    recovery.presumedAborts(LOG_LOSS).map((each) => each.transaction),
    [transaction, unknown],
  )
  assert.deepEqual(recovery.presumedAborts(DATA_LOSS), [])
})

test('a commit is listed if a recovered group has lost its marker and aborted it', () => {
  const coordinator = new TestCoordinator()
  const transaction = coordinator.init()
  const participant = group('g')
  const next = coordinator.end(transaction, 'commit', participant)
  coordinator.confirmMarkersWritten(coordinator.markers)
  assert.equal(outcomeOf(coordinator.queryOutcome(transaction, participant)), 'abort')
  assert.equal(outcomeOf(coordinator.queryOutcome(next, participant)), 'open')
  const { recovery } = coordinator.shard
  assert.deepEqual(recovery.presumedAborts({ isLogRecovered: false, isRecovered: () => true }), [
    { transaction, participant },
  ])
  assert.deepEqual(recovery.presumedAborts(DATA_LOSS), [])
})
