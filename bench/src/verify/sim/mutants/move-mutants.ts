/** Mutants of moves, their cancellation, and the deletion of replicas. */
import { defineMutant, type Mutant } from './mutant.ts'

const RETARGETING = 'controller/retargeting.ts'

const INTERRUPTED_MOVES: Mutant['focus'] = {
  faults: ['interrupted-move', 'interrupted-move', 'interrupted-move', 'interrupted-move', 'transfer'],
  brokerCount: 6,
  topicCount: 1,
  produceEveryMs: 100,
  faultEveryMs: 1000,
  faultyMs: 30_000,
}

const CANCELS_AT_ONCE = {
  file: RETARGETING,
  find: 'return incomingVoters(partition).every(',
  replace: 'return [].every(',
}
const DELETES_AT_ONCE = {
  file: 'replicas/replica-registry.ts',
  find: 'await this.#logOnFailure(replica, NOT_CLOSED_WARNING, () => replica.close(reason))',
  replace: 'await this.#logOnFailure(replica, NOT_CLOSED_WARNING, () => replica.delete(reason))',
}

export const MOVE_MUTANTS: readonly Mutant[] = [
  {
    name: 'replicas-are-deleted-on-the-word-of-metadata',
    source: 'this project (release 0.3.0)',
    edits: [CANCELS_AT_ONCE, DELETES_AT_ONCE],
    focus: INTERRUPTED_MOVES,
  },
  {
    name: 'old-replicas-are-deleted-when-their-move-starts',
    source: 'this project (replica-registry.ts)',
    edits: [
      {
        ...DELETES_AT_ONCE,
        find: 'replicaOn(brokerId, members)',
        replace: 'replicaOn(brokerId, { ...members, replicas: members.target ?? members.replicas })',
      },
      DELETES_AT_ONCE,
    ],
    focus: INTERRUPTED_MOVES,
  },
  defineMutant(
    'a-move-back-is-not-approved',
    'this project (retargeting.ts)',
    RETARGETING,
    "    { type: 'promotion-approved', topicId, partition },\n",
    '',
    INTERRUPTED_MOVES,
  ),
  defineMutant(
    'a-leader-acts-on-stale-metadata',
    'this project (release 0.3.0)',
    'cluster/replica-reconciler.ts',
    'return this.#caughtUpEpochs.get(partition) === partition.bounds().leaderEpoch',
    'return true',
    { ...INTERRUPTED_MOVES, brokerCount: 5, faultEveryMs: 3000, faultyMs: 60_000 },
  ),
]
