/**
 * Explores every interleaving of one producer's first transactions at two partitions. Every sent message may arrive at
 * any later time, any number of times, or never; the coordinator and the partitions take one step at a time. A deep run
 * explores three transactions.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { IS_DEEP } from '@stratalog/test-support'
import type { TransactionRecord } from '../transaction-records.ts'
import type { TransactionConfig } from '../transaction-requests.ts'
import { TransactionShard } from '../transaction-shard.ts'
import type { Marker, Outcome, Participant } from '../transaction-types.ts'

const CONFIG: TransactionConfig = {
  timeoutDefaultMs: 1000,
  timeoutMaxMs: 1000,
  producerExpiryMs: 1000,
  registrationExpiryMs: 1000,
  producerCountMax: 1,
  producerEpochMax: 100,
}
const TRANSACTION_COUNT = IS_DEEP ? 3 : 2
const PARTITIONS: readonly Participant[] = [0, 1].map((partition) => {
  return { kind: 'partition', topicId: 'a'.repeat(32), partition }
})

/**
 * Acknowledgements and confirmations are not messages: they may arrive as soon as the partition has the data or marker.
 */
type Message =
  | { readonly type: 'data'; readonly epoch: number; readonly partition: number }
  | { readonly type: 'end'; readonly epoch: number; readonly outcome: Outcome; readonly partitions: readonly number[] }
  | { readonly type: 'answer'; readonly epoch: number; readonly outcome: Outcome }
  | { readonly type: 'marker'; readonly epoch: number; readonly outcome: Outcome; readonly partition: number }

interface Partition {
  /** The lowest epoch that is still accepted. */
  readonly epoch: number
  /** Epoch of the open transaction; -1 = none. */
  readonly open: number
  /** By epoch, for transactions that wrote to this partition. */
  readonly ended: readonly (Outcome | null)[]
}

interface State {
  readonly record: TransactionRecord
  /** Confirmations since the record was written. */
  readonly confirmed: readonly Marker[]
  readonly partitions: readonly Partition[]
  /** All messages ever sent, keyed by their JSON. */
  readonly messages: ReadonlyMap<string, Message>
}

interface Step {
  readonly what: string
  readonly state: State
}

function start(): State {
  const shard = new TransactionShard(CONFIG)
  shard.addFreshIds([0])
  const result = shard.init({ principal: '', count: 1, timeoutMs: 0 }, 0)
  assert.ok(!(result instanceof StratalogError))
  const partition = { epoch: 0, open: -1, ended: Array.from({ length: TRANSACTION_COUNT }, () => null) }
  return { record: result.records[0]!, confirmed: [], partitions: [partition, partition], messages: new Map() }
}

/** A key that is equal for states with the same possible futures. */
function keyOf(state: State): string {
  const { record, confirmed, partitions, messages } = state
  const names: string[] = []
  for (const [name, message] of messages) {
    const isLate = 'partition' in message && partitions[message.partition]!.epoch > message.epoch
    if (!isLate || (message.type === 'data' && !hasEnd(state, message.epoch))) names.push(name)
  }
  return JSON.stringify([record.value, confirmed, partitions, names.sort()])
}

function hasEnd({ messages }: State, epoch: number): boolean {
  return [...messages.values()].some((each) => each.type === 'end' && each.epoch === epoch)
}

function hasResponse({ messages }: State, epoch: number): boolean {
  return [...messages.values()].some((each) => each.type === 'answer' && each.epoch === epoch)
}

function sent(state: State, messages: readonly Message[]): State {
  const all = new Map(state.messages)
  for (const message of messages) all.set(JSON.stringify(message), message)
  return { ...state, messages: all }
}

function has(state: State, message: Message): boolean {
  return state.messages.has(JSON.stringify(message))
}

/** The coordinator as it is in this state. */
function shardOf({ record, confirmed }: State): TransactionShard {
  const shard = new TransactionShard(CONFIG)
  shard.apply(record)
  shard.becomeLeader(0)
  for (const marker of confirmed) shard.onMarkerWritten(marker)
  return shard
}

function decided(state: State, records: readonly TransactionRecord[], markers: readonly Marker[]): State {
  const messages = markers.map(messageOf)
  const record = records.at(-1)
  return sent(record === undefined ? state : { ...state, record, confirmed: [] }, messages)
}

function messageOf({ producerEpoch, outcome, participant }: Marker): Message {
  assert.ok(participant.kind === 'partition')
  return { type: 'marker', epoch: producerEpoch - 1, outcome, partition: participant.partition }
}

/** The client's possible steps. Several of its transactions may be active, because old messages are still in flight. */
function* clientSteps(state: State): Generator<Step> {
  for (let epoch = 0; epoch < TRANSACTION_COUNT; epoch++) {
    if ((epoch > 0 && !hasResponse(state, epoch - 1)) || hasEnd(state, epoch)) continue
    const written = [0, 1].filter((partition) => has(state, { type: 'data', epoch, partition }))
    for (const partition of [0, 1]) {
      if (written.includes(partition)) continue
      yield { what: `writes ${epoch} to ${partition}`, state: sent(state, [{ type: 'data', epoch, partition }]) }
    }
    const isAcknowledged = written.every((partition) => {
      const { open, ended } = state.partitions[partition]!
      return open === epoch || ended[epoch] !== null
    })
    // It may list a partition that received nothing.
    if (isAcknowledged) {
      const end: Message = { type: 'end', epoch, outcome: 'commit', partitions: [0, 1] }
      yield { what: `commits ${epoch}`, state: sent(state, [end]) }
    }
    yield {
      what: `aborts ${epoch}`,
      state: sent(state, [{ type: 'end', epoch, outcome: 'abort', partitions: written }]),
    }
  }
}

function arrive(state: State, message: Message): State {
  const { epoch } = message
  const transaction = { producerId: 0, producerEpoch: epoch }
  switch (message.type) {
    case 'answer':
      return state
    case 'data': {
      const partition = state.partitions[message.partition]!
      if (epoch < partition.epoch || (partition.open >= 0 && partition.open < epoch)) return state
      assert.equal(
        partition.ended[epoch],
        null,
        `partition ${message.partition} accepts data of epoch ${epoch} after its marker`,
      )
      return withPartition(state, message.partition, { ...partition, epoch, open: epoch })
    }
    case 'marker': {
      const partition = state.partitions[message.partition]!
      if (epoch + 1 <= partition.epoch) return state
      const ended = [...partition.ended]
      if (partition.open >= 0) ended[partition.open] = partition.open < epoch ? 'abort' : message.outcome
      return withPartition(state, message.partition, { epoch: epoch + 1, open: -1, ended })
    }
    case 'end': {
      const participants = message.partitions.map((partition) => PARTITIONS[partition]!)
      const result = shardOf(state).end({ transaction, principal: '', outcome: message.outcome, participants }, 0)
      if (result instanceof StratalogError) {
        if (result.code === 'CONCURRENT_TRANSACTIONS') return state
        assert.equal(result.code, 'PRODUCER_FENCED')
        // Long after the first response, the coordinator no longer knows the outcome.
        return hasResponse(state, epoch) ? state : sent(state, [{ type: 'answer', epoch, outcome: 'abort' }])
      }
      const outcome = result.response.error === null ? message.outcome : 'abort'
      return sent(decided(state, result.records, result.markers), [{ type: 'answer', epoch, outcome }])
    }
  }
}

/** A partition reports an open transaction as abandoned. */
function ask(state: State, participant: Participant, producerEpoch: number): State {
  const query = { transaction: { producerId: 0, producerEpoch }, participant, ageMs: 0, isAbandoned: true }
  const { records, response, markers } = shardOf(state).queryOutcome(query, 0)
  assert.ok(response.kind === 'ended')
  return decided(state, records, [...markers, response.marker])
}

/** The coordinator learns that a partition has the marker of a commit. */
function* confirmations(state: State): Generator<Step> {
  for (const { producerEpoch, participants } of state.record.value?.commits ?? []) {
    for (const [index, participant] of PARTITIONS.entries()) {
      const isOwing = participants.some((each) => each.kind === 'partition' && each.partition === index)
      const marker: Marker = { producerId: 0, producerEpoch: producerEpoch + 1, outcome: 'commit', participant }
      const isKnown = state.confirmed.some((each) => each.participant === participant)
      if (!isOwing || isKnown || state.partitions[index]!.epoch <= producerEpoch) continue
      const { records } = shardOf(state).onMarkerWritten(marker)
      const what = `${index} confirms ${producerEpoch}`
      if (records.length > 0) yield { what, state: decided(state, records, []) }
      else yield { what, state: { ...state, confirmed: [...state.confirmed, marker] } }
    }
  }
}

function withPartition(state: State, index: number, partition: Partition): State {
  return { ...state, partitions: state.partitions.map((each, at) => (at === index ? partition : each)) }
}

function* steps(state: State): Generator<Step> {
  yield* clientSteps(state)
  yield* confirmations(state)
  for (const [name, message] of state.messages) yield { what: name, state: arrive(state, message) }
  for (const [index, { open }] of state.partitions.entries()) {
    if (open >= 0) yield { what: `${index} asks about ${open}`, state: ask(state, PARTITIONS[index]!, open) }
  }
}

function check({ partitions, messages }: State): void {
  for (let epoch = 0; epoch < TRANSACTION_COUNT; epoch++) {
    const outcomes = new Set(partitions.flatMap(({ ended }) => ended[epoch] ?? []))
    for (const message of messages.values()) {
      if (message.type === 'answer' && message.epoch === epoch) outcomes.add(message.outcome)
    }
    assert.ok(outcomes.size < 2, `transaction ${epoch} has two outcomes`)
  }
}

test('no order of events gives a transaction two outcomes', () => {
  const first = start()
  const seen = new Map<string, { readonly from: string; readonly what: string } | null>([[keyOf(first), null]])
  let states = [first]
  while (states.length > 0) {
    const found: State[] = []
    for (const state of states) {
      const from = keyOf(state)
      for (const { what, state: next } of steps(state)) {
        if (next === state) continue
        const key = keyOf(next)
        if (seen.has(key)) continue
        seen.set(key, { from, what })
        try {
          check(next)
        } catch (cause) {
          const path: string[] = []
          for (let at = seen.get(key); at; at = seen.get(at.from)) path.unshift(at.what)
          throw new Error(`${(cause as Error).message}:\n${path.join('\n')}`, { cause })
        }
        found.push(next)
      }
    }
    states = found
  }
  assert.ok(seen.size > 1000)
})
