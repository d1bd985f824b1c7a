/** Decodes the fields of a Raft message, and checks every number's range. */
import { stratalog } from '@stratalog/proto'
import {
  type AppendMessage,
  type ConfChange,
  type Entry,
  isNodeId,
  isPosition,
  isTerm,
  type Message,
  type NodeId,
  type Position,
  type ReadContext,
  type Snapshot,
  type Term,
} from 'raft-ts'
import { assertWellFormed } from './malformed-frame.ts'

/** A message as the generated decoder returns it: fields with default values may be absent. */
export type RaftFields = stratalog.v1.RaftMessage.$Properties
/** Parses the payload of an append message into log entries. */
export type EntriesReader = (
  append: Pick<AppendMessage<Buffer>, 'prev' | 'prevTerm' | 'term'>,
  bytes: Buffer,
) => Entry<Buffer>[]

interface Envelope {
  readonly group: string
  readonly from: NodeId
  readonly to: NodeId
  readonly term: Term
}

const Type: typeof stratalog.v1.RaftMessageType = stratalog.v1.RaftMessageType
/** Node ids are int32, as in Kafka's control records. */
const NODE_MAX = 0x7fff_ffff

export function messageOf(fields: RaftFields, group: string, bytes: Buffer, entriesOf: EntriesReader): Message<Buffer> {
  const envelope = { group, from: checkedNodeId(fields.from), to: checkedNodeId(fields.to), term: term(fields.term) }
  switch (fields.type) {
    case Type.RAFT_MESSAGE_TYPE_APPEND: {
      const { from, to } = envelope
      const [prev, prevTerm] = [position(fields.prev), term(fields.positionTerm)]
      const commit = position(fields.commit)
      const round = position(fields.recoveryRound)
      const entries = entriesOf({ term: envelope.term, prev, prevTerm }, bytes)
      // Avoid spreads, because this runs for every batch.
      const append = { type: 'append', group, from, to, term: envelope.term, prev, prevTerm, commit, entries } as const
      return round === 0 ? append : { ...append, recovery: { round, end: position(fields.end) } }
    }
    case Type.RAFT_MESSAGE_TYPE_SNAPSHOT:
      return { type: 'snapshot', ...envelope, snapshot: snapshotOf(fields, dataOf(fields, bytes)) }
    case Type.RAFT_MESSAGE_TYPE_FORWARD_PROPOSAL: {
      const sizes = { length: position(fields.proposalLength), bytes: position(fields.proposalBytes) }
      const change = changeOf(fields.change ?? null)
      return { type: 'forward-proposal', ...envelope, ...sizes, data: dataOf(fields, bytes), change }
    }
    default:
      assertWellFormed(bytes.length === 0, () => `a message of type ${fields.type} has a payload`)
      return payloadlessMessageOf(fields, envelope)
  }
}

function payloadlessMessageOf(fields: RaftFields, envelope: Envelope): Message<Buffer> {
  // `flag` is a boolean protobuf field whose meaning depends on the message type.
  const { type, flag } = fields
  switch (type) {
    case Type.RAFT_MESSAGE_TYPE_APPEND_ACCEPTED: {
      // Avoid a spread, because this runs for every batch.
      const { group, from, to } = envelope
      return { type: 'append-accepted', group, from, to, term: envelope.term, end: position(fields.end) }
    }
    case Type.RAFT_MESSAGE_TYPE_APPEND_REJECTED: {
      const hint = { hint: position(fields.end), hintTerm: term(fields.positionTerm) }
      const round = position(fields.recoveryRound)
      const state = { unconfigured: flag === true, ...(round === 0 ? {} : { recovery: round }) }
      return { type: 'append-rejected', ...envelope, prev: position(fields.prev), ...hint, ...state }
    }
    case Type.RAFT_MESSAGE_TYPE_STALE_TERM:
      return { type: 'stale-term', ...envelope }
    case Type.RAFT_MESSAGE_TYPE_HEARTBEAT: {
      const commit = position(fields.commit)
      return { type: 'heartbeat', ...envelope, commit, readRound: position(fields.readRound) }
    }
    case Type.RAFT_MESSAGE_TYPE_HEARTBEAT_RESPONSE:
      return { type: 'heartbeat-response', ...envelope, readRound: position(fields.readRound) }
    case Type.RAFT_MESSAGE_TYPE_QUIESCE: {
      const last = { end: position(fields.end), endTerm: term(fields.positionTerm) }
      return { type: 'quiesce', ...envelope, ...last, ...(flag === true && { answer: true }) }
    }
    case Type.RAFT_MESSAGE_TYPE_TIMEOUT_NOW:
      return { type: 'timeout-now', ...envelope }
    case Type.RAFT_MESSAGE_TYPE_TRANSFER_REQUEST:
      return { type: 'transfer-request', ...envelope, target: checkedNodeId(fields.target) }
    case Type.RAFT_MESSAGE_TYPE_READ_REQUEST:
      return { type: 'read-request', ...envelope, context: contextOf(fields) }
    case Type.RAFT_MESSAGE_TYPE_READ_RESPONSE:
      return { type: 'read-response', ...envelope, context: contextOf(fields), position: position(fields.end) }
    default:
      return voteOf(fields, envelope)
  }
}

/** Decodes a vote message. Avoids spreads, because thousands of groups may vote concurrently. */
function voteOf(fields: RaftFields, envelope: Envelope): Message<Buffer> {
  const { group, from, to } = envelope
  const [commit, commitTerm] = [position(fields.commit), term(fields.commitTerm)]
  const flag = fields.flag === true
  switch (fields.type) {
    case Type.RAFT_MESSAGE_TYPE_VOTE_REQUEST:
    case Type.RAFT_MESSAGE_TYPE_PRE_VOTE_REQUEST: {
      const type = fields.type === Type.RAFT_MESSAGE_TYPE_VOTE_REQUEST ? 'vote-request' : 'pre-vote-request'
      const [lastEnd, lastTerm] = [position(fields.end), term(fields.positionTerm)]
      return { type, group, from, to, term: envelope.term, commit, commitTerm, lastEnd, lastTerm, transfer: flag }
    }
    case Type.RAFT_MESSAGE_TYPE_VOTE_RESPONSE:
    case Type.RAFT_MESSAGE_TYPE_PRE_VOTE_RESPONSE: {
      const type = fields.type === Type.RAFT_MESSAGE_TYPE_VOTE_RESPONSE ? 'vote-response' : 'pre-vote-response'
      const response = { type, group, from, to, term: envelope.term, commit, commitTerm, granted: flag } as const
      return fields.provisional ? { ...response, provisional: true } : response
    }
    default:
      assertWellFormed(false, () => `message type ${fields.type} is not known`)
  }
}

function snapshotOf({ snapshot }: RaftFields, data: Buffer | null): Snapshot<Buffer> {
  assertWellFormed(snapshot !== null && snapshot !== undefined, 'a snapshot message without a snapshot')
  const confState = {
    voters: checkedNodeIds(snapshot.voters),
    votersOutgoing: checkedNodeIds(snapshot.votersOutgoing),
    learners: checkedNodeIds(snapshot.learners),
    learnersNext: checkedNodeIds(snapshot.learnersNext),
    autoLeave: snapshot.autoLeave === true,
  }
  const { position: at, term: atTerm, confPosition } = snapshot
  return { position: position(at), term: term(atTerm), confState, confPosition: position(confPosition), data }
}

function dataOf(fields: RaftFields, bytes: Buffer): Buffer | null {
  if (fields.hasPayload === true) return bytes
  assertWellFormed(bytes.length === 0, 'a message without data has a payload')
  return null
}

/** Parses a membership change. Checks only its shape; the Raft core validates the rest. */
function changeOf(text: string | null): ConfChange | null {
  if (text === null) return null
  let change: unknown
  try {
    change = JSON.parse(text)
  } catch {
    change = null
  }
  assertWellFormed(isConfChange(change), 'an invalid membership change')
  return change
}

function isConfChange(value: unknown): value is ConfChange {
  return typeof value === 'object' && value !== null && 'transition' in value && 'steps' in value
}

function contextOf({ contextText, contextNumber }: RaftFields): ReadContext {
  const context = contextText ?? contextNumber ?? null
  assertWellFormed(context !== null, 'a read without a context')
  return context
}

function position(value: number | null | undefined): Position {
  const checked = value ?? 0
  assertWellFormed(isPosition(checked), () => `position ${checked}`)
  return asInteger(checked)
}

function term(value: number | null | undefined): Term {
  const checked = value ?? 0
  assertWellFormed(isTerm(checked), () => `term ${checked}`)
  return asInteger(checked)
}

/**
 * Makes V8 represent a whole number as an integer where possible. A decoded 64-bit number is represented as a float,
 * which needs a separate allocation in every field that stores it.
 */
function asInteger(whole: number): number {
  return Math.trunc(whole)
}

function checkedNodeId(value: number | null | undefined): NodeId {
  const checked = value ?? 0
  assertWellFormed(isNodeId(checked) && checked <= NODE_MAX, () => `node ${checked}`)
  return checked
}

function checkedNodeIds(values: readonly number[] | null | undefined): NodeId[] {
  return (values ?? []).map(checkedNodeId)
}
