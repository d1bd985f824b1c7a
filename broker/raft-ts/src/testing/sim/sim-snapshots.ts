/**
 * Transfers snapshots that carry application state over the simulated network. The state is split into chunks,
 * reassembled, and delivered whole.
 *
 * Drives `SnapshotSender` and `SnapshotReceiver` as an application would, under faults: chunks and responses are lost,
 * duplicated, reordered and delayed like any message, either side may crash, a restarted receiver has lost all chunks,
 * and a sender may give up partway.
 *
 * Invariant: a reassembled state is byte for byte the one that was sent.
 */
import type { NodeId } from '../../core/ids.ts'
import type { SnapshotMessage } from '../../core/messages.ts'
import { type ChunkResult, type SnapshotChunk, SnapshotSender } from '../../core/snapshot-chunks.ts'
import type { Random } from './random.ts'
import type { SimNetwork } from './sim-network.ts'
import { type SimNode, STATE_BYTES_MAX } from './sim-node.ts'
import { assertInvariant } from './violation.ts'

/** Time without a response after which a sender resumes from the receiver's last position. */
const RETRY_MS = 400
/** Retries before a sender gives up. */
const RETRY_COUNT_MAX = 20

/** The cluster operations that a transfer needs. */
export interface TransferHost {
  readonly network: SimNetwork
  readonly random: Random
  node(id: NodeId): SimNode | undefined
  /** Runs a task at a node that is up: now, or when it resumes from a pause. */
  runAt(node: SimNode, run: () => void): void
  /** Runs a task later, unless the node restarts first. */
  after(node: SimNode, delayMs: number, run: () => void): void
  /** Delivers the snapshot message to its receiver, once all chunks have arrived. */
  deliver(message: SnapshotMessage): void
  /** Reports the outcome to the sender. */
  reportOutcome(message: SnapshotMessage, ok: boolean): void
  /** Adds a line to the trace. */
  logEvent(node: NodeId, text: () => string): void
}

/** One attempt to transfer a snapshot to a node. */
export class SnapshotTransfer {
  readonly #host: TransferHost
  readonly #message: SnapshotMessage
  readonly #sender: SnapshotSender
  readonly #senderIncarnation: number
  /** The byte offset that the receiver expects next, as far as the sender knows. */
  #receiverOffset = 0
  /** The byte offset at which the sender last resumed after a gap. */
  #resumedOffset = -1
  /** Whether the receiver has responded in the current retry interval. */
  #hasResponded = false
  #retryCount = 0
  #ended = false

  constructor(host: TransferHost, message: SnapshotMessage) {
    const { position, term, data } = message.snapshot
    const { random } = host
    this.#host = host
    this.#message = message
    this.#sender = new SnapshotSender(
      position,
      term,
      stateOf(data as number),
      random.between(20, 200),
      random.pick([1, 2, 4]),
    )
    this.#senderIncarnation = host.node(message.from)!.incarnation
  }

  start(): void {
    this.#sendChunks()
    this.#scheduleRetry()
  }

  #sendChunks(): void {
    for (let chunk = this.#sender.next(); chunk !== null; chunk = this.#sender.next()) this.#sendChunk(chunk)
  }

  #scheduleRetry(): void {
    const from = this.#host.node(this.#message.from)!
    this.#host.after(from, RETRY_MS, () => {
      if (this.#ended) return
      if (!this.#hasResponded) {
        this.#retryCount++
        this.#sender.resumeAt(this.#receiverOffset)
      }
      this.#hasResponded = false
      if (this.#retryCount > RETRY_COUNT_MAX || this.#host.random.chance(0.05)) {
        this.#end(false)
        return
      }
      this.#sendChunks()
      this.#scheduleRetry()
    })
  }

  #sendChunk(chunk: SnapshotChunk): void {
    const { from, to } = this.#message
    const { network } = this.#host
    network.transmit(from, to, () => {
      const receiver = this.#host.node(to)
      if (receiver?.up !== true) return
      this.#host.runAt(receiver, () => {
        const result = this.#accept(receiver, chunk)
        network.transmit(to, from, () => this.#onResponse(result))
      })
    })
  }

  #accept(receiver: SimNode, chunk: SnapshotChunk): ChunkResult {
    const result = receiver.snapshotReceiver.accept(chunk)
    const { position, term, offset, bytes } = chunk
    this.#host.logEvent(receiver.id, () => {
      const where = result.kind === 'complete' ? '' : ` ${result.nextOffset}`
      return `gets bytes ${offset}..${offset + bytes.length} of the state at ${position}@${term}: ${result.kind}${where}`
    })
    if (result.kind !== 'complete') return result
    const { data } = this.#message.snapshot
    assertInvariant(
      isStateOf(result.data, data as number),
      'snapshot-whole',
      () => `${receiver.id} reassembles ${position}@${term} incorrectly`,
    )
    this.#host.deliver(this.#message)
    return result
  }

  #onResponse(result: ChunkResult): void {
    const from = this.#host.node(this.#message.from)
    if (this.#ended || from?.up !== true || from.incarnation !== this.#senderIncarnation) return
    this.#host.runAt(from, () => this.#handleResponse(result))
  }

  #handleResponse(result: ChunkResult): void {
    if (this.#ended) return
    this.#hasResponded = true
    if (result.kind === 'complete') this.#end(true)
    else if (result.kind === 'refused' && result.reason !== 'gap') this.#end(false)
    else {
      const { nextOffset } = result
      if (result.kind === 'more') this.#sender.acknowledge(nextOffset)
      // All chunks after a missing one report the same gap. Resume only once, or the chunks sent would multiply.
      else if (nextOffset !== this.#resumedOffset) {
        this.#resumedOffset = nextOffset
        this.#sender.resumeAt(nextOffset)
      }
      this.#receiverOffset = nextOffset
      this.#sendChunks()
    }
  }

  #end(ok: boolean): void {
    this.#ended = true
    this.#host.reportOutcome(this.#message, ok)
  }
}

/** Expands a simulated application's state, which is only a hash, into bytes. The hash determines their length too. */
function stateOf(hash: number): Uint8Array {
  const bytes = new Uint8Array((hash >>> 0) % (STATE_BYTES_MAX + 1))
  for (let i = 0; i < bytes.length; i++) bytes[i] = byteOf(hash, i)
  return bytes
}

function isStateOf(bytes: Uint8Array, hash: number): boolean {
  return bytes.length === (hash >>> 0) % (STATE_BYTES_MAX + 1) && bytes.every((byte, i) => byte === byteOf(hash, i))
}

function byteOf(hash: number, i: number): number {
  return Math.imul(hash ^ i, 0x01000193) >>> 24
}
