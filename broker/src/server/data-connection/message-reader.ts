/** Splits a data connection's input into length-prefixed messages. The handler may keep each message's buffer. */
import { DATA_LENGTH_BYTES, PartReader, StratalogError } from '@stratalog/proto'
import type { SocketReader } from '../../runtime/socket-reads.ts'

export interface MessageSink {
  readonly onMessage: (message: Buffer) => void
  /** Called after each read with the received bytes of an incomplete message. */
  readonly onProgress?: (bytes: number) => void
  /** Called once if a message has an invalid length. Further input is discarded. */
  readonly onRefused: (error: StratalogError) => void
}

/** @param bytesMax maximum message size. */
export function messageReader(bytesMax: number, sink: MessageSink): SocketReader {
  let expectsLength = true
  const parts = new PartReader(DATA_LENGTH_BYTES, (part) => {
    if (!expectsLength) {
      expectsLength = true
      sink.onMessage(part)
      return DATA_LENGTH_BYTES
    }
    expectsLength = false
    const bytes = part.readUInt32BE()
    if (bytes > 0 && bytes <= bytesMax) return bytes
    const text = `a message of ${bytes} bytes on a data connection; limits.message.bytes.max allows 1 to ${bytesMax}`
    sink.onRefused(new StratalogError('INVALID_REQUEST', text))
    return null
  })
  return {
    nextReadBuffer: () => parts.place(),
    onRead: (count) => {
      parts.placed(count)
      sink.onProgress?.(parts.filledBytes)
    },
    onData: (chunk) => {
      parts.push(chunk)
      sink.onProgress?.(parts.filledBytes)
    },
  }
}
