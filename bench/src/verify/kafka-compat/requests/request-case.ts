/** The types of a comparison of responses. */
import type { RawConnection } from './raw-connection.ts'

export interface RequestTarget {
  /** HOST:PORT of the only broker. */
  readonly address: string
  readonly connection: RawConnection
}

/**
 * Sends requests and returns what has to be the same for every broker: no ids, times or texts that a broker makes up.
 * Cases of a file run one after another, on topics and groups of their own names.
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
