/**
 * Derives each record's writer, partition and key from its sequence number. Readers use the same functions, so they can
 * verify that every record arrived once and in order.
 *
 * Records without keys are placed round robin or by the client. A writer sends one record per partition, and then the
 * next writer takes its turn. Keys are chosen by a hash of the sequence number, so they look random but are repeatable.
 */

/**
 * How the partition of a record without a key is selected. `in-turn` is round robin. With `by-client`, the client stays
 * with one partition until its batch is full.
 *
 * The first `partitionCount` records always go round robin. Brokers create a partition's files for its first record, so
 * the warm-up must reach every partition.
 */
export type Placement = 'in-turn' | 'by-client'

export interface Numbering {
  readonly partitionCount: number
  readonly writerCount?: number
  readonly keyCount?: number
  /** Default `in-turn`. */
  readonly placement?: Placement
}

export function writerOf(sequence: number, { partitionCount, writerCount = 1 }: Numbering): number {
  return Math.floor(sequence / partitionCount) % writerCount
}

/** Returns the record's partition, or null if the client chooses it. */
export function partitionOf(sequence: number, { partitionCount, keyCount = 0, placement }: Numbering): number | null {
  if (keyCount > 0) return null
  return placement !== 'by-client' || sequence < partitionCount ? sequence % partitionCount : null
}

export function generateKeys({ keyCount = 0 }: Numbering): readonly Buffer[] {
  return Array.from({ length: keyCount }, (_, key) => Buffer.from(`key-${key}`))
}

export function keyOf(sequence: number, keys: readonly Buffer[]): Buffer | null {
  if (keys.length === 0) return null
  // Multiplicative hashing (Knuth): consecutive sequence numbers get keys that are far apart.
  return keys[(Math.imul(sequence, 2654435761) >>> 0) % keys.length] ?? null
}
