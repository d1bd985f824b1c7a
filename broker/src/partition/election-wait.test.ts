/** Tests batches for a partition that lost its leader while idle, on brokers that elect a new leader only on demand. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ClientBatchOptions, clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import { ELECTION_WAIT_MS } from './election-wait.ts'
import type { ProduceOptions } from './produce-outcome.ts'

const WAITING: ProduceOptions = { acks: 'all', timeoutMs: 30_000, awaitsElection: true }
const PRODUCER: ClientBatchOptions = { producerId: 7 }

/** Stops the leader, broker 1, and the brokers in `others`. */
async function orphaned(...others: readonly number[]) {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], awakeGroupsMax: 0 })
  await set.awaitLeader([1])
  await set.produce(clientBatch('a', PRODUCER))
  await set.run(3000)
  for (const brokerId of [1, ...others]) set.crash(brokerId, null)
  const responses: (number | string)[] = []
  const send = (options: ProduceOptions, batch: ClientBatchOptions = {}): void => {
    set.at(2).produce(clientBatch('a', batch), options, (outcome) => {
      responses.push(outcome.kind === 'ok' ? outcome.baseOffset : outcome.error.code)
    })
  }
  return { set, responses, send }
}

test('batches that trigger an election are written after it, in order', async () => {
  const { set, responses, send } = await orphaned()
  assert.equal(set.at(2).inspection.isDormant, true)
  for (let i = 0; i < 3; i++) send(WAITING)
  await set.until(() => responses.length === 3, 'answers', ELECTION_WAIT_MS)
  // The new leader's own entry is at 1.
  assert.deepEqual(responses, [2, 3, 4])
  await set.close()
})

/** The kinds of entries in each append that arrives from now on. */
function watchAppends(set: ReplicaSet): string[] {
  const appends: string[] = []
  set.onDeliver = (message) => {
    if (message.type === 'append' && message.entries.length > 0)
      appends.push(String(message.entries.map(({ kind }) => kind)))
    return true
  }
  return appends
}

test('waiting batches are replicated together with the first entry of the new leader', async () => {
  const { set, responses, send } = await orphaned()
  const appends = watchAppends(set)
  send(WAITING, { ...PRODUCER, baseSequence: 1 })
  send(WAITING, { ...PRODUCER, baseSequence: 2 })
  await set.until(() => responses.length === 2, 'answers', ELECTION_WAIT_MS)
  assert.deepEqual([responses, appends], [[2, 3], ['leader,data,data']])
  await set.close()
})

test('duplicates, sequence gaps, batches without acks=all and all later batches wait until the leader serves', async () => {
  const cases = [
    { options: WAITING, batch: PRODUCER, expected: [0, 2] },
    { options: WAITING, batch: { ...PRODUCER, baseSequence: 5 }, expected: ['OUT_OF_ORDER_SEQUENCE_NUMBER', 2] },
    { options: { ...WAITING, acks: 'leader' }, batch: {}, expected: [2, 3] },
  ] as const
  for (const { options, batch, expected } of cases) {
    const { set, responses, send } = await orphaned()
    const appends = watchAppends(set)
    send(options, batch)
    send(WAITING)
    await set.until(() => responses.length === 2, 'answers', ELECTION_WAIT_MS)
    assert.deepEqual([responses, appends[0]], [expected, 'leader'])
    await set.close()
  }
})

test('a batch sent with the first entry is rejected if the leader cannot reach a majority', async () => {
  const { set, responses, send } = await orphaned()
  set.onDeliver = ({ type }) => type.includes('vote')
  send(WAITING)
  await set.until(() => set.at(2).inspection.leaderId === 2, 'the election', ELECTION_WAIT_MS)
  assert.equal(responses.length, 0)
  await set.until(() => responses.length === 1, 'the answer', 5 * ELECTION_WAIT_MS)
  assert.deepEqual(responses, ['NOT_LEADER_OR_FOLLOWER'])
  await set.close()
})

test('without a majority, waiting batches are rejected when the wait times out', async () => {
  const { set, responses, send } = await orphaned(3)
  send(WAITING)
  await set.run(ELECTION_WAIT_MS / 2)
  assert.equal(responses.length, 0)
  await set.run(ELECTION_WAIT_MS)
  assert.match(String(responses), /^(LEADER_NOT_AVAILABLE|NOT_LEADER_OR_FOLLOWER)$/)
  await set.close()
})

test('a batch that may not wait, or whose timeout is shorter than the wait, is rejected immediately', async () => {
  const { set, responses, send } = await orphaned()
  send({ ...WAITING, awaitsElection: false })
  send({ ...WAITING, timeoutMs: ELECTION_WAIT_MS })
  assert.deepEqual(
    responses.map((response) => typeof response),
    ['string', 'string'],
  )
  await set.close()
})

test('a replica that stops ends the wait', async () => {
  const { set, responses, send } = await orphaned(3)
  send(WAITING)
  await set.stop(2)
  assert.deepEqual(responses, ['SHUTTING_DOWN'])
  await set.close()
})
