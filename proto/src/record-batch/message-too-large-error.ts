/** The error for a valid batch that is larger than the caller allows; thrown by `validateBatch` only. */
import { StratalogError } from '../stratalog-error.ts'

/** The producer must send smaller batches. */
export class MessageTooLargeError extends StratalogError {
  override readonly name = 'MessageTooLargeError'
  readonly sizeBytes: number
  /** The largest allowed size. */
  readonly maxBatchBytes: number

  constructor(sizeBytes: number, maxBatchBytes: number) {
    super('MESSAGE_TOO_LARGE', `record batch of ${sizeBytes} bytes exceeds the limit of ${maxBatchBytes} bytes`, {
      metadata: { size: String(sizeBytes), limit: String(maxBatchBytes) },
    })
    this.sizeBytes = sizeBytes
    this.maxBatchBytes = maxBatchBytes
  }
}
