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
]
