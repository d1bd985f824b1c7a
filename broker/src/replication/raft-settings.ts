/** The settings with which all Raft groups run. */
import type { RaftOptions } from 'raft-ts'
import type { RaftGroupContext, RaftGroupOptions } from './raft-group-types.ts'

/** Ticks without a message from the leader before an election: one second at the default tick of 100 ms. */
export const ELECTION_TICKS = 10
/**
 * Ticks between heartbeats. Heartbeats can be infrequent, because followers detect a failed leader by its closed
 * connection. With a heartbeat at every tick and 1,000 busy partitions, heartbeats and their responses outnumbered
 * append messages 40 to 1.
 */
const HEARTBEAT_TICKS = 3
/**
 * A leader skips heartbeats to followers that it contacted within this many ticks. They still get a message at least
 * every 0.7 s. Without this, 1,000 busy partitions would send more heartbeats than all other messages combined.
 */
const CONTACT_TICKS = 4
/**
 * An idle group becomes quiescent after this many ticks. Quiescing early is cheap: waking the group and quiescing it
 * again costs two messages, the same as one heartbeat.
 */
const QUIESCE_AFTER_TICKS = 1
/** Size limit of one append message: large enough to use disk and socket efficiently, small enough to resend. */
const MESSAGE_BYTES_MAX = 1024 * 1024
/** Limit on bytes in flight to one follower, about 10 ms of throughput on a fast network and disk. */
const INFLIGHT_BYTES_MAX = 16 * 1024 * 1024
const INFLIGHT_COUNT_MAX = 256

type SettingsInput = Pick<RaftGroupContext, 'random'> & Pick<RaftGroupOptions, 'uncommittedBytesMax' | 'commitNews'>

export function raftSettings({
  random,
  uncommittedBytesMax,
  commitNews,
}: SettingsInput): Omit<RaftOptions<Buffer>, 'id' | 'group' | 'storage'> {
  return {
    electionTicks: ELECTION_TICKS,
    heartbeatTicks: HEARTBEAT_TICKS,
    random,
    maxBytesPerMessage: MESSAGE_BYTES_MAX,
    maxInflightMessages: INFLIGHT_COUNT_MAX,
    maxInflightBytes: INFLIGHT_BYTES_MAX,
    maxUncommittedBytes: uncommittedBytesMax,
    // A new leader whose log is empty skips the usual empty entry for its term, and serves immediately.
    leaderEntry: 'unless-empty',
    // Raft reports only the range that was committed, so its entries are not read back from storage.
    committed: 'positions',
    // A follower that is behind the start of the leader's log receives a start position; see snapshot-data.ts.
    catchUp: 'start-position',
    // Whether followers receive a new commit position immediately, or with the next append or heartbeat.
    commitNews,
    contactTicks: CONTACT_TICKS,
    // A change of the commit position alone causes no write. After a restart, it is learned from the leader.
    persistCommit: false,
    quiesceAfterTicks: QUIESCE_AFTER_TICKS,
  }
}
