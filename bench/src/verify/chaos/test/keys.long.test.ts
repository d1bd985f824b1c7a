/** Checks the linearizability of gets and conditional appends on broker processes, and that mutants fail the check. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { checkMutant, defineMutant } from '@stratalog/broker/simulation'
import { scaled, TEST_SEED } from '@stratalog/test-support'
import { KEY_FAULTS } from '../keys/key-faults.ts'
import { type KeysReport, runKeys } from '../keys/run-keys.ts'

const SOURCES = new URL('../../../../../broker/src/', import.meta.url)
const APPLY_MUTANT = new URL('../raft-ts/src/testing/harness/apply-mutant.ts', SOURCES)
const MUTANTS = [
  {
    name: 'ignores-writes-in-flight',
    source: 'nats-server issue 4320',
    // All of them. Real clients rarely hit the narrower races, for which the simulation has its own mutants.
    edits: [
      {
        file: 'keys/key-leader.ts',
        find: 'path.proposed.watch(query.fingerprint)',
        replace: "path.proposed.watch('')",
      },
      {
        file: 'keys/key-reads.ts',
        find: 'const proposed = path.proposed.lastOf(fingerprint)',
        replace: 'const proposed = null',
      },
    ],
  },
  defineMutant(
    'compares-before-duplicate-check',
    'this project',
    'partition/append-path.ts',
    "if (check?.kind === 'duplicate') {",
    "if (check?.kind === 'duplicate' && !options.precondition) {",
  ),
]

/** Injects every fault once per round. The run's directory is kept if an assertion fails. */
async function runAndCheck(
  roundCount: number,
  environment: Record<string, string>,
  check: (report: KeysReport) => void,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-keys-'))
  const options = {
    seed: TEST_SEED,
    brokerCount: 4,
    faults: null,
    faultCount: roundCount * Object.keys(KEY_FAULTS).length,
    isFixedOrder: false,
    durationMs: Number.POSITIVE_INFINITY,
    healthTimeoutMs: 180_000,
    directory,
    log: console.log,
  }
  const report = await runKeys(options, environment)
  console.log(directory, report)
  assert.deepEqual(report.problems, [])
  check(report)
  await rm(directory, { recursive: true, force: true })
}

test('the increments of fifty clients are linearizable under faults', () =>
  runAndCheck(scaled(2), {}, ({ verdict, isLogExact, counts }) => {
    assert.equal(verdict, 'Ok')
    assert.ok(isLogExact)
    for (const [name, count] of Object.entries(counts)) assert.ok(count > 0, `the count of ${name} is 0`)
  }))

for (const bug of MUTANTS) {
  test(`Porcupine rejects the history of the mutant ${bug.name}`, async () => {
    await checkMutant({ sources: SOURCES }, bug)
    const environment = {
      NODE_OPTIONS: `--import=${APPLY_MUTANT.href}`,
      MUTANT: JSON.stringify({ directory: SOURCES.href, bug }),
    }
    await runAndCheck(1, environment, ({ verdict }) => assert.equal(verdict, 'Illegal'))
  })
}
