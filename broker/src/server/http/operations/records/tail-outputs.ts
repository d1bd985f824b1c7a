/** Output formats of a tail (a stream of a topic's records): server-sent events, JSON lines and WebSocket messages. */
import type { StratalogError } from '@stratalog/proto'
import type { Gap, Record as JsonRecord, TailMessage } from '@stratalog/proto/http-api'
import type { WebSocket } from 'ws'
import { apiErrorOf } from '../../error-response.ts'
import type { EventStream, StreamingResponse, UnsentBytes } from '../../streaming-response.ts'
import { type DecodeMode, recordText } from './record-json.ts'

/** Records of one partition, or a notice that records were deleted. */
export interface TailPart {
  readonly records: readonly JsonRecord[]
  readonly mode: DecodeMode
  readonly gap: Gap | null
  readonly nextOffset: number
  /** Returns the resume token for all partitions of the tail, given that this partition has reached `nextOffset`. */
  readonly positionAt: (nextOffset: number) => string
}

export interface TailOutput {
  /** False once the output was ended, by `end` or by broker shutdown. */
  readonly isOpen: boolean
  /** Resolves when the part was sent or the client has disconnected. */
  send(part: TailPart): Promise<void>
  /** @param error null if the tail reached its end. */
  end(error: StratalogError | null): void
}

export class SseTailOutput implements TailOutput {
  readonly #events: EventStream

  /** @param position the start position, from which a client resumes if it disconnects before the first record. */
  constructor(events: EventStream, position: string) {
    this.#events = events
    void events.write(`id: ${position}\n\n`)
  }

  get isOpen(): boolean {
    return this.#events.isOpen
  }

  async send({ records, mode, gap, nextOffset, positionAt }: TailPart): Promise<void> {
    const lastIdLine = `id: ${positionAt(nextOffset)}\n`
    const events = records.map((record, i) => {
      const id = i === records.length - 1 ? lastIdLine : `id: ${positionAt(record.offset + 1)}\n`
      return `${id}data: ${recordText(record, mode)}\n\n`
    })
    if (gap !== null) events.push(`event: gap\n${lastIdLine}data: ${JSON.stringify(gap)}\n\n`)
    // An event without data only moves the position.
    await this.#events.write(events.length === 0 ? `${lastIdLine}\n` : events.join(''))
  }

  end(error: StratalogError | null): void {
    if (error === null) this.#events.end()
    else this.#events.fail(error)
  }
}

export class JsonLinesTailOutput implements TailOutput {
  readonly #lines: StreamingResponse

  constructor(lines: StreamingResponse) {
    this.#lines = lines
  }

  get isOpen(): boolean {
    return this.#lines.isOpen
  }

  async send({ records, mode, gap }: TailPart): Promise<void> {
    const lines = gap === null ? records.map((record) => recordText(record, mode)) : [JSON.stringify({ gap })]
    if (lines.length > 0) await this.#lines.write(`${lines.join('\n')}\n`)
  }

  end(error: StratalogError | null): void {
    if (error === null) this.#lines.end()
    else void this.#lines.write(`${JSON.stringify({ error: apiErrorOf(error) })}\n`).then(() => this.#lines.abort())
  }
}

const PING_INTERVAL_MS = 15_000
/** Maximum unanswered pings. A ping queues behind earlier data, which can take a while on a slow link. */
const UNANSWERED_PINGS_MAX = 6
// WebSocket close codes.
const GOING_AWAY = 1001
const UNSUPPORTED_DATA = 1003
const INTERNAL_ERROR = 1011

export class WebSocketTailOutput implements TailOutput {
  readonly #socket: WebSocket
  readonly #unsent: UnsentBytes

  constructor(socket: WebSocket, unsent: UnsentBytes) {
    this.#unsent = unsent
    this.#socket = socket
    let missedPongs = 0
    const timer = setInterval(() => {
      if (++missedPongs > UNANSWERED_PINGS_MAX) socket.terminate()
      else socket.ping()
    }, PING_INTERVAL_MS).unref()
    socket.on('pong', () => {
      missedPongs = 0
    })
    socket.on('close', () => clearInterval(timer))
    // After an error, `ws` has already closed the socket with a matching close code.
    socket.on('error', () => undefined)
    socket.on('message', () => socket.close(UNSUPPORTED_DATA, 'this WebSocket does not accept messages'))
  }

  get isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN
  }

  async send({ records, mode, gap, nextOffset, positionAt }: TailPart): Promise<void> {
    const messages = records.map((record) => {
      const message = { next: positionAt(record.offset + 1), ...record } satisfies TailMessage
      return recordText(message, mode)
    })
    if (gap !== null) messages.push(JSON.stringify({ next: positionAt(nextOffset), gap } satisfies TailMessage))
    let flushed: Promise<void> | null = null
    let length = 0
    for (const text of messages) {
      length += text.length
      flushed = new Promise((resolve) => this.#socket.send(text, () => resolve()))
    }
    if (flushed !== null) await this.#unsent.chargeUntil(length, flushed)
  }

  end(error: StratalogError | null): void {
    if (error !== null) this.#socket.send(JSON.stringify({ error: apiErrorOf(error) }))
    this.#socket.close(error === null ? GOING_AWAY : INTERNAL_ERROR, error?.code)
  }
}
