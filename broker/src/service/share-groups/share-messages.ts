/**
 * The broker-to-broker request with which a partition leader acquires ("takes") records for a member of a share group
 * from the group's coordinator. The coordinator treats a topic as a queue, and its records as jobs.
 */
import * as v from '@badrap/valita'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'

export interface TakeSharedRequest {
  readonly groupId: string
  readonly topics: readonly { readonly queue: string; readonly partitions: readonly number[] }[]
  /** The topics for which the member may not write dead letters. */
  readonly deadLettersDenied: readonly string[]
  /** Identifies the request so that it can be cancelled; see take-cancellation.ts. */
  readonly takeId?: string | undefined
  /** The maximum number of records to acquire. */
  readonly count: number
  /** The maximum wait for records, which is added to the request's timeout. */
  readonly waitMs: number
}

/** Consecutive jobs with the same delivery count. */
export interface JobRun {
  readonly partition: number
  readonly firstOffset: number
  /** Inclusive. */
  readonly lastOffset: number
  /** The number of this delivery attempt, starting at 1. It identifies the delivery. */
  readonly attempt: number
  /** `attempt` minus the attempts in which the jobs were released without being sent. */
  readonly deliveryCount: number
}

export interface TakeSharedResponse {
  /** How long the jobs stay locked for the member. */
  readonly lockMs: number
  /** The group's `share.renew.acknowledge.enable`. */
  readonly allowsRenew: boolean
  /** One entry per topic, in the order of the request. */
  readonly topics: readonly {
    /** The coordinator's epoch. */
    readonly epoch: number
    /** The acquired jobs, sorted by partition and offset. */
    readonly runs: readonly JobRun[]
  }[]
}

const run = v.object({
  partition: v.number(),
  firstOffset: v.number(),
  lastOffset: v.number(),
  attempt: v.number(),
  deliveryCount: v.number(),
})

export const TAKE_SHARED: PeerRequestType<TakeSharedRequest, TakeSharedResponse> = {
  kind: 'take-shared-records',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({
      groupId: v.string(),
      topics: v.array(v.object({ queue: v.string(), partitions: v.array(v.number()) })),
      deadLettersDenied: v.array(v.string()),
      takeId: v.string().optional(),
      count: v.number(),
      waitMs: v.number(),
    }),
  ),
  response: jsonBody(
    v.object({
      lockMs: v.number(),
      allowsRenew: v.boolean(),
      topics: v.array(v.object({ epoch: v.number(), runs: v.array(run) })),
    }),
  ),
}
