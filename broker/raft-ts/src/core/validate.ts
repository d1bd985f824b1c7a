/**
 * Validates that a message from another node is well-formed, is addressed to this node, and comes from an allowed
 * sender. The message's contents are checked against the log later, by the leader, follower or candidate code.
 */

import type { Entry } from './entry.ts'
import { isNodeId, isPosition, isTerm } from './ids.ts'
import { confStateDefect } from './membership.ts'
import type { Message } from './messages.ts'
import { changeDefect } from './proposals.ts'
import type { Raft } from './raft.ts'
import { ACCEPTED, type StepResult } from './results.ts'

/** Returns why a message must not be handled, or accepts it. */
export function validateMessage<D>(raft: Raft<D>, message: Message<D>): StepResult {
  if (typeof message !== 'object' || message === null) return refused('malformed', 'not a message')
  if (message.group !== raft.group) return refused('wrong-group', `group ${String(message.group)}`)
  if (message.to !== raft.id) return refused('wrong-recipient', `meant for ${String(message.to)}`)
  if (!isNodeId(message.from)) return refused('malformed', `sender ${String(message.from)}`)
  if (message.from === raft.id) return refused('malformed', 'from this node itself')
  if (!isTerm(message.term) || message.term === 0) return refused('term-out-of-range', `term ${String(message.term)}`)
  if (isResponse(message) && !raft.tracker.has(message.from)) {
    return refused('unknown-peer', `${message.from} is not a member`)
  }
  const defect = defectOf(message)
  return defect === null ? ACCEPTED : refused('malformed', defect)
}

type Refusal = Extract<StepResult, { kind: 'refused' }>

function refused(reason: Refusal['reason'], detail: string): StepResult {
  return { kind: 'refused', reason, detail }
}

/**
 * Whether a message is a response, which is accepted only from members. Requests are accepted from any node, because
 * this node may not know of a new member yet.
 */
function isResponse<D>(message: Message<D>): boolean {
  switch (message.type) {
    case 'append-accepted':
    case 'append-rejected':
    case 'heartbeat-response':
    case 'vote-response':
    case 'pre-vote-response':
    case 'read-response':
      return true
    default:
      return false
  }
}

/** Describes what is malformed in a message; null if it is well-formed. The `*Defect` functions work the same way. */
function defectOf<D>(message: Message<D>): string | null {
  switch (message.type) {
    case 'append':
      return (
        positionDefect(message.prev, message.commit) ??
        termDefect(message.prevTerm) ??
        positionDefect(message.recovery?.round ?? 0, message.recovery?.end) ??
        entriesDefect(message)
      )
    case 'append-accepted':
      return positionDefect(message.end)
    case 'append-rejected':
      return (
        positionDefect(message.prev, message.hint) ??
        positionDefect(message.recovery ?? 0) ??
        termDefect(message.hintTerm) ??
        flagDefect(message.unconfigured)
      )
    case 'heartbeat':
      return positionDefect(message.commit, message.readRound)
    case 'heartbeat-response':
      return positionDefect(message.readRound)
    case 'quiesce':
      return positionDefect(message.end) ?? termDefect(message.endTerm)
    case 'vote-request':
    case 'pre-vote-request':
      return (
        positionDefect(message.lastEnd, message.commit) ??
        termDefect(message.lastTerm) ??
        termDefect(message.commitTerm) ??
        flagDefect(message.transfer)
      )
    case 'vote-response':
    case 'pre-vote-response':
      return (
        positionDefect(message.commit) ??
        termDefect(message.commitTerm) ??
        flagDefect(message.granted) ??
        flagDefect(message.provisional ?? false)
      )
    case 'snapshot':
      return snapshotDefect(message)
    case 'transfer-request':
      return isNodeId(message.target) ? null : `target ${String(message.target)}`
    case 'forward-proposal':
      return message.change === null ? null : changeDefect(message.change)
    case 'read-request':
      return contextDefect(message.context)
    case 'read-response':
      return contextDefect(message.context) ?? positionDefect(message.position)
    case 'stale-term':
    case 'timeout-now':
      return null
    default:
      return 'unknown type'
  }
}

function positionDefect(first: unknown, second: unknown = 0): string | null {
  if (!isPosition(first)) return `position ${String(first)}`
  return isPosition(second) ? null : `position ${String(second)}`
}

function termDefect(value: unknown): string | null {
  return isTerm(value) ? null : `term ${String(value)}`
}

function flagDefect(value: unknown): string | null {
  return typeof value === 'boolean' ? null : `flag ${String(value)}`
}

function contextDefect(value: unknown): string | null {
  return typeof value === 'string' || typeof value === 'number' ? null : 'read context'
}

/** Entries must continue `prev` without gaps, with terms that neither decrease nor exceed the sender's. */
function entriesDefect<D>(message: Extract<Message<D>, { type: 'append' }>): string | null {
  const { entries } = message
  if (!Array.isArray(entries)) return 'entries are not a list'
  let end = message.prev
  let previousTerm = message.prevTerm
  if (previousTerm > message.term) return `term ${previousTerm} before the entries is later than the sender's`
  for (let i = 0; i < entries.length; i++) {
    const entry: Entry<D> = entries[i]
    if (typeof entry !== 'object' || entry === null) return 'not an entry'
    if (entry.base !== end || !isPosition(entry.end) || entry.end <= end) return `entry ${i} does not begin at ${end}`
    if (!isTerm(entry.term) || entry.term < previousTerm || entry.term > message.term) return `term of entry ${i}`
    if (entry.kind === 'config') {
      if (entry.change === null || entry.change === undefined) return `entry ${i} has no change`
      const defect = changeDefect(entry.change)
      if (defect !== null) return defect
    } else if (entry.kind !== 'data' && entry.kind !== 'leader') {
      return `kind of entry ${i}`
    }
    if (!(entry.bytes >= 0)) return `size of entry ${i}`
    end = entry.end
    previousTerm = entry.term
  }
  return null
}

function snapshotDefect<D>(message: Extract<Message<D>, { type: 'snapshot' }>): string | null {
  const { snapshot } = message
  if (typeof snapshot !== 'object' || snapshot === null) return 'no snapshot'
  const defect = positionDefect(snapshot.position, snapshot.confPosition) ?? termDefect(snapshot.term)
  if (defect !== null) return defect
  if (snapshot.term > message.term) return 'snapshot has a later term than its sender'
  if (typeof snapshot.confState !== 'object' || snapshot.confState === null) return 'snapshot without configuration'
  if (snapshot.confState.voters?.length === 0) return 'snapshot of a group without voters'
  return confStateDefect(snapshot.confState)
}
