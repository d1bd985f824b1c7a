/** Types that describe a cluster's state, shared by the broker and the client libraries. */
import type { Consequence } from './consequences.ts'

/** One replica move or leader change of a balancing round. */
export interface BalanceStep {
  readonly topic: string
  readonly partition: number
  /** The ids of the brokers with a replica before (`from`) and after (`to`) the step. The preferred leader is first. */
  readonly from: readonly number[]
  readonly to: readonly number[]
  /** Bytes to copy; 0 if only the preferred leader changes. */
  readonly bytes: number
}

/** The resource that a problem affects. Only the fields that apply are set. */
export interface ProblemResource {
  readonly brokerId?: number
  readonly topic?: string
  readonly partition?: number
  readonly offset?: number
  readonly group?: string
  readonly memberId?: string
}

export interface ClusterProblem {
  /** The type of problem, such as `broker-unreachable`. Later releases may add types. */
  readonly kind: string
  /** `urgent` if records are lost, unavailable or at risk. */
  readonly severity: 'urgent' | 'warning'
  /** The rank of the problem. */
  readonly consequence?: Consequence
  /** A one-sentence summary of the problem, without a final period. */
  readonly title: string
  /** The impact of the problem, and what still works. */
  readonly text: string
  /** When the problem began, in ms since 1970; `null` if unknown. */
  readonly sinceAtMs: number | null
  readonly place: ProblemResource
  /** A CLI command that diagnoses or fixes the problem. */
  readonly command: string | null
}

/** A past event that may have lost records, such as a `recovery`. */
export interface Incident {
  /** Its `sinceAtMs` is the time of the event. */
  readonly problem: ClusterProblem
  readonly partitions: readonly IncidentPartition[]
}

export interface IncidentPartition {
  /** The topic's id if it has been deleted permanently. */
  readonly topic: string
  readonly partition: number
  /** Records below this offset were kept. Any from it on were lost, and their offsets are reused. */
  readonly endOffset: number
}
