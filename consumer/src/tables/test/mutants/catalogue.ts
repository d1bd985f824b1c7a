/** Mutants (deliberate bugs) of the table writer, which the simulation must detect. */

import { defineMutant, type MutantDefinition } from '@stratalog/broker/simulation'
import type { SimOptions } from '../simulation/sim-options.ts'
import type { UpsertOptions } from '../simulation/upsert-simulation.ts'

/** With `upsert`, the simulation of upsert tables runs instead. */
type Focus = Partial<SimOptions> & { readonly upsert?: Partial<UpsertOptions> }
type Mutant = MutantDefinition<Focus>

const OWN = 'this project'
const SPECIFICATION = 'the Iceberg specification'
const ICEBERG = '../../../../proto/iceberg/src/'
const APPEND = `${ICEBERG}write/append.ts`
const COMMIT = `${ICEBERG}write/commit.ts`
const EXPIRY = `${ICEBERG}write/expire-snapshots.ts`
const MANIFESTS = `${ICEBERG}write/manifests.ts`
const MERGER = `${ICEBERG}write/file-merger.ts`
const REWRITER = `${ICEBERG}write/file-rewriter.ts`
const SNAPSHOT = `${ICEBERG}write/snapshot.ts`
const SWEEP = `${ICEBERG}write/sweep.ts`
const PLAN = 'plan-round.ts'
const STARTS = 'find-starts.ts'
const TRAILS = 'round-trails.ts'
const SYNC = 'table-sync.ts'
const KEY_MAP = '../upserts/key-map.ts'
const UPSERTS = '../upserts/upsert-rounds.ts'
const UPSERT_ROUND = '../writer/upsert-round.ts'

const OVERLAP: Partial<SimOptions> = { writerCount: 3 }
const NEW_TYPES: Partial<SimOptions> = { writerCount: 3, changesTypes: true, hasForeignEngine: true }
const FOREIGN: Partial<SimOptions> = { hasForeignEngine: true }
const DATA_LOSS: Partial<SimOptions> = { hasDataLoss: true, restoresSnapshots: false, hidesContent: true }
const SNAPSHOTS: Partial<SimOptions> = { hasDataLoss: true, restoresSnapshots: true }
const RACES: Focus = { upsert: { writerCount: 3, faultRate: 0, keepsFence: true } }
const LOST_RECORDS: Focus = { upsert: { logChange: 'lost-records' } }
const TRUNCATIONS: Focus = { upsert: { logChange: 'source-truncations' } }

const COMMIT_MUTANTS: readonly Mutant[] = [
  defineMutant('overwrites-a-version', 'iceberg#14425', COMMIT, '{ ifAbsent: true }', '{}', OVERLAP),
  defineMutant('ignores-a-changed-checkpoint', 'iceberg#17340', APPEND, '[checkpointOf(metadata), ', '[', OVERLAP),
  defineMutant(
    'ignores-a-changed-schema',
    OWN,
    APPEND,
    ", currentSchema(metadata), metadata['last-column-id']",
    '',
    FOREIGN,
  ),
  defineMutant('takes-any-version-for-its-own', OWN, COMMIT, 'key)) === text', 'key)) !== null', OVERLAP),
  defineMutant('reports-a-recreated-version', OWN, COMMIT, 'mayBeRecreated ? null : next', 'next', OVERLAP),
  defineMutant('ignores-the-fence', OWN, COMMIT, 'fenceOf(head.metadata) > base.version', 'false', OVERLAP),
  defineMutant('never-raises-the-fence', OWN, COMMIT, 'Math.max(fence, fenceOf(head.metadata))', '0'),
  defineMutant('keeps-all-versions', OWN, COMMIT, '    await store.delete(key)\n', ''),
  defineMutant('keeps-the-metadata-log', OWN, COMMIT, '.slice(1 - limits.versionCount)', ''),
  defineMutant('never-repairs-the-hint', OWN, SYNC, '    await repairHint(table, base)\n', ''),
  defineMutant(
    'ignores-the-topic-id',
    'iceberg#15293',
    `${ICEBERG}table-location.ts`,
    'checkpoint.topicId === topicId',
    'true',
    {
      isTopicRecreated: true,
    },
  ),
]

const FORMAT_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'adds-files-again',
    'iceberg#13763',
    MANIFESTS,
    'status: ENTRY_STATUS.existing,',
    'status: entry.status,',
  ),
  defineMutant('renumbers-files', SPECIFICATION, MANIFESTS, 'entry.sequence_number ?? manifest', 'manifest'),
  defineMutant('ignores-older-field-names', OWN, MANIFESTS, "record?.['added_data_files_count']", '0', FOREIGN),
  defineMutant('rounds-snapshot-ids', OWN, `${ICEBERG}metadata.ts`, 'parseVerbatim(text)', 'JSON.parse(text)', FOREIGN),
  defineMutant(
    'requires-totals',
    OWN,
    SNAPSHOT,
    'stated.every(Number.isSafeInteger)',
    'summary !== undefined',
    FOREIGN,
  ),
  defineMutant('trusts-its-clock', SPECIFICATION, SNAPSHOT, ", metadata['last-updated-ms'] + 1)", ')'),
]

const MAINTENANCE_MUTANTS: readonly Mutant[] = [
  defineMutant('merges-removed-files', OWN, MERGER, 'removed.length !== removedKeys.size', 'false', FOREIGN),
  defineMutant('rewrites-removed-files', OWN, REWRITER, 'removed.length !== paths.size', 'false', NEW_TYPES),
  defineMutant('completes-an-overtaken-change', OWN, REWRITER, ' && hasSameSchema(head.metadata)', '', NEW_TYPES),
  defineMutant(
    'completes-a-change-early',
    OWN,
    REWRITER,
    '(file) => paths.has(file.file_path)',
    '() => true',
    NEW_TYPES,
  ),
  defineMutant('drops-the-other-files-of-a-manifest', OWN, SNAPSHOT, '    ...kept,\n', ''),
  defineMutant('never-merges-manifests', OWN, SNAPSHOT, 'sameKind.length >= mergeCount', 'false', { rowBytes: 2e7 }),
  defineMutant(
    'expires-tagged-snapshots',
    SPECIFICATION,
    EXPIRY,
    '...Object.values(metadata.refs ?? {}), ',
    '',
    FOREIGN,
  ),
  defineMutant('ignores-the-retention', OWN, COMMIT, 'nowMs - context.snapshotRetentionMs()', 'nowMs'),
  defineMutant(
    'removes-schemas-in-use',
    SPECIFICATION,
    EXPIRY,
    "snapshots.map((snapshot) => snapshot['schema-id'])",
    '[]',
  ),
  defineMutant('sweeps-unfenced-files', OWN, SWEEP, '< fenceOf(head.metadata)', '<= fenceOf(head.metadata)'),
  defineMutant('sweeps-retained-snapshots', OWN, SWEEP, 'snapshot of snapshots)', 'snapshot of snapshots.slice(-1))'),
  defineMutant(
    'sweeps-from-a-recreated-version',
    OWN,
    SWEEP,
    '- limits.versionCount) return 0',
    '- Infinity) return 0',
    {
      ...OVERLAP,
      faultRate: 0.005,
    },
  ),
]

const PLAN_MUTANTS: readonly Mutant[] = [
  defineMutant('skips-open-transactions', OWN, PLAN, '(endOffset, end.stableEnd)', '(endOffset, end.highWatermark)'),
  defineMutant('skips-the-rest-of-a-backlog', OWN, PLAN, 'endOffset === visibleEnd ?', 'true ?'),
  defineMutant('ignores-truncation', 'KIP-320', STARTS, 'lastOffset)) > storedEpoch', 'lastOffset)) < 0', DATA_LOSS),
  defineMutant('rewinds-too-far', OWN, STARTS, 'middle)) > epoch)', 'middle)) >= epoch)', DATA_LOSS),
  defineMutant('reads-later-epochs', OWN, PLAN, 'leaderEpochMax: end.leaderEpoch, ', '', DATA_LOSS),
  defineMutant('trusts-leader-epochs', OWN, TRAILS, '? trail : null', '? null : null', SNAPSHOTS),
  defineMutant('omits-planned-gaps', OWN, SYNC, '[...plan.gaps, ...deleted]', 'deleted', DATA_LOSS),
  defineMutant('omits-gaps-of-reads', OWN, SYNC, '[...plan.gaps, ...deleted]', 'plan.gaps', DATA_LOSS),
]

const UPSERT_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'deletes-from-a-replaced-file',
    SPECIFICATION,
    APPEND,
    '!hasSameSnapshot(',
    "edit.operation === 'replace' && !hasSameSnapshot(",
    RACES,
  ),
  // A round changes the checkpoint too, so this merge bypasses both checks, and keeps the newer checkpoint.
  defineMutant(
    'merges-a-file-that-gained-deletes',
    SPECIFICATION,
    APPEND,
    'if (basisOf(current)',
    `if (edit?.operation === 'replace' && schema === null && checkpointOf(current).offsets.join() !== checkpoint.offsets.join())
      return withEdit(context, version, current, { files, checkpoint: checkpointOf(current), edit })
    if (basisOf(current)`,
    RACES,
  ),
  defineMutant(
    'keeps-a-stale-key-map',
    OWN,
    KEY_MAP,
    'this.#build(file)',
    'this.addEntries(file.key, new Float64Array())',
    RACES,
  ),
  defineMutant('misses-a-compacted-tombstone', OWN, UPSERTS, '...encoded.compacted.map(', '...[].map(', {
    upsert: { logChange: 'compaction' },
  }),
  defineMutant('forgets-the-tombstone-of-a-moved-key', OWN, UPSERTS, 'entries.length === 0', 'true', {
    upsert: { logChange: 'added-partitions', taskRecordCount: 1 },
  }),
  defineMutant(
    'keeps-the-rows-of-lost-records',
    OWN,
    UPSERT_ROUND,
    'offset >= loss.startOffset',
    'false',
    LOST_RECORDS,
  ),
  defineMutant(
    'does-not-restore-the-rows-that-lost-records-replaced',
    OWN,
    UPSERT_ROUND,
    'await this.#reread({ ...draft, view }, startOffsets)',
    '{ ...draft, view }',
    LOST_RECORDS,
  ),
  defineMutant('keeps-truncated-rows', OWN, UPSERTS, 'added.size === 0', 'true', TRUNCATIONS),
  defineMutant(
    'adds-rows-from-before-a-truncation',
    OWN,
    '../upserts/resolution.ts',
    'this.#truncations.size === 0',
    'true',
    TRUNCATIONS,
  ),
]

export const TABLE_MUTANTS: readonly Mutant[] = [
  ...COMMIT_MUTANTS,
  ...FORMAT_MUTANTS,
  ...MAINTENANCE_MUTANTS,
  ...PLAN_MUTANTS,
  ...UPSERT_MUTANTS,
]
