/**
 * A serialised message that stays in several pieces until grpc-js frames it.
 *
 * grpc-js allocates the frame (a 5-byte prefix plus the message) and copies the message into it. It uses only `length`,
 * `byteLength` and `copy(target, start)` of the serializer's result, so this class can stand in for a Buffer. A large
 * batch is then copied once instead of three times. Because this relies on grpc-js internals, its exact version is
 * pinned, and a test sends such a message over a real connection.
 */
export class GatheredMessage {
  readonly pieces: readonly Uint8Array[]
  readonly length: number

  constructor(pieces: readonly Uint8Array[]) {
    this.pieces = pieces
    let length = 0
    for (const piece of pieces) length += piece.length
    this.length = length
  }

  get byteLength(): number {
    return this.length
  }

  /** Like `Buffer.copy`; returns the bytes written. */
  copy(target: Uint8Array, start = 0): number {
    let position = start
    for (const piece of this.pieces) {
      target.set(piece, position)
      position += piece.length
    }
    return position - start
  }

  toBuffer(): Buffer {
    const joined = Buffer.allocUnsafe(this.length)
    this.copy(joined)
    return joined
  }
}
