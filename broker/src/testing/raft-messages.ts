/** Random, well-formed Raft messages of every type, for tests of the transport. */
import { encodeVoters, NO_TIMESTAMP, stampBatch } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import type { ConfChange, Message } from 'raft-ts'
import { entriesIn } from '../replication/entry-codec.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { dataBatch, leaderChangeBatch } from './batches.ts'

/** The sending and the receiving broker. */
export interface MessageRoute {
  readonly from: number
  readonly to: number
}

/** Builds an append message whose entries are `batches`. The batches are consecutive and start at offset `prev`. */
export function appendMessage(
  group: string,
  route: MessageRoute,
  batches: readonly Buffer[],
  fields: { readonly prev: number; readonly prevTerm?: number; readonly term: number; readonly commit?: number },
): Extract<Message<Buffer>, { type: 'append' }> {
  const { prev, prevTerm = fields.term, term, commit = 0 } = fields
  const entries = batches.flatMap((batch) => entriesIn(batch))
  return { type: 'append', group, ...nodesOf(route), term, prev, prevTerm, commit, entries }
}

/** Builds a heartbeat message for a partition's Raft group. */
export function heartbeat(group: string, route: MessageRoute, term = 1): Message<Buffer> {
  return { type: 'heartbeat', group, ...nodesOf(route), term, commit: 100, readRound: 0 }
}

/** Returns the Raft group key of a partition. The topic id is derived from the number `topic`. */
export function groupOf(topic: number, partition: number): string {
  return raftGroupKey(topic.toString(16).padStart(32, '0'), partition)
}

function nodesOf({ from, to }: MessageRoute): { from: number; to: number } {
  return { from: nodeOfReplica({ brokerId: from, generation: 0 }), to: nodeOfReplica({ brokerId: to, generation: 0 }) }
}

const position = fc.oneof(fc.nat(1000), fc.maxSafeNat())
const term = fc.oneof(fc.nat(100), fc.nat(0x7fff_ffff))
const flag = fc.boolean()
const bytes = fc.uint8Array({ maxLength: 300 }).map((each) => Buffer.from(each))
const node = fc.record({ brokerId: fc.nat(0xffff), generation: fc.nat(0x7fff) }).map(nodeOfReplica)
const context = fc.oneof(fc.string(), fc.double({ noNaN: true }))
/** Makes fast-check generate objects with the normal prototype, as decoded messages have. */
const PLAIN = { noNullPrototype: true } as const
const stepKind = fc.constantFrom('add-voter', 'add-learner', 'remove', 'update')
const change: fc.Arbitrary<ConfChange> = fc.record(
  {
    transition: fc.constantFrom('auto', 'implicit', 'explicit'),
    steps: fc.array(fc.record({ kind: stepKind, id: node }, PLAIN)),
  },
  PLAIN,
)

/** Generates a message of any type, between random brokers unless `route` is given. */
export function anyMessage(route?: MessageRoute): fc.Arbitrary<Message<Buffer>> {
  const replicaOn = (brokerId: number) => fc.nat(0x7fff).map((generation) => nodeOfReplica({ brokerId, generation }))
  const envelope = {
    group: fc.tuple(fc.integer({ min: 0, max: 4 }), fc.nat(0x7fff_ffff)).map(([topic, index]) => groupOf(topic, index)),
    from: route === undefined ? node : replicaOn(route.from),
    to: route === undefined ? node : replicaOn(route.to),
    term,
  }
  const votes = { ...envelope, commit: position, commitTerm: term }
  return fc.oneof(
    anyAppend(envelope),
    anyMessageOfType('append-accepted', { ...envelope, end: position }),
    anyMessageOfType('append-rejected', {
      ...envelope,
      prev: position,
      hint: position,
      hintTerm: term,
      unconfigured: flag,
    }),
    anyMessageOfType('append-rejected', {
      ...envelope,
      prev: position,
      hint: position,
      hintTerm: term,
      unconfigured: flag,
      recovery: fc.integer({ min: 1, max: 2 ** 31 }),
    }),
    anyMessageOfType('stale-term', envelope),
    anyMessageOfType('heartbeat', { ...envelope, commit: position, readRound: position }),
    anyMessageOfType('heartbeat-response', { ...envelope, readRound: position }),
    anyMessageOfType('quiesce', { ...envelope, end: position, endTerm: term }),
    anyMessageOfType('vote-request', { ...votes, lastEnd: position, lastTerm: term, transfer: flag }),
    anyMessageOfType('pre-vote-request', { ...votes, lastEnd: position, lastTerm: term, transfer: flag }),
    anyMessageOfType('vote-response', { ...votes, granted: flag }),
    anyMessageOfType('vote-response', { ...votes, granted: fc.constant(false), provisional: fc.constant(true) }),
    anyMessageOfType('pre-vote-response', { ...votes, granted: flag }),
    anyMessageOfType('snapshot', { ...envelope, snapshot: anySnapshot() }),
    anyMessageOfType('timeout-now', envelope),
    anyMessageOfType('transfer-request', { ...envelope, target: node }),
    anyMessageOfType('forward-proposal', {
      ...envelope,
      length: position,
      bytes: position,
      data: fc.option(bytes),
      change: fc.option(change),
    }),
    anyMessageOfType('read-request', { ...envelope, context }),
    anyMessageOfType('read-response', { ...envelope, context, position }),
  )
}

type Arbitraries<T> = { [K in keyof T]: fc.Arbitrary<T[K]> }
/** The member of the message union for type `T`. Unlike `Extract`, it also finds a member that covers several types. */
type OfType<T, M = Message<Buffer>> = M extends { readonly type: infer U } ? (T extends U ? M : never) : never

function anyMessageOfType<T extends Message<Buffer>['type']>(
  type: T,
  fields: Arbitraries<Omit<OfType<T>, 'type'>>,
): fc.Arbitrary<Message<Buffer>> {
  return fc.record(fields).map((each) => ({ type, ...each }) as unknown as Message<Buffer>)
}

function anySnapshot() {
  const nodes = fc.array(node, { maxLength: 5 })
  const sets = { voters: nodes, votersOutgoing: nodes, learners: nodes, learnersNext: nodes }
  const confState = fc.record({ ...sets, autoLeave: flag }, PLAIN)
  return fc.record({ position, term, confState, confPosition: position, data: fc.option(bytes) }, PLAIN)
}

/** Generates an append whose batches span several terms, and include leader changes and membership changes. */
function anyAppend(envelope: Arbitraries<{ group: string; from: number; to: number; term: number }>) {
  const kind = fc.constantFrom('data', 'leader', 'config')
  const batch = fc.record({ kind, recordCount: fc.integer({ min: 1, max: 3 }), valueBytes: fc.nat(200), change })
  const shape = fc.record({
    prev: fc.nat(1_000_000),
    prevTerm: fc.integer({ min: 1, max: 9 }),
    commit: position,
    termsAhead: fc.nat(5),
    batches: fc.array(batch, { maxLength: 6 }),
  })
  return fc
    .tuple(fc.record(envelope), shape)
    .map(([{ group, from, to }, { prev, prevTerm, commit, termsAhead, batches }]) => {
      const encodedBatches: Buffer[] = []
      let end = prev
      let epoch = prevTerm
      for (const each of batches) {
        if (each.kind === 'leader') epoch++
        const { recordCount, valueBytes } = each
        if (each.kind === 'leader') encodedBatches.push(leaderChangeBatch(end, epoch))
        else if (each.kind === 'config') encodedBatches.push(configBatch(end, epoch, each.change))
        else encodedBatches.push(dataBatch({ baseOffset: end, epoch, recordCount, valueBytes }))
        end += each.kind === 'data' ? recordCount : 1
      }
      const append = appendMessage(group, { from: 0, to: 0 }, encodedBatches, {
        prev,
        prevTerm,
        term: epoch + termsAhead,
        commit,
      })
      return { ...append, from, to } as Message<Buffer>
    })
}

function configBatch(baseOffset: number, epoch: number, change: ConfChange): Buffer {
  const context = Buffer.from(JSON.stringify(change))
  const batch = encodeVoters({ voterIds: [1, 2], learnerIds: [3], context, timestamp: NO_TIMESTAMP })
  stampBatch(batch, 0, baseOffset, epoch)
  return batch
}
