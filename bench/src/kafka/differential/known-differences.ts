/** Deliberate differences from Kafka that random requests can reveal. */
import type { Step } from './trial.ts'

export interface Difference {
  readonly step: Step
  /** The steps of the trial before it. */
  readonly earlier: readonly Step[]
  readonly kafka: unknown
  readonly stratalog: unknown
}

export interface KnownDifference {
  /** Words of its row in docs/kafka.md. A difference whose row is missing fails the test. */
  readonly row: string
  readonly matches: (difference: Difference) => boolean
}

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = []
