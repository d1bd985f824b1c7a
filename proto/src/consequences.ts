/** The consequences by which the problems of a cluster are ranked. */

/** The worst comes first. */
export const CONSEQUENCES = ['records-lost', 'unavailable', 'at-risk', 'degraded', 'advisory'] as const

/**
 * - `records-lost`: records are lost, or may be.
 * - `unavailable`: reads, writes or administrative changes fail.
 * - `at-risk`: another failure, or time alone, can lose records.
 * - `degraded`: something is slow or stalled, and no record is at risk.
 * - `advisory`: nothing is affected yet.
 */
export type Consequence = (typeof CONSEQUENCES)[number]

export const CONSEQUENCE_LABELS: Readonly<Record<Consequence, string>> = {
  'records-lost': 'records lost',
  unavailable: 'unavailable',
  'at-risk': 'at risk of loss',
  degraded: 'degraded',
  advisory: 'advisory',
}
