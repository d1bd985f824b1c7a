/** Reads the members of a Raft group from the control batches of its log, for a replica that has lost its stored state. */
import { toOffset } from '@stratalog/proto'
import { decodeBatchSync, decodeControlRecord } from '@stratalog/proto/records'
import { type ConfState, confStateOf, isVoter } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { entriesIn } from './entry-codec.ts'
import type { PendingChange, RaftMembership } from './raft-group-state-store.ts'

const READ_BYTES_MAX = 1024 * 1024

/**
 * Returns the membership at the end of the log. The last change counts as pending. The earlier ones are committed,
 * because a leader proposes a change only after it has applied the previous one. Errors: LogError.
 * @param assumed the members if the log names none.
 */
export async function scanMembership(log: PartitionLog, assumed: ConfState): Promise<RaftMembership> {
  let confState: ConfState | null = null
  let confPosition = 0
  let last: { readonly change: PendingChange; readonly result: ConfState } | null = null
  for (let from: number = log.localStartOffset; from < log.logEndOffset;) {
    const { bytes } = await log.read(toOffset(from), log.logEndOffset, READ_BYTES_MAX)
    for (const { base, end, term, kind, data, change } of entriesIn(bytes)) {
      from = end
      if (kind === 'data') continue
      const record = decodeControlRecord(decodeBatchSync(data!, 0).next()!)
      if (record.kind === 'voters') {
        if (last !== null) [confState, confPosition] = [last.result, last.change.end]
        const { voterIds, learnerIds, outgoingVoterIds, nextLearnerIds, autoLeave } = record
        const joint = { votersOutgoing: outgoingVoterIds, learnersNext: nextLearnerIds, autoLeave }
        last = { change: { end, term, change: change! }, result: { ...confStateOf(voterIds, learnerIds), ...joint } }
      } else if (record.kind === 'leader-change') {
        // An unknown leader is the first one, or the sole voter that a disaster recovery has appointed.
        if ([confState, last?.result].some((known) => known != null && isVoter(known, record.leaderId))) continue
        confState = confStateOf(record.voterIds)
        confPosition = base
        last = null
      }
    }
  }
  return { confState: confState ?? assumed, confPosition, pending: last === null ? [] : [last.change] }
}
