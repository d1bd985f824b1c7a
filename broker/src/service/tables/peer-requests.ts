/** Peer requests about tables. */
import * as v from '@badrap/valita'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { type RankedProblem, TABLE_CONSEQUENCES, TABLE_PROBLEM_KINDS } from '../health/problem.ts'

const count = wholeNumber(0)
const text = v.string()

/** How far a table has read its topic. */
export interface TablePosition {
  readonly topicId: string
  /** See Checkpoint.offsets. */
  readonly offsets: readonly number[]
  /** See Checkpoint.completeAtMs. */
  readonly completeAtMs: number | null
}

/** The committed records of one replica that a table lacks. */
export interface ReplicaBacklog {
  readonly topicId: string
  readonly partition: number
  readonly isLeader: boolean
  readonly logStartOffset: number
  readonly endOffset: number
  /** This and the next two values are described in TableInfo. */
  readonly stalenessMs: number
  readonly retentionRisk: number
  readonly retentionLeftMs: number | null
}

/** Requests the backlogs of all of a broker's replicas of these topics. A dormant partition has only followers. */
export const TABLE_BACKLOGS: PeerRequestType<{ readonly tables: readonly TablePosition[] }, readonly ReplicaBacklog[]> =
  {
    kind: 'table-backlogs',
    timeoutMs: 1000,
    request: jsonBody(
      v.object({
        tables: list(v.object({ topicId: text, offsets: list(v.number()), completeAtMs: v.number().nullable() })),
      }),
    ),
    response: jsonBody(
      list(
        v.object({
          topicId: text,
          partition: count,
          isLeader: v.boolean(),
          logStartOffset: count,
          endOffset: count,
          stalenessMs: count,
          retentionRisk: v.number(),
          retentionLeftMs: count.nullable(),
        }),
      ),
    ),
  }

/** The consequence follows from the kind. */
const problem = v
  .object({
    kind: v.union(...TABLE_PROBLEM_KINDS.map((kind) => v.literal(kind))),
    severity: v.union(v.literal('urgent'), v.literal('warning')),
    title: text,
    text,
    sinceAtMs: v.number().nullable(),
    place: v.object({ topic: text.optional() }).map(({ topic }) => (topic === undefined ? {} : { topic })),
    command: text.nullable(),
  })
  .map((found) => ({ ...found, consequence: TABLE_CONSEQUENCES[found.kind] }))

/** Requests the problems of all tables from the active controller, which monitors them. */
export const TABLE_PROBLEMS: PeerRequestType<null, readonly RankedProblem[]> = {
  kind: 'table-problems',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: jsonBody<readonly RankedProblem[]>(list(problem)),
}
