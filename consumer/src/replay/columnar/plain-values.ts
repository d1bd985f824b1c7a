/** Collects values in Parquet's PLAIN encoding, together with their minimum and maximum. */
import type { SchemaElement } from './parquet-schema.ts'

export type Bound = number | bigint | Buffer

const INITIAL_BYTES = 256
const LENGTH_BYTES = 4
const WIDE_DECIMAL = Buffer.alloc(16)
const WIDE_DECIMAL_VIEW = viewOf(WIDE_DECIMAL)

export class PlainValues {
  /** The bytes of the values since the last `take`. */
  sizeBytes = 0
  /** Undefined if there is no value other than NaN. Byte arrays count once they have been taken. */
  min: Bound | undefined
  max: Bound | undefined
  readonly #type: SchemaElement['type']
  readonly #fixedBytes: number
  #bytes = Buffer.allocUnsafe(INITIAL_BYTES)
  #view = viewOf(this.#bytes)

  /** @param element of any type but BOOLEAN. A fixed-length byte array is a decimal. */
  constructor({ type, type_length = 0 }: SchemaElement) {
    this.#type = type
    this.#fixedBytes = type_length
  }

  add(value: number | bigint | string | Buffer): void {
    if (typeof value === 'string' || typeof value === 'object') {
      this.#addByteArray(value)
      return
    }
    if (!(value >= (this.min as number)) && !Number.isNaN(value)) this.min = value
    if (!(value <= (this.max as number)) && !Number.isNaN(value)) this.max = value
    this.#reserve(WIDE_DECIMAL.length)
    this.sizeBytes += this.#writeNumber(value, this.sizeBytes)
  }

  /** Returns the values since the last call, as a view that is valid until the next `add`. */
  take(): Buffer {
    const bytes = this.#bytes.subarray(0, this.sizeBytes)
    if (this.#type === 'BYTE_ARRAY' && bytes.length > 0) this.#updateByteBounds(bytes)
    this.sizeBytes = 0
    return bytes
  }

  /** Returns the number of bytes written. */
  #writeNumber(value: number | bigint, at: number): number {
    const view = this.#view
    switch (this.#type) {
      case 'INT32':
        view.setInt32(at, Number(value), true)
        return 4
      case 'INT64':
        if (typeof value === 'bigint') view.setBigInt64(at, value, true)
        else {
          view.setUint32(at, value >>> 0, true)
          view.setInt32(at + 4, Math.floor(value / 2 ** 32), true)
        }
        return 8
      case 'FLOAT':
        view.setFloat32(at, value as number, true)
        return 4
      case 'DOUBLE':
        view.setFloat64(at, value as number, true)
        return 8
      default: {
        WIDE_DECIMAL_VIEW.setBigInt64(0, (value as bigint) >> 64n)
        WIDE_DECIMAL_VIEW.setBigUint64(8, value as bigint)
        const start = WIDE_DECIMAL.length - this.#fixedBytes
        for (let index = 0; index < this.#fixedBytes; index++) this.#bytes[at + index] = WIDE_DECIMAL[start + index]!
        return this.#fixedBytes
      }
    }
  }

  #addByteArray(value: string | Buffer): void {
    this.#reserve(LENGTH_BYTES + (typeof value === 'string' ? value.length * 3 : value.length))
    const start = this.sizeBytes + LENGTH_BYTES
    let { length } = value
    if (typeof value === 'string') length = this.#bytes.write(value, start)
    else this.#bytes.set(value, start)
    this.#view.setUint32(this.sizeBytes, length, true)
    this.sizeBytes = start + length
  }

  #updateByteBounds(bytes: Buffer): void {
    const view = this.#view
    const endOf = (at: number): number => at + LENGTH_BYTES + view.getUint32(at, true)
    let minAt = 0
    let maxAt = 0
    for (let at = endOf(0); at < bytes.length; at = endOf(at)) {
      if (compareAt(view, at, maxAt) > 0) maxAt = at
      else if (compareAt(view, at, minAt) < 0) minAt = at
    }
    const min = bytes.subarray(minAt + LENGTH_BYTES, endOf(minAt))
    const max = bytes.subarray(maxAt + LENGTH_BYTES, endOf(maxAt))
    if (this.min === undefined || min.compare(this.min as Buffer) < 0) this.min = Buffer.from(min)
    if (this.max === undefined || max.compare(this.max as Buffer) > 0) this.max = Buffer.from(max)
  }

  #reserve(byteCount: number): void {
    if (this.sizeBytes + byteCount <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.sizeBytes + byteCount))
    this.#bytes.copy(larger, 0, 0, this.sizeBytes)
    this.#bytes = larger
    this.#view = viewOf(larger)
  }
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Compares two length-prefixed byte arrays. Most differ early, so this is faster than a call of `Buffer.compare`. */
function compareAt(view: DataView, first: number, second: number): number {
  const firstLength = view.getUint32(first, true)
  const secondLength = view.getUint32(second, true)
  const end = LENGTH_BYTES + Math.min(firstLength, secondLength)
  for (let index = LENGTH_BYTES; index < end; index++) {
    const difference = view.getUint8(first + index) - view.getUint8(second + index)
    if (difference !== 0) return difference
  }
  return firstLength - secondLength
}
