/** Defines the parts of `npm run test:long`. They start in the listed order, so the longest parts come first. */
import { tierOf } from './test-tiers.ts'
import type { SourceFile } from './tidy/source-tree.ts'

/** Test files that run with `TEST_DEPTH`, the multiplier for seed and run counts, set to `depth`. */
export interface TestPart {
  readonly name: string
  readonly depth: number
  /** Substrings of paths, as for `npm test -- PATH`. Each must match a test file. */
  readonly files: readonly string[]
}

/** A simulator that runs `seedCount` seeds, starting at `TEST_SEED`. The seeds are divided among the CPU cores. */
export interface SimulatorPart {
  readonly name: string
  readonly seedCount: number
  /** A program that takes `--seeds FIRST..LAST`. */
  readonly program: string
  /** Further arguments of the program. Default: none. */
  readonly args?: readonly string[]
}

export type LongPart = TestPart | SimulatorPart

/** The parts. In the mutant parts, `depth` multiplies the time allowed for catching each mutant. */
const PARTS: readonly LongPart[] = [
  { name: 'broker-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts' },
  { name: 'move-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--moves'] },
  {
    name: 'lost-journal-simulation',
    seedCount: 500,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--lost-journals'],
  },
  { name: 'repair-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--repairs'] },
  { name: 'recovery-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--disasters'] },
  { name: 'tiering-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--tiering'] },
  {
    name: 'tiering-recovery-simulation',
    seedCount: 300,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--tiering', '--disasters'],
  },
  {
    name: 'tiering-rollback-simulation',
    seedCount: 300,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--tiering', '--rollbacks'],
  },
  { name: 'schema-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--schemas'] },
  {
    name: 'schema-recovery-simulation',
    seedCount: 200,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--schemas', '--disasters'],
  },
  { name: 'key-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--keys'] },
  { name: 'site-simulation', seedCount: 1_000, program: 'bench/src/verify/sim/main.ts', args: ['--sites'] },
  {
    name: 'site-loss-simulation',
    seedCount: 1_000,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--site-losses'],
  },
  {
    name: 'convergence-simulation',
    seedCount: 1_000,
    program: 'bench/src/verify/sim/main.ts',
    args: ['--convergence'],
  },
  { name: 'million-retries', depth: 1, files: ['million-retries.long'] },
  { name: 'queue-model', depth: 200, files: ['queue-model/model'] },
  { name: 'backup-histories', depth: 50, files: ['backup/random-history'] },
  { name: 'site-histories', depth: 10, files: ['sites/state-kinds'] },
  { name: 'run-model', depth: 50, files: ['group/run-model'] },
  { name: 'state-model', depth: 30, files: ['state/state-model'] },
  { name: 'ageing', depth: 10, files: ['ageing/ageing', 'ageing/lost-histories', 'ageing/kafka-clients'] },
  { name: 'key-linearizability', depth: 1, files: ['chaos/test/keys'] },
  { name: 'ageing-mutants', depth: 2, files: ['ageing/mutants'] },
  { name: 'backup-mutants', depth: 2, files: ['backup/mutants'] },
  { name: 'queue-model-mutants', depth: 2, files: ['queue-model/mutants'] },
  { name: 'broker-mutants', depth: 30, files: ['bench/src/verify/sim/mutants/'] },
  { name: 'raft-mutants', depth: 30, files: ['raft-ts/src/test/mutants/'] },
  { name: 'group-mutants', depth: 30, files: ['consumer-groups/test/mutants/'] },
  { name: 'queue-mutants', depth: 30, files: ['queues/test/mutants/'] },
  { name: 'table-mutants', depth: 30, files: ['tables/test/mutants/'] },
  { name: 'transaction-mutants', depth: 30, files: ['transactions/test/mutants/'] },
  { name: 'journal-mutants', depth: 10, files: ['crash/journal/mutants/'] },
  { name: 'replication-crashes', depth: 23, files: ['crash/replication-crash'] },
  { name: 'log-crashes', depth: 2, files: ['crash/log-crash', 'crash/compaction-crash'] },
  { name: 'journal-crashes', depth: 500, files: ['crash/journal/journal.test'] },
  { name: 'bit-flips', depth: 17, files: ['crash/bit-flip'] },
  { name: 'raft-simulation', depth: 16, files: ['raft-ts/src/test/sim/'] },
  { name: 'group-simulation', depth: 22, files: ['consumer-groups/test/simulation'] },
  { name: 'queue-simulation', depth: 10, files: ['queues/test/simulation'] },
  {
    name: 'transaction-simulation',
    depth: 10,
    files: ['transactions/test/simulation', 'transactions/test/exhaustive'],
  },
  { name: 'table-simulation', depth: 100, files: ['tables/test/simulation/simulation'] },
  { name: 'upsert-simulation', depth: 50, files: ['tables/test/simulation/upserts'] },
  { name: 'producer-simulation', depth: 4, files: ['sender-simulation', 'producer/src/test/transaction'] },
  { name: 'schema-failures', depth: 15, files: ['cluster/schema-failover', 'cluster/schema-faults'] },
  { name: 'table-failures', depth: 10, files: ['tables/kills/kills.long'] },
  { name: 'schema-changes', depth: 3, files: ['verify/values/values.long'] },
  { name: 'kafka-import', depth: 1, files: ['kafka-import/import.long'] },
  { name: 'table-catalog', depth: 1, files: ['tables/company-catalog', 'tables/nessie-catalog'] },
  { name: 'key-watch', depth: 20, files: ['keys/watch'] },
  { name: 'debezium', depth: 1, files: ['verify/values/debezium'] },
  { name: 'security-migration', depth: 2, files: ['security-rollout/'] },
  { name: 'console-operations', depth: 1, files: ['console/test/operations', 'console/test/incidents'] },
  {
    name: 'security-procedures',
    depth: 1,
    files: ['cluster/security-procedures', 'cluster/expired-certificates.long', 'systemd-keys'],
  },
  { name: 'power-losses', depth: 50, files: ['cluster/power-loss.long'] },
  { name: 'power-losses-mixed', depth: 10, files: ['cluster/power-loss-mixed'] },
  { name: 'damaged-files', depth: 1, files: ['test/damage/'] },
  { name: 'memory-limit', depth: 1, files: ['cluster/memory-limit'] },
  { name: 'soak', depth: 1, files: ['scenarios/soak.long'] },
  { name: 'kubernetes', depth: 1, files: ['control-plane/operations'] },
  { name: 'truncation', depth: 1, files: ['cluster/truncation', 'cluster/backup-truncation', 'kafka-compat/recovery'] },
  { name: 'site-switch', depth: 1, files: ['kafka-compat/site-switch'] },
  { name: 'languages', depth: 2, files: ['docs/other-languages'] },
  { name: 'first-hour', depth: 1, files: ['packages/first-hour'] },
  { name: 'platforms', depth: 1, files: ['packages/platforms'] },
  { name: 'tiering', depth: 1, files: ['test/tiering/', 'tiering/history-cache'] },
  { name: 'stores', depth: 1, files: ['verify/stores/'] },
  { name: 'clocks', depth: 1, files: ['chaos/test/clocks'] },
  { name: 'disasters', depth: 1, files: ['chaos/test/disasters'] },
  { name: 'hosts', depth: 1, files: ['chaos/test/hosts'] },
  { name: 'admin-changes', depth: 1, files: ['chaos/test/admin'] },
  { name: 'compat-recovery', depth: 1, files: ['compat/recovered-data'] },
  { name: 'compat-api', depth: 1, files: ['compat/api'] },
  { name: 'compat-mixed', depth: 1, files: ['compat/mixed-cluster'] },
]

/** Matches the source of a test file that scales with `TEST_DEPTH`. */
const USES_DEPTH =
  /test-support\/fast-check|\b(scaled|fixedSeeds|testSeedRange|testSeeds|testMutantCatalogue)\(|\b(IS_DEEP|TEST_DEPTH)\b/
/** The depth for test files that no part lists. */
const REMAINDER_DEPTH = 4

/**
 * Returns all parts with the full paths of their files. Appends a part named `properties` with every remaining file
 * that depends on the depth, so that no seeded test is left out. Throws if an entry of a part matches no file.
 */
export function resolveParts(testFiles: readonly SourceFile[], parts: readonly LongPart[] = PARTS): LongPart[] {
  const pathsOf = (name: string, pattern: string): string[] => {
    const paths = testFiles.map(({ path }) => path).filter((path) => path.includes(pattern))
    if (paths.length === 0) throw new Error(`part ${name} of test:long: no test file matches "${pattern}"`)
    return paths
  }
  const resolved = parts.map((part) =>
    'files' in part ? { ...part, files: part.files.flatMap((pattern) => pathsOf(part.name, pattern)) } : part,
  )
  const covered = new Set(resolved.flatMap((part) => ('files' in part ? part.files : [])))
  const files = testFiles
    .filter(({ path }) => !covered.has(path) && !/^(deploy\/checks|proto\/test-support)\//.test(path))
    .filter(({ path, text }) => tierOf(path) === 'long' || USES_DEPTH.test(text))
    .map(({ path }) => path)
  return [...resolved, { name: 'properties', depth: REMAINDER_DEPTH, files }]
}

/** Divides `count` seeds from `first` into at most `rangeCount` ranges, written `FIRST..LAST`. */
export function seedRanges(first: number, count: number, rangeCount: number): string[] {
  const size = Math.ceil(count / rangeCount)
  const ranges: string[] = []
  for (let start = first; start < first + count; start += size) {
    ranges.push(`${start}..${Math.min(start + size, first + count) - 1}`)
  }
  return ranges
}
