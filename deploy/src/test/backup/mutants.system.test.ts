/** Faults of backup and restore that the random histories must catch. The first five were in release 0.2.0. */
import { defineMutant, type MutantDefinition, testMutantCatalogue } from '@stratalog/broker/simulation'

const RELEASED = 'release 0.2.0'
const OWN = 'this project'
const SAVED_GROUPS = '../../../proto/bucket/src/state/saved-groups.ts'

const MUTANTS: readonly MutantDefinition<object>[] = [
  defineMutant(
    'takes-a-merged-batch-for-another-log',
    RELEASED,
    'partition-copy.ts',
    '(recordCount > 0 && crossesBoundary)',
    'crossesBoundary',
  ),
  defineMutant('omits-delayed-jobs', RELEASED, 'take-backup.ts', "  'delayed-jobs': saveDelayedJobs,\n", ''),
  defineMutant('restores-deleted-keys', RELEASED, 'partition-copy.ts', 'this.#partition.hasStaleKeys = true', ''),
  defineMutant(
    'omits-inherited-settings',
    RELEASED,
    'parts/topic-configs.ts',
    'topic.inheritedConfigs = valuesOf(false)',
    '',
  ),
  {
    name: 'refuses-the-directory-of-a-failed-first-run',
    source: RELEASED,
    edits: [
      { file: 'take-backup.ts', find: 'await writer.save(initialManifest)', replace: '{}' },
      {
        file: 'backup-writer.ts',
        find: '!TOP_LEVEL_FILE.test(name) &&',
        replace: "!name.startsWith('backup.json.') &&",
      },
    ],
  },
  defineMutant(
    'takes-open-jobs-for-done',
    OWN,
    SAVED_GROUPS,
    'partition, endOffset, openJobs })\n  }\n',
    'partition, endOffset, openJobs: [] })\n  }\n',
  ),
  defineMutant('omits-queue-controls', OWN, 'parts/groups.ts', 'of controls) {', 'of controls.slice(0, 0)) {'),
  defineMutant('resets-attempts', OWN, SAVED_GROUPS, 'attempts[index]!,', '0,'),
  defineMutant(
    'omits-group-settings',
    OWN,
    SAVED_GROUPS,
    'if (settings) group.settings = { ...settings.settings }',
    '',
  ),
  defineMutant(
    'omits-the-protocol-of-groups',
    OWN,
    'parts/groups.ts',
    'if (protocol !== null) await importState({ protocol })',
    '',
  ),
  defineMutant('runs-schedules-once', OWN, 'parts/delayed-jobs.ts', '    ...job,\n', '    ...job,\n    everyMs: 0,\n'),
  defineMutant('omits-dynamic-settings', OWN, 'restore.ts', '  settings: restoreSettings,\n', ''),
  defineMutant('omits-schemas', OWN, 'restore.ts', '  schemas: restoreSchemas,\n', ''),
  defineMutant(
    'keeps-the-schemas-of-the-first-run',
    OWN,
    'parts/save-schemas.ts',
    '|| !pass.hasSavedSchemas) await',
    '|| !pass.hasSavedSchemas) if (run.manifest.schemas === undefined) await',
  ),
  defineMutant(
    'issues-the-id-of-a-deleted-schema-again',
    OWN,
    'schema-plan.ts',
    '...selected.entries()]',
    "...[...selected.entries()].filter(({ kind }) => kind !== 'sequence')]",
  ),
]

testMutantCatalogue({
  bugs: MUTANTS,
  sample: ['omits-delayed-jobs', 'refuses-the-directory-of-a-failed-first-run'],
  sources: new URL('../../backup/', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 300_000,
  budgetMs: 600_000,
})
