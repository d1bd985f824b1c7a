/**
 * Takes over decompression from grpc-js, which decompresses all messages at once as they arrive, whether or not their
 * calls are ready for them. A frame of 16 KiB can hold 16 MiB.
 */
import { promisify } from 'node:util'
import { gunzip, gunzipSync, inflate, inflateSync } from 'node:zlib'
import type { ServerInterceptingCall, ServerInterceptor } from '@grpc/grpc-js'
import { invariant, messageOf, StratalogError } from '@stratalog/proto'
import { statusOf } from './call-status.ts'

type Encoding = 'gzip' | 'deflate'

const CODECS = {
  gzip: { now: gunzipSync, later: promisify(gunzip) },
  deflate: { now: inflateSync, later: promisify(inflate) },
}
/** A gRPC message begins with a flag and its length. */
const PREFIX_BYTES = 5
const CHUNK_BYTES_MIN = 64 * 1024

interface CallInternals {
  readonly incomingEncoding?: string
  decompressMessage?: (message: Buffer, encoding: string) => Buffer | CompressedMessage
}

export class CompressedMessage {
  readonly bytes: Buffer
  readonly #encoding: Encoding

  constructor(bytes: Buffer, encoding: Encoding) {
    this.bytes = bytes
    this.#encoding = encoding
  }

  /** Returns null if the result would exceed `bytesMax`. Errors: INVALID_REQUEST. */
  decompressNow(bytesMax: number): Buffer | null {
    try {
      return CODECS[this.#encoding].now(this.bytes, { maxOutputLength: bytesMax })
    } catch (error) {
      return this.#nullIfTooLarge(error)
    }
  }

  /** Like {@link decompressNow}, in the thread pool. Call it only after that has returned null. */
  decompress(bytesMax: number): Promise<Buffer | null> {
    // gzip ends with the size of its content. If that fits one chunk, it is not copied again.
    const declaredBytes = this.#encoding === 'gzip' ? this.bytes.readUInt32LE(this.bytes.length - 4) : 0
    const chunkSize = Math.max(CHUNK_BYTES_MIN, Math.min(declaredBytes, bytesMax) + 1)
    const options = { maxOutputLength: bytesMax, chunkSize }
    return CODECS[this.#encoding].later(this.bytes, options).catch((error: unknown) => this.#nullIfTooLarge(error))
  }

  #nullIfTooLarge(cause: unknown): null {
    if ((cause as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return null
    const text = `the request is not valid for grpc-encoding ${this.#encoding}: ${messageOf(cause)}`
    throw new StratalogError('INVALID_REQUEST', text, { cause })
  }
}

/**
 * Returns an interceptor that makes grpc-js pass each compressed request to its method's deserializer as a
 * {@link CompressedMessage}. It must be the first interceptor.
 * @param acceptsCompressed whether the method's deserializer expects that.
 */
export function deferDecompression(acceptsCompressed: (path: string) => boolean): ServerInterceptor {
  return ({ path }, call) => {
    const internals = call as CallInternals
    const { incomingEncoding: encoding } = internals
    invariant(
      typeof encoding === 'string' && typeof internals.decompressMessage === 'function',
      'this version of grpc-js decompresses elsewhere: adapt compressed-message.ts',
    )
    if (encoding === 'gzip' || encoding === 'deflate') {
      internals.decompressMessage = (message, messageEncoding) => {
        const bytes = message.subarray(PREFIX_BYTES)
        if (messageEncoding === 'identity') return bytes
        const compressed = new CompressedMessage(bytes, encoding)
        return acceptsCompressed(path) ? compressed : decompressSmall(compressed)
      }
    }
    // Returning the call unwrapped is allowed, and avoids all overhead.
    return call as ServerInterceptingCall
  }
}

/** The requests of reflection, which registers itself with grpc-js, hold only a name. */
const SMALL_BYTES_MAX = 4096

function decompressSmall(message: CompressedMessage): Buffer {
  try {
    const bytes = message.decompressNow(SMALL_BYTES_MAX)
    if (bytes !== null) return bytes
    throw new StratalogError(
      'INVALID_REQUEST',
      `the request has more than ${SMALL_BYTES_MAX} bytes, which is the limit`,
    )
  } catch (error) {
    // grpc-js sends what is thrown here as the status of the call.
    throw statusOf(error as StratalogError)
  }
}
