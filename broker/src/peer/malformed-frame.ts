/** Thrown by the decoders when a peer sends malformed bytes, and caught by {@link decodeFrame}. */
export class MalformedFrame extends Error {
  override readonly name = 'MalformedFrame'
}

/**
 * Throws MalformedFrame unless `condition` holds.
 * @param reason describes the defect, without a final period.
 */
export function assertWellFormed(condition: boolean, reason: string | (() => string)): asserts condition {
  if (!condition) throw new MalformedFrame(typeof reason === 'string' ? reason : reason())
}
