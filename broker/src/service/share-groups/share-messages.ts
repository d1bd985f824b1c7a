/** Peer requests from a partition leader to the coordinator of a share group. */
import * as v from '@badrap/valita'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'

export interface TakeShared {
  readonly groupId: string
  readonly topics: readonly { readonly queue: string; readonly partitions: readonly number[] }[]
  /**
   * The topics for which the member may not write dead letters. Release 0.2.0 neither sends nor reads this field.
   */
  readonly deadLettersDenied?: readonly string[] | undefined
  /** Identifies the request so that it can be cancelled; see take-cancellation.ts. */
  readonly takeId?: string | undefined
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
  /** Identifies the delivery; 1 for the first. */
  readonly attempt: number
  /** `attempt` minus the times that the jobs were released unsent. Release 0.2.0 does not know this field. */
  readonly deliveryCount?: number | undefined
}

export interface SharedJobs {
  /** The duration of the member's lock. */
  readonly lockMs: number
  /** The group's `share.renew.acknowledge.enable`. Release 0.2.0 neither sends nor reads it. */
  readonly allowsRenew?: boolean | undefined
  /** In the order of the request. */
  readonly topics: readonly {
    /** The coordinator's epoch. */
    readonly epoch: number
    /** By partition and offset. */
    readonly runs: readonly JobRun[]
  }[]
}

const run = v.object({
  partition: v.number(),
  firstOffset: v.number(),
  lastOffset: v.number(),
  attempt: v.number(),
  deliveryCount: v.number().optional(),
})

export const TAKE_SHARED: PeerRequestType<TakeShared, SharedJobs> = {
  kind: 'take-shared-records',
  timeoutMs: 10_000,
  request: jsonBody(
    v.object({
      groupId: v.string(),
      topics: v.array(v.object({ queue: v.string(), partitions: v.array(v.number()) })),
      deadLettersDenied: v.array(v.string()).optional(),
      takeId: v.string().optional(),
      count: v.number(),
      waitMs: v.number(),
    }),
  ),
  response: jsonBody(
    v.object({
      lockMs: v.number(),
      allowsRenew: v.boolean().optional(),
      topics: v.array(v.object({ epoch: v.number(), runs: v.array(run) })),
    }),
  ),
}
