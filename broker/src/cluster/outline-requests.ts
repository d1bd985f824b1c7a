/** Carries the comparison of a follower's log with its leader's (partition/log-comparison.ts) between brokers. */

import * as v from '@badrap/valita'
import { wholeNumber } from '../metadata/metadata-codec.ts'
import { METADATA_TOPIC } from '../metadata/metadata-topic.ts'
import type { LogMatch, MatchOutline, OutlineRequest } from '../partition/log-outline.ts'
import type { Partition } from '../partition/partition.ts'
import { jsonBody, type PeerRequests, type PeerRequestType } from '../peer/peer-requests.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { nullOnError } from './leader-requests.ts'

/** For each leader. After a restart every replica asks, and the requests share a connection with heartbeats. */
const IN_FLIGHT_MAX = 32

const count = wholeNumber(0)
const epochRange = v.object({ epoch: count, startOffset: count, endOffset: count })
const outline = v.object({ startOffset: count, committedEnd: count, epochs: v.array(epochRange) })
const batch = v.object({
  baseOffset: count,
  endOffset: count,
  leaderEpoch: count,
  headerHash: count,
  crc: count.nullable(),
})

export const MATCH_OUTLINE: PeerRequestType<OutlineRequest, LogMatch | null> = {
  kind: 'match-outline',
  timeoutMs: 5000,
  request: jsonBody(
    v.object({ topic: v.string(), topicId: v.string(), partition: count, leaderEpoch: count, outline }),
  ),
  response: jsonBody(v.object({ lacksCommitted: v.boolean(), batches: v.array(batch) }).nullable()),
}

/** Serves the requests of other brokers, and returns the function that sends this one's. */
export function exchangeOutlines(
  requests: PeerRequests,
  replicaOf: (request: OutlineRequest) => Partition | null,
): MatchOutline {
  requests.serve(
    MATCH_OUTLINE,
    (request) => replicaOf(request)?.matchOutline(request.leaderEpoch, request.outline) ?? null,
  )
  const permitsByBroker = new Map<number, Semaphore>()
  return async (leaderId, request) => {
    const permits = permitsByBroker.getOrInsertComputed(leaderId, () => new Semaphore(IN_FLIGHT_MAX))
    const send = (): Promise<LogMatch | null> => requests.send(leaderId, MATCH_OUTLINE, request)
    return await nullOnError(request.topic === METADATA_TOPIC ? send() : permits.run(send))
  }
}
