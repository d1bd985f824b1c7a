/**
 * Stops replicating client records to brokers that are low on disk space.
 *
 * A broker that is low on space rejects records from clients, and also from leaders once its reserve is nearly used.
 * Control batches are always replicated: a new leader needs one to serve reads, and a deletion request frees space.
 */
import { isControl } from '@stratalog/proto/records'
import type { Entry, Message, NodeId, RawNode } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { holdSent } from './entry-memory.ts'
import type { PeerTransport } from './peer-transport.ts'
import { brokerOfNode } from './raft-ids.ts'

export interface ReplicaDiskSpace {
  /** True if no broker is low on disk space. */
  readonly isAmple: boolean
  /** Reserves space for bytes that this broker has accepted. */
  spend(bytes: number): void
  /** Called when accepted bytes were written to the disk. */
  written(bytes: number): void
  /** Whether the broker accepts client records. */
  takesRecords(brokerId: number): boolean
  /** Whether the broker accepts replicated client records. */
  takesReplicatedRecords(brokerId: number): boolean
}

/** For logs that may use the reserve: metadata and consumer groups. */
export const AMPLE_DISK_SPACE: ReplicaDiskSpace = {
  isAmple: true,
  spend: () => undefined,
  written: () => undefined,
  takesRecords: () => true,
  takesReplicatedRecords: () => true,
}

/** Whether the receiver has disk space for the message's entries. */
function hasRoomFor(message: Message<Buffer>, room: ReplicaDiskSpace): boolean {
  return room.isAmple || room.takesReplicatedRecords(brokerOfNode(message.to)) || !carriesRecords(message)
}

/** Whether `self` and a majority of the voters accept client records. */
export function canAcceptRecords(room: ReplicaDiskSpace, self: NodeId, voters: readonly NodeId[]): boolean {
  const withRoom = voters.filter((node) => room.takesRecords(brokerOfNode(node)))
  return room.takesRecords(brokerOfNode(self)) && 2 * withRoom.length > voters.length
}

function bytesIn(message: Message<Buffer>): number {
  if (message.type !== 'append') return 0
  let bytes = 0
  for (const entry of message.entries) bytes += entry.bytes
  return bytes
}

function carriesRecords(message: Message<Buffer>): boolean {
  return message.type === 'append' && message.entries.some(isOfClient)
}

function isOfClient({ kind, data }: Entry<Buffer>): boolean {
  return kind === 'data' && data !== null && !isControl(data, 0)
}

const NONE: readonly NodeId[] = []

/**
 * Drops the messages of one Raft group whose receiver lacks disk space for their records.
 *
 * A leader sends no records to a broker that reported low space until it recovers. A replica drops those that arrive
 * anyway, which Raft treats as lost messages. Records therefore do not accumulate in memory, and a replica with a full
 * disk still votes, learns of commits and counts as live.
 */
export class DiskSpaceGate {
  readonly #node: RawNode<Buffer>
  readonly #room: ReplicaDiskSpace
  readonly #transport: PeerTransport
  readonly #log: Pick<PartitionLog, 'state'>
  /** Followers to which replication is paused for lack of disk space. */
  #heldOff: readonly NodeId[] = NONE

  constructor(
    node: RawNode<Buffer>,
    room: ReplicaDiskSpace,
    transport: PeerTransport,
    log: Pick<PartitionLog, 'state'>,
  ) {
    this.#node = node
    this.#room = room
    this.#transport = transport
    this.#log = log
  }

  /** Sends the message unless its receiver lacks disk space. */
  send(message: Message<Buffer>): void {
    if (hasRoomFor(message, this.#room)) {
      holdSent(message)
      this.#transport.send(message)
      return
    }
    if (!this.#heldOff.includes(message.to)) this.#heldOff = [...this.#heldOff, message.to]
    this.#node.holdOff(message.to, true)
  }

  /** Whether a received message is accepted; if so, its bytes are counted. */
  takes(message: Message<Buffer>): boolean {
    if (!hasRoomFor(message, this.#room)) return false
    // The disk filled up between two measurements, so further entries would only queue in memory.
    if (this.#log.state.kind === 'disk-full' && carriesRecords(message)) return false
    this.#room.spend(bytesIn(message))
    return true
  }

  tick(): void {
    if (this.#heldOff.length === 0) return
    for (const node of this.#heldOff) {
      if (!this.#room.takesReplicatedRecords(brokerOfNode(node))) continue
      this.#heldOff = this.#heldOff.filter((other) => other !== node)
      this.#node.holdOff(node, false)
    }
  }
}
