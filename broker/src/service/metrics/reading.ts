/** The current value of a metric. */
import type { Histogram } from '../../runtime/histogram.ts'

export interface Reading {
  /** The metric's name, which must be declared in the table of all metrics. */
  readonly name: string
  /** A Histogram for histogram metrics, otherwise a number. */
  readonly value: number | Histogram
  readonly labels: Readonly<Record<string, string>>
}

const NO_LABELS: Reading['labels'] = {}

export function reading(name: string, value: Reading['value'], labels: Reading['labels'] = NO_LABELS): Reading {
  return { name, value, labels }
}
