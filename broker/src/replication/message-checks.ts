/** What a Raft group checks of a message before its node handles it. */
import type { Message, RawNode } from 'raft-ts'
import { entriesDefect } from './entry-codec.ts'
import { decodeSnapshotData } from './snapshot-data.ts'

/** Describes what is wrong with the payload of a message; null if it is well-formed. */
export function defectOf(message: Message<Buffer>): string | null {
  if (message.type === 'append') return entriesDefect(message.entries)
  if (message.type !== 'snapshot' || message.snapshot.data === null) return null
  return decodeSnapshotData(message.snapshot.data) === null ? 'the data of the snapshot is malformed' : null
}

/** Whether the node would act on the message by assuming that its log matches the sender's. */
export function continuesLog({ type, to, term }: Message<Buffer>, node: RawNode<Buffer>): boolean {
  return (type === 'append' || type === 'quiesce' || type === 'snapshot') && to === node.id && term >= node.term
}

/** Whether the message is an append without entries, whose response still waits for the earlier writes. */
export function isEmptyAppend(message: Message<Buffer>): boolean {
  return message.type === 'append' && message.entries.length === 0
}
