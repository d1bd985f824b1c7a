/**
 * Records the operations and observations of simulated clients, in the format of the benchmark package's history
 * checker.
 *
 * Each record value is identified by its producer, partition and sequence. Partition numbers are unique across topics.
 * The field `at` is the virtual time in ms.
 */

/** `count` consecutive values that a producer writes to a partition, starting at sequence `first`. */
interface ValueRange {
  readonly at: number
  readonly producer: number
  readonly partition: number
  readonly first: number
  readonly count: number
}

interface Transaction {
  readonly at: number
  readonly producer: number
  readonly transaction: number
}

/**
 * An event of the history, by `kind`:
 * - `invoke`: a write begins;
 * - `ok`: a write is acknowledged;
 * - `info`: a write fails with an error that leaves its outcome unknown;
 * - `place`: a consumer starts at an offset;
 * - `poll`: a consumer reads values, given as `runs` of consecutive values;
 * - `strange`: a consumer reads a record that no producer wrote;
 * - `commit`: a producer requests the commit of a transaction;
 * - `ended`: the outcome of a transaction;
 * - `final`: a partition's state after the simulation.
 */
export type ClientEvent =
  | (ValueRange & { readonly kind: 'invoke'; readonly transaction?: number })
  | (ValueRange & {
      readonly kind: 'ok'
      readonly offset: number
      readonly acks: 'all'
      readonly durability: string
    })
  | (ValueRange & { readonly kind: 'info'; readonly error: string })
  | {
      readonly kind: 'poll'
      readonly at: number
      readonly consumer: number
      readonly partition: number
      readonly epoch: number
      readonly runs: readonly (readonly [offset: number, producer: number, first: number, count: number])[]
    }
  | {
      readonly kind: 'strange'
      readonly at: number
      readonly consumer: number
      readonly partition: number
      readonly offset: number
      readonly reason: string
    }
  | {
      readonly kind: 'place'
      readonly at: number
      readonly consumer: number
      readonly partition: number
      readonly offset: number
    }
  | (Transaction & {
      readonly kind: 'commit'
      readonly reads: readonly (readonly [partition: number, first: number, end: number])[]
      readonly group: string | null
    })
  | (Transaction & { readonly kind: 'ended'; readonly outcome: 'ok' | 'failed' | 'unknown' })
  | {
      readonly kind: 'final'
      readonly at: number
      readonly partition: number
      readonly visibleEnd: number
      readonly highWatermark: number
    }

/** Receives the events in the order in which they happen. */
export type ClientHistory = (event: ClientEvent) => void

const VALUE_PATTERN = /^(\d+)\/(\d+)\/(\d+) *$/

/** The identity that is encoded in a value. */
export interface ValueIdentity {
  readonly producer: number
  readonly partition: number
  readonly sequence: number
}

/** Encodes the identity as `producer/partition/sequence`, padded with spaces to `sizeBytes`. */
export function encodeValueIdentity({ producer, partition, sequence }: ValueIdentity, sizeBytes: number): Buffer {
  return Buffer.from(`${producer}/${partition}/${sequence}`.padEnd(sizeBytes))
}

/** Parses the identity from a record value. Returns null if the value does not have that format. */
export function decodeValueIdentity(bytes: Uint8Array | null): ValueIdentity | null {
  const match = bytes === null ? null : VALUE_PATTERN.exec(Buffer.from(bytes).toString())
  if (match === null) return null
  const [, producer, partition, sequence] = match.map(Number)
  return { producer: producer!, partition: partition!, sequence: sequence! }
}
