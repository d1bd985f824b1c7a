/**
 * Generates the record values for benchmarks. Each value begins with a sequence number, with which a reader verifies
 * that every record arrived once and in order.
 *
 * So that they compress like real data, values are either half random bytes and half repeated text, or real flight
 * records as JSON.
 */
import { readFlights } from 'stratalog'

const POOL_SIZE = 1024
const SEQUENCE_BYTES = 4
const DUE_TIME_POSITION = SEQUENCE_BYTES
const TEXT = Buffer.from('{"carrier":"stratalog","origin":"ABQ","destination":"SFO","delay":-3} ')

export type ValueKind = 'half-random' | 'flights'

export async function makePayloadPool(valueBytes: number, kind: ValueKind = 'half-random'): Promise<PayloadPool> {
  return new PayloadPool(kind === 'flights' ? await flightValues(valueBytes) : halfRandomValues(valueBytes))
}

/** Cycles through a fixed set of values, and writes the record's sequence number into each value that it returns. */
export class PayloadPool {
  readonly #values: readonly Buffer[]

  constructor(values: readonly Buffer[]) {
    this.#values = values
  }

  /** All values of the set, concatenated. */
  joined(): Buffer {
    return Buffer.concat(this.#values)
  }

  /** Returns the value for a sequence number. The buffer is reused, and overwritten, for `sequence + POOL_SIZE`. */
  value(sequence: number): Buffer {
    const value = this.#values[sequence % POOL_SIZE]
    if (value === undefined) throw new RangeError(`sequence ${sequence}`)
    value.writeUInt32LE(sequence, 0)
    return value
  }
}

export function halfRandomValues(valueBytes: number): Buffer[] {
  let state = 1
  return Array.from({ length: POOL_SIZE }, () => {
    const value = Buffer.alloc(valueBytes, TEXT)
    for (let at = SEQUENCE_BYTES; at < valueBytes / 2; at++) {
      // xorshift32: repeatable and fast.
      state ^= state << 13
      state ^= state >>> 17
      state ^= state << 5
      value[at] = state
    }
    return value
  })
}

/** Cuts consecutive values from the concatenated JSON of the sample flight records. */
async function flightValues(valueBytes: number): Promise<Buffer[]> {
  const text = Buffer.from((await readFlights()).map(({ value }) => value).join('\n'))
  return Array.from({ length: POOL_SIZE }, (_, index) => {
    const at = (index * valueBytes) % (text.length - valueBytes)
    return Buffer.from(text.subarray(at, at + valueBytes))
  })
}

export function sequenceOf(value: Buffer): number {
  return value.readUInt32LE(0)
}

/** Size of the smallest value that can hold both a sequence number and a due time; see {@link stampDueTime}. */
export const STAMPED_VALUE_BYTES_MIN = DUE_TIME_POSITION + 8

/** Writes the due time (the scheduled send time, in ns of the machine's monotonic clock) into the value. */
export function stampDueTime(value: Buffer, dueNs: number): void {
  value.writeDoubleLE(dueNs, DUE_TIME_POSITION)
}

export function dueTimeOf(value: Buffer): number {
  return value.readDoubleLE(DUE_TIME_POSITION)
}
