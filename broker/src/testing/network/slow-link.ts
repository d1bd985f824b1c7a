/**
 * A simulated wide-area link for tests and benchmarks: a TCP relay with a bandwidth and a delay in each direction.
 *
 * As on a real link, all connections share one queue per direction, so one connection's traffic delays the others.
 * Buffers are small: the relay stops reading a connection that has too many bytes queued, which applies backpressure.
 * ```
 *   read -> shared queue (at `bytesPerSecond`) -> in flight for `delayMs` -> written
 * ```
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { invariant } from '@stratalog/proto'

/** The link's properties in each direction. */
export interface SlowLinkOptions {
  /** Bandwidth in bytes per second; 0 = unlimited. */
  readonly bytesPerSecond: number
  /** One-way delay, ms. */
  readonly delayMs: number
}

/**
 * A connection may queue `QUEUE_BYTES_MIN` bytes or the amount that the link sends in `QUEUE_MS`, whichever is
 * larger. Above that limit, the relay stops reading from the connection.
 */
const QUEUE_BYTES_MIN = 64 * 1024
const QUEUE_MS = 50
/** Bytes sent for one connection at a time, so that another connection's small message waits only briefly. */
const PACKET_BYTES = 4 * 1024
/** Maximum bytes that the receiver may leave unread. */
const UNREAD_BYTES_MAX = 1024 * 1024

/** A TCP relay with limited bandwidth and a fixed delay, which all its connections share. */
export class SlowLink implements AsyncDisposable {
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  readonly #up: Direction
  readonly #down: Direction

  constructor(options: SlowLinkOptions) {
    this.#up = new Direction(options)
    this.#down = new Direction(options)
  }

  /** Bytes that have entered the link, towards the targets (`up`) and back (`down`). */
  get carriedBytes(): { readonly up: number; readonly down: number } {
    return { up: this.#up.carriedBytes, down: this.#down.carriedBytes }
  }

  /**
   * Opens a port that forwards over this link to another port on this host.
   *
   * @param target returns the port to forward to; called for each connection.
   * @returns the port that was opened.
   */
  async forwardTo(target: () => number): Promise<number> {
    const server = createServer({ noDelay: true }, (socket) => this.#forward(socket, target()))
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    this.#servers.push(server)
    return (server.address() as AddressInfo).port
  }

  /** Silently drops all further traffic, as a broken link does. */
  cut(): void {
    this.#up.cut()
    this.#down.cut()
  }

  async close(): Promise<void> {
    this.cut()
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))))
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #forward(clientSocket: Socket, port: number): void {
    const targetSocket = connect({ host: '127.0.0.1', port, noDelay: true })
    for (const socket of [clientSocket, targetSocket]) {
      this.#sockets.add(socket)
      socket.on('error', () => socket.destroy())
      socket.once('close', () => this.#sockets.delete(socket))
    }
    this.#up.addFlow(clientSocket, targetSocket)
    this.#down.addFlow(targetSocket, clientSocket)
  }
}

/** One direction of one connection. */
interface Flow {
  readonly from: Socket
  readonly to: Socket
  queuedBytes: number
}

interface Packet {
  readonly flow: Flow
  /** Null marks the end of the connection, which is delivered after its bytes. */
  readonly bytes: Buffer | null
  /** The time at which the packet's last byte leaves the queue. */
  readonly departsAtMs: number
}

/** One direction of the link. */
class Direction {
  readonly #options: SlowLinkOptions
  readonly #queue: Packet[] = []
  /** Packets before this index have left the queue and are in flight. */
  #departedCount = 0
  /** The time at which the link will have transmitted all queued packets. */
  #freeAtMs = 0
  #timer: NodeJS.Timeout | null = null
  #isCut = false
  carriedBytes = 0
  readonly #queuedBytesMax: number

  constructor(options: SlowLinkOptions) {
    this.#options = options
    this.#queuedBytesMax = Math.max(QUEUE_BYTES_MIN, (options.bytesPerSecond * QUEUE_MS) / 1000)
  }

  addFlow(from: Socket, to: Socket): void {
    const flow: Flow = { from, to, queuedBytes: 0 }
    from.on('data', (bytes: Buffer) => this.#onData(flow, bytes))
    from.once('end', () => this.#enqueue(flow, null))
    from.once('close', () => this.#enqueue(flow, null))
    to.on('drain', () => this.#updateFlowControl(flow))
  }

  cut(): void {
    this.#isCut = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  #onData(flow: Flow, bytes: Buffer): void {
    for (let start = 0; start < bytes.length; start += PACKET_BYTES) {
      this.#enqueue(flow, bytes.subarray(start, start + PACKET_BYTES))
    }
    if (flow.queuedBytes >= this.#queuedBytesMax) flow.from.pause()
  }

  #enqueue(flow: Flow, bytes: Buffer | null): void {
    if (this.#isCut) return
    const { bytesPerSecond } = this.#options
    const count = bytes?.length ?? 0
    const transmitMs = bytesPerSecond === 0 ? 0 : (count * 1000) / bytesPerSecond
    this.#freeAtMs = Math.max(performance.now(), this.#freeAtMs) + transmitMs
    flow.queuedBytes += count
    this.carriedBytes += count
    this.#queue.push({ flow, bytes, departsAtMs: this.#freeAtMs })
    this.#scheduleTimer()
  }

  #scheduleTimer(): void {
    if (this.#timer !== null || this.#isCut) return
    const next = this.#queue[0]
    if (next === undefined) return
    const nextDepartureMs = this.#queue[this.#departedCount]?.departsAtMs ?? Number.POSITIVE_INFINITY
    const dueMs = Math.min(nextDepartureMs, next.departsAtMs + this.#options.delayMs)
    this.#timer = setTimeout(
      () => {
        this.#timer = null
        this.#advancePackets()
      },
      Math.max(1, dueMs - performance.now()),
    )
  }

  #advancePackets(): void {
    const nowMs = performance.now()
    while (this.#departedCount < this.#queue.length && this.#queue[this.#departedCount]!.departsAtMs <= nowMs) {
      const { flow, bytes } = this.#queue[this.#departedCount++]!
      flow.queuedBytes -= bytes?.length ?? 0
      invariant(flow.queuedBytes >= 0, 'a packet must leave the queue only once')
      this.#updateFlowControl(flow)
    }
    let arrivedCount = 0
    while (
      arrivedCount < this.#departedCount &&
      this.#queue[arrivedCount]!.departsAtMs + this.#options.delayMs <= nowMs
    ) {
      const { flow, bytes } = this.#queue[arrivedCount++]!
      if (bytes === null) flow.to.destroySoon()
      else if (flow.to.writable) flow.to.write(bytes)
    }
    this.#queue.splice(0, arrivedCount)
    this.#departedCount -= arrivedCount
    this.#scheduleTimer()
  }

  #updateFlowControl(flow: Flow): void {
    if (flow.queuedBytes < this.#queuedBytesMax && flow.to.writableLength < UNREAD_BYTES_MAX) flow.from.resume()
    else flow.from.pause()
  }
}
