/** Mutants of standby replicas, the switch of sites, and the promotion. */
import { defineMutant, type Mutant } from './mutant.ts'

const SOURCE = 'this project (sites)'
const PLANNER = 'controller/planner/site-planner.ts'

const standby = { brokerCounts: { A: 3, B: 3 }, hasGroup: false, hasStandbyOutage: false, retentionBytes: -1 }
const SWITCHES: Mutant['focus'] = { standby, faults: ['site-switch', 'transfer', 'transfer'] }
const ABSENCES: Mutant['focus'] = {
  standby,
  faults: ['site-link-cut'],
  faultEveryMs: 5000,
  compactedPartitionCount: 1,
}
const PROMOTIONS: Mutant['focus'] = { standby, hasDisaster: true, faults: ['isolate', 'transfer'], faultyMs: 5000 }
const QUIET = { standby, faults: ['duplication'], faultyMs: 4000, compactedPartitionCount: 0 } as const
const ROLLBACKS: Mutant['focus'] = { ...QUIET, hasRollback: true }
const BUCKET_PROMOTIONS: Mutant['focus'] = { ...QUIET, hasDisaster: true, tiered: {} }
const RELEASED = 'Stratalog 0.4.0'

export const SITE_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'voters-are-placed-in-the-standby-site',
    SOURCE,
    'controller/intent.ts',
    "brokersWith(image, 'active')",
    '[...image.brokers.values()]',
    { standby, faults: ['topics'] },
  ),
  defineMutant(
    'standbys-are-listed-as-replicas',
    SOURCE,
    'cluster/broker-report.ts',
    '.filter((state) => !isListedAsStandby(state, partitionImage))',
    '',
    ABSENCES,
  ),
  defineMutant(
    'surplus-standbys-stay',
    SOURCE,
    PLANNER,
    'phase === undefined ? keptIds : stayingIds',
    'stayingIds',
    SWITCHES,
  ),
  defineMutant(
    'a-switch-ends-before-its-moves',
    SOURCE,
    PLANNER,
    '.some(this.#isStandby)) return { records: [], isSettled: false }',
    '.some(this.#isStandby)) return { records: [], isSettled: true }',
    SWITCHES,
  ),
  defineMutant(
    'a-switch-ends-before-the-controllers-have-moved',
    SOURCE,
    PLANNER,
    'sameReplicas(observations.quorum ?? [], image.controllers)',
    'true',
    { standby: { ...standby, linkDelayMs: 5 }, faults: ['site-switch', 'stall', 'hanging-disk'], faultEveryMs: 2000 },
  ),
  defineMutant(
    'a-leader-lets-a-standby-skip-tombstones',
    SOURCE,
    'partition/partition-compaction.ts',
    'this.#parts.group.standbys?.markOvertaken(endOffset)',
    '',
    ABSENCES,
  ),
  defineMutant(
    'a-promotion-keeps-the-active-site',
    SOURCE,
    'service/recovery/recovery-run.ts',
    'promotedSite: promotion.site',
    '',
    PROMOTIONS,
  ),
  defineMutant(
    'a-promotion-trusts-uncommitted-records',
    SOURCE,
    'controller/recovery/recovery-planner.ts',
    '...(isUnconfirmed && { unconfirmedOffset }),',
    '',
    { ...PROMOTIONS, faults: ['halves'], faultEveryMs: 700, produceEveryMs: 40 },
  ),
  defineMutant(
    'producer-ids-repeat-after-a-restore',
    RELEASED,
    'controller/topic-decisions.ts',
    'Math.floor(nowMs?.() ?? 0) * PRODUCER_ID_BLOCK_COUNT',
    '0',
    ROLLBACKS,
  ),
  defineMutant(
    'a-standby-continues-by-leader-epoch',
    RELEASED,
    'partition/ancestry-check.ts',
    'if (difference !== null) return this.#onDiverged(',
    "if (difference !== null && topic.startsWith('__')) return this.#onDiverged(",
    ROLLBACKS,
  ),
  defineMutant(
    'a-standby-compares-no-content',
    SOURCE,
    'partition/log-comparison.ts',
    "compareBatch(expected, header) === 'different'",
    'false',
    ROLLBACKS,
  ),
  {
    name: 'empty-controllers-ignore-their-contacts',
    source: RELEASED,
    edits: [
      { file: 'cluster/join-plan.ts', find: 'Promise.all(join.map(queryController))', replace: 'Promise.all([])' },
      {
        file: 'cluster/controller-duties.ts',
        find: 'if (contacts.length > 0) {',
        replace: 'if (contacts.length < 0) {',
      },
    ],
    focus: BUCKET_PROMOTIONS,
  },
  defineMutant(
    'a-fenced-broker-keeps-serving',
    RELEASED,
    'tiering/fenced-bucket.ts',
    "if (fencedIds.includes(image().brokers.get(brokerId)?.directoryId ?? ''))",
    'if (brokerId < 0)',
    BUCKET_PROMOTIONS,
  ),
]
