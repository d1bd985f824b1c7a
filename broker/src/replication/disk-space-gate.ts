/**
 * Stops replicating client records to brokers that are low on disk space.
 *
 * A broker that is low on space rejects records from clients. Once it has used half of its reserved free space, it also
 * rejects replicated records. Control batches are always replicated, because a new leader needs one before it can serve
 * reads, and because a batch that deletes records frees space.
 */
import { isControl } from '@stratalog/proto/records'
import type { Entry, Message, NodeId, RawNode } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { retainMessageBatches } from './entry-memory.ts'
import type { PeerTransport } from './peer-transport.ts'
import { brokerOfNode } from './raft-ids.ts'

export interface ReplicaDiskSpace {
  /** True if no broker is low on disk space. */
  readonly isAmple: boolean
  /** Reserves space for bytes that this broker has accepted. */
  reserve(bytes: number): void
  /** Called when accepted bytes were written to the disk. */
  onWritten(bytes: number): void
  /** Whether the broker accepts client records. */
  acceptsRecords(brokerId: number): boolean
  /** Whether the broker accepts replicated client records. */
  acceptsReplicatedRecords(brokerId: number): boolean
}

/** Reports that there is always space. For logs that may use the disk reserve: metadata and consumer groups. */
export const AMPLE_DISK_SPACE: ReplicaDiskSpace = {
  isAmple: true,
  reserve: () => undefined,
  onWritten: () => undefined,
  acceptsRecords: () => true,
  acceptsReplicatedRecords: () => true,
}

/** Whether the receiver has disk space for the message's entries. */
function hasSpaceFor(message: Message<Buffer>, diskSpace: ReplicaDiskSpace): boolean {
  return diskSpace.isAmple || diskSpace.acceptsReplicatedRecords(brokerOfNode(message.to)) || !carriesRecords(message)
}

/** Whether `self` and a majority of the voters accept client records. */
export function canAcceptRecords(diskSpace: ReplicaDiskSpace, self: NodeId, voters: readonly NodeId[]): boolean {
  const withSpace = voters.filter((node) => diskSpace.acceptsRecords(brokerOfNode(node)))
  return diskSpace.acceptsRecords(brokerOfNode(self)) && 2 * withSpace.length > voters.length
}

function bytesIn(message: Message<Buffer>): number {
  if (message.type !== 'append') return 0
  let bytes = 0
  for (const entry of message.entries) bytes += entry.bytes
  return bytes
}

/** Whether the message appends a batch other than a control batch. */
export function carriesRecords(message: Message<Buffer>): boolean {
  return message.type === 'append' && message.entries.some(isClientBatch)
}

function isClientBatch({ kind, data }: Entry<Buffer>): boolean {
  return kind === 'data' && data !== null && !isControl(data, 0)
}

const NO_NODES: readonly NodeId[] = []

/**
 * Drops the messages of one Raft group whose receiver lacks disk space for their records.
 *
 * A leader sends no records to a broker that reported exhausted space, until that broker has space again. A replica
 * drops records that arrive anyway, and Raft treats them as lost messages. Records therefore do not accumulate in
 * memory, and a replica with a full disk still votes, learns of commits and counts as live.
 */
export class DiskSpaceGate {
  readonly #node: RawNode<Buffer>
  readonly #diskSpace: ReplicaDiskSpace
  readonly #transport: PeerTransport
  readonly #log: Pick<PartitionLog, 'state'>
  /** Followers to which replication is paused for lack of disk space. */
  #pausedFollowers: readonly NodeId[] = NO_NODES

  constructor(
    node: RawNode<Buffer>,
    diskSpace: ReplicaDiskSpace,
    transport: PeerTransport,
    log: Pick<PartitionLog, 'state'>,
  ) {
    this.#node = node
    this.#diskSpace = diskSpace
    this.#transport = transport
    this.#log = log
  }

  /** Sends the message unless its receiver lacks disk space. */
  send(message: Message<Buffer>): void {
    if (hasSpaceFor(message, this.#diskSpace)) {
      retainMessageBatches(message)
      this.#transport.send(message)
      return
    }
    if (!this.#pausedFollowers.includes(message.to)) this.#pausedFollowers = [...this.#pausedFollowers, message.to]
    this.#node.setReplicationPaused(message.to, true)
  }

  /** Whether a received message is accepted; if so, its bytes are counted. */
  accepts(message: Message<Buffer>): boolean {
    if (!hasSpaceFor(message, this.#diskSpace)) return false
    // The disk filled up between two measurements, so further entries would only queue in memory.
    if (this.#log.state.kind === 'disk-full' && carriesRecords(message)) return false
    this.#diskSpace.reserve(bytesIn(message))
    return true
  }

  /** Resumes replication to the paused followers that have disk space again. */
  tick(): void {
    if (this.#pausedFollowers.length === 0) return
    for (const node of this.#pausedFollowers) {
      if (!this.#diskSpace.acceptsReplicatedRecords(brokerOfNode(node))) continue
      this.#pausedFollowers = this.#pausedFollowers.filter((other) => other !== node)
      this.#node.setReplicationPaused(node, false)
    }
  }
}
