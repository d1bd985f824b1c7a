/** Reads an object that has no blocks, such as a backup's file. Its SHA-256 is verified before any batch is returned. */
import { createHash } from 'node:crypto'
import { isStratalogError } from '@stratalog/proto'
import { iterateBatches, peekBatchSize, verifyBatchCrc } from '@stratalog/proto/records'
import type { ObjectStore, RequestOptions } from '../store/object-store.ts'
import { objectCorrupt } from '../store/store-errors.ts'
import type { ReadableObject } from './manifest.ts'
import { retryIfCorrupt } from './verified-reads.ts'

/** An object up to this size is read once and held in memory. A larger one is read twice, in ranges of this size. */
export const RANGE_BYTES_MAX: number = 16 * 1024 * 1024
const PIECE_BYTES = 1024 * 1024

/**
 * Verifies the object, and returns its batches in pieces of about a MiB.
 * Errors, also while iterating: OBJECT_NOT_FOUND, OBJECT_CORRUPT, and the store's errors.
 */
export async function openVerifiedObject(
  store: ObjectStore,
  object: Pick<ReadableObject, 'key' | 'bytes' | 'sha256'>,
  { signal }: RequestOptions = {},
): Promise<AsyncIterable<Buffer>> {
  const url = `${store.url}/${object.key}`
  const readRange = (start: number, length = RANGE_BYTES_MAX): Promise<Buffer> =>
    store.get(object.key, { range: { start, length: Math.min(length, object.bytes - start) }, signal })
  const whole = await retryIfCorrupt(async () => {
    const hash = createHash('sha256')
    let range: Buffer = Buffer.alloc(0)
    for (let start = 0; start < object.bytes; start += RANGE_BYTES_MAX) {
      range = await readRange(start)
      hash.update(range)
    }
    const sha256 = hash.digest('hex')
    if (sha256 !== object.sha256) throw objectCorrupt(url, `it has the SHA-256 ${sha256}, not ${object.sha256}`)
    return range.length === object.bytes ? range : null
  })
  return (async function* () {
    let length = RANGE_BYTES_MAX
    for (let start = 0; start < object.bytes;) {
      const range = whole?.subarray(start) ?? (await readRange(start, length))
      const pieces = piecesOf(range, url)
      yield* pieces
      const usedBytes = pieces.reduce((sum, piece) => sum + piece.length, 0)
      start += usedBytes
      length = usedBytes > 0 ? RANGE_BYTES_MAX : (peekBatchSize(range, 0, range.length) ?? Number.POSITIVE_INFINITY)
      if (usedBytes === 0 && length > object.bytes - start) throw objectCorrupt(url, 'its last batch is incomplete')
    }
  })()
}

/** Splits the complete batches at the start of `range` into pieces, and verifies their CRCs. */
function piecesOf(range: Buffer, url: string): Buffer[] {
  const pieces: Buffer[] = []
  let start = 0
  let end = 0
  try {
    for (const { position, header } of iterateBatches(range, { partialTail: 'stop' })) {
      if (!verifyBatchCrc(range, position, header.sizeBytes)) {
        throw objectCorrupt(url, `the CRC of the batch at offset ${header.baseOffset} does not match`)
      }
      end = position + header.sizeBytes
      if (position === start || end - start <= PIECE_BYTES) continue
      pieces.push(range.subarray(start, position))
      start = position
    }
  } catch (error) {
    throw isStratalogError(error) && error.code !== 'OBJECT_CORRUPT' ? objectCorrupt(url, error.message) : error
  }
  if (end > start) pieces.push(range.subarray(start, end))
  return pieces
}
