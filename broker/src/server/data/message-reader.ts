/** Splits what a client sends on a data connection into messages, each in memory of its own, which its handler may keep. */
import { DATA_LENGTH_BYTES, StratalogError } from '@stratalog/proto'
import type { SocketReader } from '../../runtime/socket-reads.ts'

export interface MessageSink {
  readonly onMessage: (message: Buffer) => void
  /** Called once; all that follows is dropped. */
  readonly onRefused: (error: StratalogError) => void
}

/** A smaller rest is read together with what follows it. */
const DIRECT_BYTES_MIN = 16 * 1024
/** For all connections: what is read into it is copied at once. */
const SHARED: Buffer = Buffer.allocUnsafeSlow(64 * 1024)

export class MessageReader implements SocketReader {
  readonly #bytesMax: number
  readonly #sink: MessageSink
  readonly #length: Buffer = Buffer.allocUnsafe(DATA_LENGTH_BYTES)
  /** What is being read: a length or a message; null after a refusal. */
  #part: Buffer | null = this.#length
  #filledBytes = 0
  #isDirect = false

  /** @param bytesMax of a message. */
  constructor(bytesMax: number, sink: MessageSink) {
    this.#bytesMax = bytesMax
    this.#sink = sink
  }

  place(): Buffer {
    const rest = this.#part?.subarray(this.#filledBytes) ?? null
    this.#isDirect = rest !== null && rest.length >= DIRECT_BYTES_MIN
    return this.#isDirect ? rest! : SHARED
  }

  onRead(count: number): void {
    if (this.#isDirect) this.#filled(this.#part!, count)
    else this.onData(SHARED.subarray(0, count))
  }

  onData(chunk: Buffer): void {
    for (let at = 0; at < chunk.length && this.#part !== null; ) {
      const count = chunk.copy(this.#part, this.#filledBytes, at)
      at += count
      this.#filled(this.#part, count)
    }
  }

  #filled(part: Buffer, count: number): void {
    this.#filledBytes += count
    if (this.#filledBytes < part.length) return
    this.#filledBytes = 0
    if (part !== this.#length) {
      this.#part = this.#length
      this.#sink.onMessage(part)
      return
    }
    const bytes = part.readUInt32BE()
    this.#part = bytes > 0 && bytes <= this.#bytesMax ? Buffer.allocUnsafe(bytes) : null
    if (this.#part !== null) return
    const text = `a message of ${bytes} bytes on a data connection; limits.message.bytes.max allows 1 to ${this.#bytesMax}`
    this.#sink.onRefused(new StratalogError('INVALID_REQUEST', text))
  }
}
