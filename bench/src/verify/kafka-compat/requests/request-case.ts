/** Types for the cases that compare Stratalog's responses with Kafka's. */
import type { RawConnection } from './raw-connection.ts'

export interface RequestTarget {
  /** HOST:PORT of the only broker. */
  readonly address: string
  readonly connection: RawConnection
}

/**
 * A case sends requests and returns the results that must be equal for Stratalog and Kafka. The results exclude
 * generated ids, times and error messages. The cases of a file run sequentially, and use their own topic and group
 * names.
 */
export interface RequestCase {
  readonly name: string
  readonly run: (target: RequestTarget) => Promise<unknown>
  /** Why Stratalog responds differently; a row of docs/kafka.md contains the same text. */
  readonly difference?: string
}

export function requestCase(name: string, run: RequestCase['run'], difference?: string): RequestCase {
  return difference === undefined ? { name, run } : { name, run, difference }
}
