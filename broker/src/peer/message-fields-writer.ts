/**
 * Converts a Raft message to the fields of `RaftMessage` in peer.proto. The message types share the fields `end`,
 * `positionTerm` and `flag`, and each type gives them its own meaning.
 */
import { invariant, stratalog } from '@stratalog/proto'
import type { Message, Snapshot } from 'raft-ts'

type Fields = stratalog.v1.RaftMessage.$Properties
const Type: typeof stratalog.v1.RaftMessageType = stratalog.v1.RaftMessageType

/** All fields except the Raft group and the size of the payload. */
export function fieldsOf(message: Message<Buffer>): Fields {
  // Assign instead of spreading, because this runs for every heartbeat of every group.
  const fields = typeSpecificFieldsOf(message)
  fields.from = message.from
  fields.to = message.to
  fields.term = message.term
  return fields
}

function typeSpecificFieldsOf(message: Message<Buffer>): Fields {
  switch (message.type) {
    case 'append': {
      const { prev, prevTerm: positionTerm, commit, recovery } = message
      const fields: Fields = { type: Type.RAFT_MESSAGE_TYPE_APPEND, prev, positionTerm, commit }
      if (recovery === undefined) return fields
      return { ...fields, recoveryRound: recovery.round, end: recovery.end }
    }
    case 'append-accepted':
      return { type: Type.RAFT_MESSAGE_TYPE_APPEND_ACCEPTED, end: message.end }
    case 'append-rejected': {
      const { prev, hint: end, hintTerm: positionTerm, unconfigured: flag, recovery = 0 } = message
      const type = Type.RAFT_MESSAGE_TYPE_APPEND_REJECTED
      return { type, prev, end, positionTerm, flag, ...(recovery === 0 ? {} : { recoveryRound: recovery }) }
    }
    case 'stale-term':
      return { type: Type.RAFT_MESSAGE_TYPE_STALE_TERM }
    case 'heartbeat':
      return { type: Type.RAFT_MESSAGE_TYPE_HEARTBEAT, commit: message.commit, readRound: message.readRound }
    case 'heartbeat-response':
      return { type: Type.RAFT_MESSAGE_TYPE_HEARTBEAT_RESPONSE, readRound: message.readRound }
    case 'quiesce': {
      const { end, endTerm: positionTerm, answer: flag = false } = message
      return { type: Type.RAFT_MESSAGE_TYPE_QUIESCE, end, positionTerm, flag }
    }
    case 'timeout-now':
      return { type: Type.RAFT_MESSAGE_TYPE_TIMEOUT_NOW }
    case 'transfer-request':
      return { type: Type.RAFT_MESSAGE_TYPE_TRANSFER_REQUEST, target: message.target }
    case 'snapshot': {
      const snapshot = snapshotFields(message.snapshot)
      return { type: Type.RAFT_MESSAGE_TYPE_SNAPSHOT, snapshot, hasPayload: message.snapshot.data !== null }
    }
    default:
      return infrequentFieldsOf(message)
  }
}

type InfrequentMessage = Extract<
  Message<Buffer>,
  {
    type:
      | 'vote-request'
      | 'pre-vote-request'
      | 'vote-response'
      | 'pre-vote-response'
      | 'forward-proposal'
      | 'read-request'
      | 'read-response'
  }
>

function infrequentFieldsOf(message: InfrequentMessage): Fields {
  switch (message.type) {
    case 'vote-request':
    case 'pre-vote-request': {
      const { lastEnd: end, lastTerm: positionTerm, commit, commitTerm, transfer: flag } = message
      const isVote = message.type === 'vote-request'
      const type = isVote ? Type.RAFT_MESSAGE_TYPE_VOTE_REQUEST : Type.RAFT_MESSAGE_TYPE_PRE_VOTE_REQUEST
      return { type, end, positionTerm, commit, commitTerm, flag }
    }
    case 'vote-response':
    case 'pre-vote-response': {
      const { commit, commitTerm, granted: flag, provisional = false } = message
      const isVote = message.type === 'vote-response'
      const type = isVote ? Type.RAFT_MESSAGE_TYPE_VOTE_RESPONSE : Type.RAFT_MESSAGE_TYPE_PRE_VOTE_RESPONSE
      return { type, commit, commitTerm, flag, ...(provisional ? { provisional } : {}) }
    }
    case 'forward-proposal': {
      const { length: proposalLength, bytes: proposalBytes, data, change } = message
      return {
        type: Type.RAFT_MESSAGE_TYPE_FORWARD_PROPOSAL,
        proposalLength,
        proposalBytes,
        hasPayload: data !== null,
        ...(change === null ? {} : { change: JSON.stringify(change) }),
      }
    }
    case 'read-request':
      return { type: Type.RAFT_MESSAGE_TYPE_READ_REQUEST, ...contextFields(message.context) }
    case 'read-response':
      return { type: Type.RAFT_MESSAGE_TYPE_READ_RESPONSE, end: message.position, ...contextFields(message.context) }
    default:
      return unknownType(message)
  }
}

function snapshotFields({ position, term, confPosition, confState }: Snapshot): stratalog.v1.RaftSnapshot.$Properties {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = confState
  return {
    position,
    term,
    confPosition,
    autoLeave,
    voters: [...voters],
    votersOutgoing: [...votersOutgoing],
    learners: [...learners],
    learnersNext: [...learnersNext],
  }
}

function contextFields(context: string | number): Fields {
  return typeof context === 'string' ? { contextText: context } : { contextNumber: context }
}

function unknownType(message: never): never {
  invariant(false, () => `no wire format for a message ${JSON.stringify(message)}`)
}
