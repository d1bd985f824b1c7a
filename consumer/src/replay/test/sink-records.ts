/** Test helpers that build records and run an encoder over them. */
import type { LogRecord } from '@stratalog/proto/records'
import type { ByteTarget, RecordEncoder } from '../sinks/record-encoder.ts'

/** The fields that a test sets in a record; the other fields are empty. */
export interface RecordParts {
  readonly offset?: number
  readonly timestamp?: number
  readonly key?: string | Buffer | null
  readonly value?: string | Buffer | null
  readonly headers?: LogRecord['headers']
}

export function record({ offset = 0, timestamp = -1, key = null, value = null, headers = [] }: RecordParts): LogRecord {
  const bytes = (part: string | Buffer | null): Buffer | null => (part === null ? null : Buffer.from(part))
  return { offset, timestamp, key: bytes(key), value: bytes(value), headers }
}

/** Collects what is written. */
export class CollectingTarget implements ByteTarget {
  readonly chunks: Buffer[] = []

  get bytes(): Buffer {
    return Buffer.concat(this.chunks)
  }

  write(bytes: Uint8Array): void {
    this.chunks.push(Buffer.from(bytes))
  }
}

/**
 * Encodes records.
 * @returns the encoded bytes, and for each record that the encoder rejected, its offset and the reason.
 */
export function encodeAll(
  createEncoder: (target: ByteTarget) => RecordEncoder,
  records: Iterable<LogRecord>,
): { bytes: Buffer; reasons: Map<number, string> } {
  const target = new CollectingTarget()
  const encoder = createEncoder(target)
  const reasons = new Map<number, string>()
  for (const each of records) {
    const reason = encoder.append(each)
    if (reason !== null) reasons.set(each.offset, reason)
  }
  encoder.finish()
  return { bytes: target.bytes, reasons }
}
