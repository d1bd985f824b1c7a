/**
 * Assigns each record its writer, partition and key. Writers and readers compute the same, so that a reader can prove
 * that every record came once and in order.
 *
 * Without keys, partitions are used round robin, and a writer sends one record to each before the next writer does; or
 * the client chooses. Keys are chosen by a hash of the record's number, so that they look random and are repeatable.
 */

/**
 * Selects the partition of a record without a key. A client stays with one partition until its batch is full. The first
 * record of each partition, for which brokers create files, is always assigned round robin, so that a warm-up reaches
 * all of them.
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

/** Null when the client chooses. */
export function partitionOf(sequence: number, { partitionCount, keyCount = 0, placement }: Numbering): number | null {
  if (keyCount > 0) return null
  return placement !== 'by-client' || sequence < partitionCount ? sequence % partitionCount : null
}

export function keysOf({ keyCount = 0 }: Numbering): readonly Buffer[] {
  return Array.from({ length: keyCount }, (_, key) => Buffer.from(`key-${key}`))
}

export function keyOf(sequence: number, keys: readonly Buffer[]): Buffer | null {
  if (keys.length === 0) return null
  // Multiplicative hashing (Knuth): neighbours get keys far apart.
  return keys[(Math.imul(sequence, 2654435761) >>> 0) % keys.length] ?? null
}
