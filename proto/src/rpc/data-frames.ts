/**
 * The framing of a data connection, which carries the bulk data of one fetch or produce stream outside gRPC.
 *
 * For a fetch stream, the client sends credit and the broker sends responses, each followed by its record batches. For
 * a produce stream, the client sends requests. Each connection begins with a 16-byte ticket, which identifies the
 * stream that the connection belongs to.
 *
 * ```
 *  `data/1\n` ticket | length (4 bytes) | FetchRequest | length | FetchRequest | ... ─►
 *                   ◄─ length (4 bytes) | FetchResponse | batches of data[0] | batches of data[1] | ...
 *  `data/1\n` ticket | length (4 bytes) | ProduceRequest | length | ProduceRequest | ... ─►
 * ```
 * Batches are never copied or concatenated. The sender writes them from their own buffers, and the receiver reads them
 * directly into their final buffers.
 */
import type { Writable } from 'node:stream'
import { stratalog } from '../../generated/messages.js'
import { StratalogError } from '../stratalog-error.ts'
import { PartReader } from './part-reader.ts'
import { gatherProduceRequest } from './payload-codec.ts'

type FetchResponse = stratalog.v1.FetchResponse.$Properties
type FetchData = stratalog.v1.FetchData.$Properties

export const DATA_CONNECTION_START = 'data/1\n'
export const DATA_TICKET_BYTES = 16
export const DATA_LENGTH_BYTES = 4

/** Maximum size of a message without its batches. */
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024

/** Encodes a fetch response as a list of byte arrays. The batches are not copied. */
export function dataFrame({ data }: FetchResponse): Uint8Array[] {
  const batches: Uint8Array[] = []
  const entriesWithoutBatches = (data ?? []).map(({ recordBatches, ...fields }): FetchData => {
    if (!recordBatches?.length) return fields
    batches.push(recordBatches)
    return { ...fields, recordBytes: recordBatches.length }
  })
  return [withLength(stratalog.v1.FetchResponse.encode({ data: entriesWithoutBatches }).finish()), ...batches]
}

export function creditFrame(credits: stratalog.v1.FetchCredit.$Properties[]): Uint8Array {
  return withLength(stratalog.v1.FetchRequest.encode({ credits }).finish())
}

function withLength(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(DATA_LENGTH_BYTES + message.length)
  frame.writeUInt32BE(message.length)
  frame.set(message, DATA_LENGTH_BYTES)
  return frame
}

/** Encodes a produce request as a list of byte arrays. The batches are not copied. */
export function produceFrame(request: stratalog.v1.ProduceRequest.$Properties): Uint8Array[] {
  const { pieces, length } = gatherProduceRequest(request)
  const lengthPrefix = Buffer.allocUnsafe(DATA_LENGTH_BYTES)
  lengthPrefix.writeUInt32BE(length)
  return [lengthPrefix, ...pieces]
}

/**
 * Writes the pieces of a frame together.
 *
 * @param onWritten called when the socket has accepted the last piece, or has failed.
 */
export function writeFrame(
  socket: Writable,
  pieces: readonly Uint8Array[],
  onWritten: (error?: Error | null) => void,
): void {
  socket.cork()
  for (const piece of pieces.slice(0, -1)) socket.write(piece)
  socket.write(pieces.at(-1)!, onWritten)
  socket.uncork()
}

function decodeMessage(bytes: Buffer): stratalog.v1.FetchResponse {
  try {
    return stratalog.v1.FetchResponse.decode(bytes)
  } catch (cause) {
    throw new StratalogError('CORRUPT_MESSAGE', 'a message on a data connection is not a FetchResponse', { cause })
  }
}

/** Reassembles the responses. All methods may throw CORRUPT_MESSAGE, after which nothing more can be read. */
export class DataFrameReader {
  readonly #batchBytesMax: number
  readonly #onResponse: (response: FetchResponse) => void
  /** Each part is a length, a message, or the batches of one partition. */
  readonly #parts = new PartReader(DATA_LENGTH_BYTES, (part) => this.#onPart(part))
  /** The response whose batches are being read; null until its message is read. */
  #response: { readonly data: FetchData[] } | null = null
  #expectsLength = true
  /** The index of the entry in the response's `data` whose batches are read next. */
  #dataIndex = 0

  /** @param batchBytesMax the limit for the batches of one partition in one response. */
  constructor(batchBytesMax: number, onResponse: (response: FetchResponse) => void) {
    this.#batchBytesMax = batchBytesMax
    this.#onResponse = onResponse
  }

  /** Returns the buffer into which to read the next bytes. */
  place(): Buffer {
    return this.#parts.place()
  }

  /** Processes `count` bytes that were read into the buffer that {@link place} last returned. */
  placed(count: number): void {
    this.#parts.placed(count)
  }

  /** Processes bytes that were read into another buffer. */
  push(bytes: Uint8Array): void {
    this.#parts.push(bytes)
  }

  /** @returns the size of the next part. */
  #onPart(part: Buffer): number {
    if (this.#response !== null) {
      this.#response.data[this.#dataIndex++]!.recordBatches = part
    } else if (this.#expectsLength) {
      this.#expectsLength = false
      return checkedSize(part.readUInt32BE(), MESSAGE_BYTES_MAX)
    } else {
      this.#response = decodeMessage(part)
      this.#dataIndex = 0
    }
    const response = this.#response
    const { data } = response
    while (this.#dataIndex < data.length && !data[this.#dataIndex]!.recordBytes) this.#dataIndex++
    if (this.#dataIndex < data.length) return checkedSize(data[this.#dataIndex]!.recordBytes!, this.#batchBytesMax)
    this.#response = null
    this.#expectsLength = true
    this.#onResponse(response)
    return DATA_LENGTH_BYTES
  }
}

function checkedSize(bytes: number, bytesMax: number): number {
  if (bytes > 0 && bytes <= bytesMax) return bytes
  throw new StratalogError(
    'CORRUPT_MESSAGE',
    `a part of ${bytes} bytes on a data connection; expected 1 to ${bytesMax}`,
  )
}
