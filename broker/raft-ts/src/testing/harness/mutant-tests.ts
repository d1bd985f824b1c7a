/**
 * Defines the mutation tests for a catalogue of mutants, which are deliberate bugs given as edits of the source. The
 * tests check that every edit still applies, and that the simulation catches a sample of the mutants (all of them if
 * `TEST_DEPTH` is above 1).
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkMutant, type MutantCatalogue, runMutant } from './run-mutant.ts'

/** `Focus` is the type of the simulator options that are fixed for a mutant. */
export interface MutantTestOptions<Focus> extends MutantCatalogue<Focus> {
  /** Names of the mutants that a normal test run simulates. They should be ones that are caught quickly. */
  readonly sample: readonly string[]
  /** CPU time per mutant, multiplied by `TEST_DEPTH`. */
  readonly budgetMs: number
}

export function testMutantCatalogue<Focus>({ sample, budgetMs, ...catalogue }: MutantTestOptions<Focus>): void {
  test('every mutant still matches the sources', async () => {
    const names = new Set(catalogue.bugs.map(({ name }) => name))
    assert.equal(names.size, catalogue.bugs.length, 'mutant names must be unique')
    for (const name of sample) assert.ok(names.has(name), `${name} is in the sample, but not in the catalogue`)
    for (const bug of catalogue.bugs) await checkMutant(catalogue, bug)
  })

  test('the simulation catches mutants', { concurrency: 2 }, async (t) => {
    // Imported lazily, so that `raft-ts/testing` also loads outside this repository.
    const { IS_DEEP, scaled } = await import('@stratalog/test-support')
    const isSelected = ({ name }: { readonly name: string }): boolean => IS_DEEP || sample.includes(name)
    await Promise.all(
      catalogue.bugs.filter(isSelected).map((bug) =>
        t.test(bug.name, async () => {
          const { invariant, seed } = await runMutant(catalogue, bug, scaled(budgetMs))
          assert.notEqual(invariant, null, `the mutant was not caught with ${seed} seeds`)
        }),
      ),
    )
  })
}
