/**
 * What a data connection carries: the responses of one fetch stream, with their record batches beside the messages, or the requests
 * of one produce stream.
 *
 * ```
 *  `data/1\n` ticket ─►            ◄─ length (4 bytes) | FetchResponse | batches of its first data | of its second | ...
 *  `data/1\n` ticket | length (4 bytes) | ProduceRequest | length | ProduceRequest | ... ─►
 * ```
 * Batches are neither copied nor joined on their way: they are written from where they are, and read to where they stay.
 */
import { stratalog } from '../../generated/messages.js'
import { StratalogError } from '../stratalog-error.ts'
import { gatherProduceRequest } from './payload-codec.ts'

type FetchResponse = stratalog.v1.FetchResponse.$Properties
type FetchData = stratalog.v1.FetchData.$Properties

export const DATA_CONNECTION_START = 'data/1\n'
export const DATA_TICKET_BYTES = 16
export const DATA_LENGTH_BYTES = 4

/** Of a message without its batches. */
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024
/** What is left of the batches, from which on it is read right into them. */
const DIRECT_BYTES_MIN = 16 * 1024
const SHARED_BYTES = 64 * 1024

/** The pieces of a frame; the batches are not copied. */
export function dataFrame({ data }: FetchResponse): Uint8Array[] {
  const batches: Uint8Array[] = []
  const heads = (data ?? []).map(({ recordBatches, ...head }): FetchData => {
    if (!recordBatches?.length) return head
    batches.push(recordBatches)
    return { ...head, recordBytes: recordBatches.length }
  })
  const message = stratalog.v1.FetchResponse.encode({ data: heads }).finish()
  const head = Buffer.allocUnsafe(DATA_LENGTH_BYTES + message.length)
  head.writeUInt32BE(message.length)
  head.set(message, DATA_LENGTH_BYTES)
  return [head, ...batches]
}

/** The pieces of a request's frame; the batches are not copied. */
export function produceFrame(request: stratalog.v1.ProduceRequest.$Properties): Uint8Array[] {
  const { pieces, length } = gatherProduceRequest(request)
  const head = Buffer.allocUnsafe(DATA_LENGTH_BYTES)
  head.writeUInt32BE(length)
  return [head, ...pieces]
}

function decodeMessage(bytes: Buffer): stratalog.v1.FetchResponse {
  try {
    return stratalog.v1.FetchResponse.decode(bytes)
  } catch (cause) {
    throw new StratalogError('CORRUPT_MESSAGE', 'a message on a data connection is no FetchResponse', { cause })
  }
}

/** Puts the responses together again. Errors of all methods: CORRUPT_MESSAGE, after which nothing more can be read. */
export class DataFrameReader {
  readonly #batchBytesMax: number
  readonly #onResponse: (response: FetchResponse) => void
  /** For all that is not read right into its place. */
  readonly #shared = Buffer.allocUnsafeSlow(SHARED_BYTES)
  #isDirect = false
  /** What is being read: a length, a message, or batches. */
  #part: Buffer = Buffer.allocUnsafe(DATA_LENGTH_BYTES)
  #filledBytes = 0
  /** Its message is read; null before. */
  #response: { readonly data: FetchData[] } | null = null
  #isLength = true
  /** In `data` of the response. */
  #place = 0

  /** @param batchBytesMax of one partition in one response. */
  constructor(batchBytesMax: number, onResponse: (response: FetchResponse) => void) {
    this.#batchBytesMax = batchBytesMax
    this.#onResponse = onResponse
  }

  /** Where the next bytes are to be read to. */
  place(): Buffer {
    this.#isDirect = this.#response !== null && this.#part.length - this.#filledBytes >= DIRECT_BYTES_MIN
    return this.#isDirect ? this.#part.subarray(this.#filledBytes) : this.#shared
  }

  /** @param count of the bytes that are in the last {@link place}. */
  placed(count: number): void {
    if (this.#isDirect) this.#filled(count)
    else this.push(this.#shared.subarray(0, count))
  }

  /** Takes bytes that were read elsewhere. */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; ) {
      const count = Math.min(bytes.length - at, this.#part.length - this.#filledBytes)
      this.#part.set(bytes.subarray(at, at + count), this.#filledBytes)
      at += count
      this.#filled(count)
    }
  }

  #filled(count: number): void {
    this.#filledBytes += count
    if (this.#filledBytes < this.#part.length) return
    const part = this.#part
    if (this.#response !== null) {
      this.#response.data[this.#place++]!.recordBatches = part
      this.#readBatches(this.#response)
    } else if (this.#isLength) {
      this.#isLength = false
      this.#read(part.readUInt32BE(), MESSAGE_BYTES_MAX)
    } else {
      this.#response = decodeMessage(part)
      this.#place = 0
      this.#readBatches(this.#response)
    }
  }

  #readBatches(response: { readonly data: FetchData[] }): void {
    const { data } = response
    while (this.#place < data.length && !data[this.#place]!.recordBytes) this.#place++
    if (this.#place < data.length) {
      this.#read(data[this.#place]!.recordBytes!, this.#batchBytesMax)
      return
    }
    this.#response = null
    this.#isLength = true
    this.#read(DATA_LENGTH_BYTES, DATA_LENGTH_BYTES)
    this.#onResponse(response)
  }

  #read(bytes: number, bytesMax: number): void {
    if (bytes === 0 || bytes > bytesMax) {
      throw new StratalogError(
        'CORRUPT_MESSAGE',
        `a part of ${bytes} bytes on a data connection; it has 1 to ${bytesMax}`,
      )
    }
    this.#part = bytes >= DIRECT_BYTES_MIN ? Buffer.allocUnsafeSlow(bytes) : Buffer.allocUnsafe(bytes)
    this.#filledBytes = 0
  }
}
