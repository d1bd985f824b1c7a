/** Sends Raft messages to other brokers; they may be lost, duplicated or reordered. */
import type { Message } from 'raft-ts'

/** The transport for Raft messages. `send` never blocks and never throws. */
export interface PeerTransport {
  send(message: Message<Buffer>): void
}
