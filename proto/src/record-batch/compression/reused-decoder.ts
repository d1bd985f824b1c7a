/**
 * Decompresses small inputs with one decoder of node:zlib, into one buffer. Creating a context, a stream and a buffer
 * for each input takes up to four times as long as the work.
 *
 * node:zlib closes a decoder after each synchronous call, so this class calls its handle as that function does.
 */
import type { Transform } from 'node:stream'

export interface DecoderFormat {
  readonly create: (options: { readonly chunkSize: number }) => Transform
  /** The flush mode that reports an incomplete input as an error. */
  readonly finishFlush: number
  /** Whether the decoder ignores what follows a complete input until it is reset. */
  readonly needsReset: boolean
}

interface Decoder extends Transform {
  reset(): void
  /** The unused bytes of the output and of the input, after a write. */
  readonly _writeState: Uint32Array
  readonly _handle: {
    writeSync(flush: number, input: Buffer, at: number, bytes: number, output: Buffer, to: number, room: number): void
  }
}

/** The smallest size that node:zlib accepts for the decoder's own buffer, which is not used. */
const UNUSED_CHUNK_BYTES = 64

let output: Buffer = Buffer.alloc(0)

export class ReusedDecoder {
  readonly #format: DecoderFormat
  #decoder: Decoder | null = null

  constructor(format: DecoderFormat) {
    this.#format = format
  }

  /**
   * Returns the output, which the next call of any instance overwrites. Returns null if the input is invalid, has
   * trailing bytes, or expands to `maxBytes` or more.
   */
  decompress(input: Buffer, maxBytes: number): Buffer | null {
    const { create, finishFlush, needsReset } = this.#format
    if (output.length < maxBytes) output = Buffer.allocUnsafeSlow(maxBytes)
    // An error destroys the decoder at once, and is emitted later.
    this.#decoder ??= create({ chunkSize: UNUSED_CHUNK_BYTES }).on('error', () => undefined) as Decoder
    const decoder = this.#decoder
    decoder._handle.writeSync(finishFlush, input, 0, input.length, output, 0, maxBytes)
    const unusedBytes = decoder._writeState[0]!
    if (decoder.destroyed || unusedBytes === 0 || decoder._writeState[1] !== 0) {
      decoder.destroy()
      this.#decoder = null
      return null
    }
    if (needsReset) decoder.reset()
    return output.subarray(0, maxBytes - unusedBytes)
  }
}
