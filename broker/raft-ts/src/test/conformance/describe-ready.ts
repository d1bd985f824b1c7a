/** Formats a Ready (a Raft node's pending output) as etcd/raft's test scripts print it. */
import type { Message } from '../../core/messages.ts'
import type { Ready } from '../../core/ready.ts'
import {
  describeAppendDone,
  describeAppendWork,
  describeApplyDone,
  describeApplyWork,
  describeEntry,
  describeHardState,
  describeMessage,
  describeRole,
  describeSnapshot,
} from './describe.ts'
import type { ScriptNode } from './script-node.ts'

/** Formats a Ready of `node`. `messages` replaces `ready.messages`, because etcd's Ready contains a different set. */
export function describeReady(node: ScriptNode, ready: Ready<string>, messages: readonly Message<string>[]): string {
  const lines: string[] = []
  const { softState, persist, committed } = ready
  const { lastPrinted } = node
  if (softState !== null && (softState.role !== lastPrinted.role || softState.leaderId !== lastPrinted.leaderId)) {
    lines.push(`Lead:${softState.leaderId ?? 0} State:${describeRole(softState.role)}`)
    lastPrinted.role = softState.role
    lastPrinted.leaderId = softState.leaderId
  }
  let mustSync = false
  if (persist !== null) {
    const { hardState, entries, snapshot } = persist
    if (hardState !== null) {
      lines.push(`HardState ${describeHardState(hardState)}`)
      mustSync = hardState.term !== lastPrinted.term || hardState.vote !== lastPrinted.vote
      lastPrinted.term = hardState.term
      lastPrinted.vote = hardState.vote
    }
    mustSync ||= entries.length > 0
    if (entries.length > 0) lines.push('Entries:', ...entries.map(describeEntry))
    if (snapshot !== null) lines.push(`Snapshot ${describeSnapshot(snapshot)}`)
  }
  if (committed !== null) lines.push('CommittedEntries:', ...committed.entries.map(describeEntry))
  const texts = messages.map((message) => describeMessage(message))
  if (node.async) texts.push(...describeStorageMessages(node, ready))
  if (texts.length > 0) lines.push('Messages:', ...texts)
  return lines.length === 0 ? '<empty Ready>' : `Ready MustSync=${mustSync}:\n${lines.join('\n')}\n`
}

function describeStorageMessages(node: ScriptNode, ready: Ready<string>): string[] {
  const { persist, committed } = ready
  const texts: string[] = []
  if (persist !== null) {
    const responses = persist.responses.map((message) => describeMessage(message))
    if (persist.attestation.term > 0 || persist.snapshot !== null) responses.push(describeAppendDone(node.id, persist))
    texts.push(describeAppendWork(node.id, persist, responses))
  }
  if (committed !== null) {
    texts.push(describeApplyWork(node.id, committed.entries, [describeApplyDone(node.id, committed.entries)]))
  }
  return texts
}
