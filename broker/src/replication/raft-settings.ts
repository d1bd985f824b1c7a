/** The settings with which all Raft groups run. */
import type { RaftOptions } from 'raft-ts'
import type { RaftGroupContext, RaftGroupOptions } from './raft-group-types.ts'

/** Ticks without a message of the leader before an election: one second at the default tick of 100 ms. */
export const ELECTION_TICKS = 10
/**
 * Followers notice a failed leader sooner, by its closed connection. With 1,000 busy partitions heartbeats at every
 * tick were 40 times as many messages as appends.
 */
const HEARTBEAT_TICKS = 3
/**
 * With the above, followers hear from the leader at least every 0.7 s. Without it, 1,000 busy partitions sent more
 * heartbeats than all other messages.
 */
const CONTACT_TICKS = 4
/**
 * An idle group becomes quiescent after this many ticks. Waking it costs only two messages when it becomes idle again,
 * the same as one heartbeat.
 */
const QUIESCE_AFTER_TICKS = 1
/** Bytes of one append: large enough for disk and socket, small enough to repeat. */
const MESSAGE_BYTES_MAX = 1024 * 1024
/** Bytes in flight to one follower: ten milliseconds of a fast network and disk. */
const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024
const INFLIGHT_COUNT_MAX = 256

type Given = Pick<RaftGroupContext, 'random'> & Pick<RaftGroupOptions, 'uncommittedBytesMax' | 'commitNews'>

export function raftSettings({
  random,
  uncommittedBytesMax,
  commitNews,
}: Given): Omit<RaftOptions<Buffer>, 'id' | 'group' | 'storage'> {
  return {
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: HEARTBEAT_TICKS,
    random,
    maxBytesPerMessage: MESSAGE_BYTES_MAX,
    maxInflightMessages: INFLIGHT_COUNT_MAX,
    maxInflightBytes: INFLIGHT_BYTES_MAX,
    maxUncommittedBytes: uncommittedBytesMax,
    leaderEntry: 'unless-empty',
    committed: 'positions',
    catchUp: 'start-position',
    commitNews,
    contactTicks: CONTACT_TICKS,
    persistCommit: false,
    quiesceAfterTicks: QUIESCE_AFTER_TICKS,
  }
}
