/** Mutants of the recovery from a lost majority. */
import { defineMutant, type Mutant } from './mutant.ts'

const PLANNER = 'controller/recovery/recovery-planner.ts'
const DECISIONS = 'controller/recovery/recovery-decisions.ts'

const DISASTER: Mutant['focus'] = { hasDisaster: true }
/** With five brokers several survive, and a partition can lose its majority while the controllers keep theirs. */
const FIVE_BROKERS: Mutant['focus'] = { ...DISASTER, brokerCount: 5 }

export const RECOVERY_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'recovers-from-the-least-up-to-date-replica',
    'this project (recovery-planner.ts)',
    PLANNER,
    'b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset',
    'a.lastEpoch - b.lastEpoch || a.endOffset - b.endOffset',
    FIVE_BROKERS,
  ),
  defineMutant(
    'one-survivor-counts-as-a-majority',
    'this project (recovery-planner.ts)',
    PLANNER,
    '2 * trustedCount > nodes.length',
    'trustedCount > 0',
    DISASTER,
  ),
  defineMutant(
    'recovery-discards-the-chosen-log',
    'this project (recovery-planner.ts)',
    PLANNER,
    '    sourceGeneration: generation,\n',
    '    sourceGeneration: null,\n',
    DISASTER,
  ),
  defineMutant(
    'lost-brokers-are-not-fenced',
    'this project (recovery-decisions.ts)',
    DECISIONS,
    '      .filter((brokerId) => image.brokers.has(brokerId))\n',
    '      .filter(() => false)\n',
    DISASTER,
  ),
  defineMutant(
    'recovered-replica-keeps-its-generation',
    'this project (recovery-decisions.ts)',
    DECISIONS,
    'Math.max(current.retiredGeneration, ...generations) + 1',
    'Math.max(current.retiredGeneration, ...generations)',
    FIVE_BROKERS,
  ),
  defineMutant(
    'recovery-reuses-leader-epochs',
    'this project (history-id.ts)',
    '../../proto/src/record-batch/history-id.ts',
    'export const RECOVERY_EPOCH_GAP = 100_000',
    'export const RECOVERY_EPOCH_GAP = 1',
    FIVE_BROKERS,
  ),
  defineMutant(
    'returning-replicas-are-deleted',
    'this project (superseded-replicas.ts)',
    'replicas/superseded-replicas.ts',
    'sourceGeneration !== null ? [] : [partition]',
    'sourceGeneration !== null ? [] : []',
    FIVE_BROKERS,
  ),
  defineMutant(
    'interrupted-takeover-is-not-resumed',
    'this project (recovery-planning.ts)',
    'cluster/recovery/recovery-planning.ts',
    'hasMajority(replicas, []) && !isTakenOver',
    'hasMajority(replicas, [])',
    DISASTER,
  ),
  defineMutant(
    'survivors-keep-the-old-metadata-quorum',
    'this project (controller-duties.ts)',
    'cluster/controller-duties.ts',
    '    this.#reportGenerations()\n',
    '',
    FIVE_BROKERS,
  ),
  defineMutant(
    'lost-replicas-are-not-restored',
    'this project (planner.ts)',
    'controller/planner/planner.ts',
    '  planRedundancy,\n',
    '',
    DISASTER,
  ),
]
