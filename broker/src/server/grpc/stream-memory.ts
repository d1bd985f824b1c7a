/**
 * Bounds the memory of the requests that arrive on HTTP/2 streams.
 *
 * Large messages pass a {@link RequestGate}. A stream that is not read still buffers its flow-control window, so the
 * windows shrink as the number of streams with large messages grows.
 */
import type { Http2Server, ServerHttp2Session, ServerHttp2Stream } from 'node:http2'
import { constants } from 'node:http2'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { Clock } from '../../runtime/clock.ts'
import { current, type Live } from '../../runtime/live.ts'
import { RequestGate } from '../request-gate.ts'
import { COUNTED_BYTES_MIN, RequestMemory } from '../request-memory.ts'

/** Unread bytes that a client may have in flight on one stream. Enough for 100 Mbit/s at a 600 ms round trip. */
export const STREAM_WINDOW_BYTES: number = 8 * 1024 * 1024
const WINDOW_BYTES_MIN = 64 * 1024
/** All windows together may be this many times the limit on arriving bytes, because few are full at once. */
const WINDOWS_FACTOR = 4
const GROWTH_INTERVAL_MS = 10_000
/** A gRPC message begins with a flag and its length. */
const PREFIX_BYTES = 5

export class StreamMemory {
  readonly requests: RequestMemory
  windowBytes: number = STREAM_WINDOW_BYTES
  readonly #limitBytes: Live<number>
  readonly #sessions = new Set<ServerHttp2Session>()
  readonly #servers = new Set<Http2Server>()
  readonly #stopGrowing: () => void
  #bulkStreamCount = 0

  constructor(limitBytes: Live<number>, clock: Pick<Clock, 'monotonicMs' | 'every'>) {
    this.#limitBytes = limitBytes
    this.requests = new RequestMemory(limitBytes, clock)
    this.#stopGrowing = clock.every(GROWTH_INTERVAL_MS, () => this.#setWindow(this.#fairWindowBytes()))
  }

  /** Keeps the initial window of the server's new sessions current. */
  addServer(server: Http2Server): void {
    this.#servers.add(server)
  }

  /** Keeps the session's window current. */
  addSession(session: ServerHttp2Session): void {
    this.#sessions.add(session)
    session.once('close', () => this.#sessions.delete(session))
  }

  /** Call it before grpc-js sees the stream. */
  addStream(stream: ServerHttp2Stream, isBulk: boolean, budgetOf: () => ByteBudget): void {
    let gate = isBulk ? this.#gate(stream, budgetOf()) : null
    let [position, messageBytes] = [0, 0]
    stream.on('data', (chunk: Buffer) => {
      for (let at = 0; at < chunk.length;) {
        const count = position < PREFIX_BYTES ? 1 : Math.min(chunk.length - at, PREFIX_BYTES + messageBytes - position)
        if (position > 0 && position < PREFIX_BYTES) messageBytes = messageBytes * 256 + chunk[at]!
        position += count
        at += count
        if (position === PREFIX_BYTES + messageBytes) [position, messageBytes] = [0, 0]
      }
      if (position >= PREFIX_BYTES && messageBytes >= COUNTED_BYTES_MIN) gate ??= this.#gate(stream, budgetOf())
      gate?.onProgress(position)
    })
  }

  close(): void {
    this.#stopGrowing()
    this.requests.close()
  }

  /** The stream then flows only while both grpc-js and the gate let it. */
  #gate(stream: ServerHttp2Stream, budget: ByteBudget): RequestGate {
    const [pause, resume] = [stream.pause.bind(stream), stream.resume.bind(stream)]
    let isWanted = stream.readableFlowing === true
    const onChange = (): ServerHttp2Stream => (isWanted && !gate.isClosed ? resume() : pause())
    const gate = new RequestGate(this.requests, {
      budget,
      onChange,
      abort: () => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM),
    })
    const setWanted = (value: boolean) => (): ServerHttp2Stream => {
      isWanted = value
      return onChange()
    }
    Object.assign(stream, { pause: setWanted(false), resume: setWanted(true) })
    this.#bulkStreamCount++
    this.#setWindow(Math.min(this.windowBytes, this.#fairWindowBytes()))
    // `close` is not emitted before the buffered data has been read.
    stream.once('aborted', () => gate.onProgress(0))
    stream.once('close', () => {
      this.#bulkStreamCount--
      gate.onProgress(0)
    })
    return gate
  }

  #fairWindowBytes(): number {
    const shareBytes = (WINDOWS_FACTOR * current(this.#limitBytes)) / Math.max(1, this.#bulkStreamCount)
    return Math.min(STREAM_WINDOW_BYTES, Math.max(WINDOW_BYTES_MIN, 2 ** Math.floor(Math.log2(shareBytes))))
  }

  #setWindow(initialWindowSize: number): void {
    if (initialWindowSize === this.windowBytes) return
    this.windowBytes = initialWindowSize
    for (const server of this.#servers) server.updateSettings({ initialWindowSize })
    for (const session of this.#sessions) if (!session.destroyed) session.settings({ initialWindowSize })
  }
}
