/**
 * The error for bytes that are not a well-formed batch.
 *
 * Invariant: for bad bytes, no function in this directory throws anything else, except `UnsupportedCompressionError`
 * for an unknown codec and `MessageTooLargeError` for a valid batch over the caller's limit.
 */
import { StratalogError } from '../stratalog-error.ts'

/** Not retriable: the same bytes fail again. */
export class CorruptMessageError extends StratalogError {
  override readonly name = 'CorruptMessageError'
  /** The problem, including the offending value. */
  readonly reason: string
  /** Byte position of the error in the input buffer or, for compressed records, in the decompressed data. */
  readonly position: number

  constructor(reason: string, position: number, cause?: unknown) {
    super('CORRUPT_MESSAGE', `corrupt record batch at byte ${position}: ${reason}`, { cause })
    this.reason = reason
    this.position = position
  }
}
