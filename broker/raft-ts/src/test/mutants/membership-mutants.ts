/**
 * Mutants (deliberate bugs that the simulator must catch) in membership changes, snapshots and reads. A mutant's
 * `focus` overrides the simulator's random options, for a bug that shows only in a corner case.
 */
import { defineMutant, type Mutant } from './mutant.ts'

export const MEMBERSHIP_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'acknowledges-a-change-without-remembering-the-last',
    'found here by the simulator',
    'core/ready-builder.ts',
    "return entries.some(({ kind }) => kind === 'config')",
    "return entries.some(({ kind }) => kind === 'config') && log.committed < 0",
  ),
  {
    name: 'snapshot-asked-for-while-a-change-is-applied',
    source: 'found here by the simulator',
    edits: [
      {
        file: 'core/replication.ts',
        find: 'if (raft.snapshotsDeferred) {',
        replace: 'if (raft.snapshotsDeferred && raft.term < 0) {',
      },
    ],
    // Requires a new member that is not yet catching up when the next change takes effect.
    focus: { raft: { catchUp: 'snapshot' }, faults: ['membership', 'membership', 'compaction', 'loss'] },
  },
  defineMutant(
    'joint-commit-asks-one-half-only',
    'dissertation 4.3',
    'core/tracker.ts',
    'const incoming = reachedByMajority(this.#matchPositions(this.#incoming))\n    if (this.#outgoing.length === 0) return incoming',
    'const incoming = reachedByMajority(this.#matchPositions(this.#incoming))\n    if (this.#outgoing.length >= 0) return incoming',
  ),
  defineMutant(
    'joint-vote-asks-one-half-only',
    'dissertation 4.3',
    'core/quorum.ts',
    'const outgoingResult = voteResult(outgoing, votes)',
    'const outgoingResult = outgoing.length < 0 ? voteResult(outgoing, votes) : incomingResult',
  ),
  defineMutant(
    'joint-configuration-without-the-outgoing-half',
    'two disjoint majorities, dissertation 4.3',
    'core/membership.ts',
    'draft.outgoing = new Set(draft.voters)',
    'draft.outgoing = new Set()',
  ),
  {
    name: 'several-voters-changed-at-once',
    source: 'two disjoint majorities, dissertation 4.1',
    edits: [
      {
        file: 'core/conf-change.ts',
        find: "return change.transition !== 'auto' || change.steps.length > 1",
        replace: "return change.transition !== 'auto'",
      },
      { file: 'core/membership.ts', find: 'if (differenceCount(', replace: 'if (-differenceCount(' },
    ],
  },
  defineMutant(
    'second-change-while-one-is-unapplied',
    'Ongaro 2015, the bug in single-server changes',
    'core/proposals.ts',
    '  if (raft.pendingConfEnd > raft.log.applied) {',
    '  if (raft.pendingConfEnd < 0) {',
  ),
  defineMutant(
    'new-leader-forgets-a-pending-change',
    'Ongaro 2015, the bug in single-server changes',
    'core/roles.ts',
    '  raft.pendingConfEnd = end\n',
    '',
  ),
  defineMutant(
    'learner-counted-in-the-quorum',
    'dissertation 4.2.1',
    'core/tracker.ts',
    'this.#incoming = confState.voters.map((id) => this.get(id)!)',
    'this.#incoming = members.slice()',
  ),
  defineMutant(
    'removed-leader-stays',
    'KAFKA-16531, etcd StepDownOnRemoval',
    'core/configuration.ts',
    'if (raft.options.stepDownOnRemoval) becomeFollower',
    'if (!raft.options.stepDownOnRemoval) becomeFollower',
  ),
  defineMutant(
    'removal-without-a-live-majority',
    'NATS #7545',
    'core/proposals.ts',
    'return liveCount < majorityOf(next.voters.length)',
    'return liveCount < 0',
  ),
  defineMutant(
    'joint-configuration-never-left',
    'etcd confchange_v2_add_double_auto',
    'core/proposals.ts',
    "if (raft.role !== 'leader' || !raft.confState.autoLeave",
    "if (raft.role === 'leader' || !raft.confState.autoLeave",
  ),
  defineMutant(
    'change-applied-twice-after-a-restart',
    'etcd #17780',
    'core/configuration.ts',
    '  if (end <= raft.log.confPosition) return raft.confState\n',
    '',
  ),
  defineMutant(
    'truncated-change-is-not-rolled-back',
    'KRaft voter sets by offset',
    'core/log.ts',
    '        this.configEntries.pop()\n',
    '        break\n',
  ),
  {
    name: 'snapshot-older-than-the-log-installed',
    source: 'etcd #18055',
    edits: [
      {
        file: 'core/follower.ts',
        find: '  if (configured ? snapshot.position <= committed : snapshot.position < committed) return false\n',
        replace: '  if (committed < 0) return false\n',
      },
    ],
    // Requires a duplicate snapshot message that arrives after its receiver has dropped that part of its log.
    focus: {
      faults: ['membership', 'wipe', 'compaction', 'compaction', 'compaction', 'loss'],
      faultEveryMs: 700,
      link: { loss: 0.01, duplication: 0.3, delayMaxMs: 50, late: 0.05, ordered: false },
      raft: { catchUp: 'start-position' },
    },
  },
  defineMutant(
    'chunk-of-a-state-after-a-gap-is-taken',
    'Raft figure 13, InstallSnapshot 3 to 5',
    'core/snapshot-chunks.ts',
    "if (chunk.offset > this.#receivedBytes) return this.#refuse('gap')",
    "if (chunk.offset > data.length) return this.#refuse('gap')",
  ),
  defineMutant(
    'chunks-of-two-states-are-put-together',
    'Raft figure 13, InstallSnapshot 3 to 5',
    'core/snapshot-chunks.ts',
    'if (this.#data === null || chunk.position !== this.#position || chunk.term !== this.#term) {',
    'if (this.#data === null) {',
  ),
  defineMutant(
    'hand-over-without-a-term',
    'KAFKA-15510',
    'core/replication.ts',
    'return { position, term, confState: raft.confState,',
    'return { position, term: 0, confState: raft.confState,',
  ),
  defineMutant(
    'hand-over-repeats-changes',
    'Redpanda #28372',
    'core/replication.ts',
    'confPosition: log.confPosition, data }',
    'confPosition: position, data }',
  ),
  {
    ...defineMutant(
      'failed-snapshot-never-sent-again',
      'etcd/raft ReportSnapshot',
      'core/leader.ts',
      "if (peer === undefined || peer.state !== 'snapshot') return\n  if (!ok)",
      "if (peer === undefined || peer.state !== 'snapshot' || !ok) return\n  if (!ok)",
    ),
    focus: {
      voterCount: 3,
      faults: ['compaction', 'compaction', 'isolate', 'loss', 'loss', 'one-way'],
      faultEveryMs: 700,
      raft: { catchUp: 'snapshot' },
    },
  },
  defineMutant(
    'read-before-own-commit',
    'Redpanda #5090, dissertation 6.4',
    'core/read-index.ts',
    '  if (!raft.committedInOwnTerm()) {',
    '  if (raft.term < 0) {',
  ),
  defineMutant(
    'read-without-asking-a-majority',
    'etcd #20418',
    'core/read-index.ts',
    "if (raft.options.readOnly === 'lease' || raft.tracker.singleVoter()) {",
    'if (raft.tracker.members.length > 0) {',
  ),
  defineMutant(
    'read-confirmed-by-one-node',
    'dissertation 6.4',
    'core/read-index.ts',
    'if (read.round === 0 || read.round > confirmedRound) break',
    'if (read.round === 0 || confirmedRound < 0) break',
  ),
  defineMutant(
    'read-joins-a-round-that-has-left',
    'dissertation 6.4',
    'core/ready-builder.ts',
    '    raft.readRoundOpen = false\n',
    '',
  ),
]
