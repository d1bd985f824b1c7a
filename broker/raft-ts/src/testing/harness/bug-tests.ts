/**
 * Defines the tests for a catalogue of mutants: every edit still matches the sources, and the simulation catches a
 * sample of the mutants (all of them if `TEST_DEPTH` is above 1).
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { IS_DEEP, scaled } from '@stratalog/test-support'
import { type BugHunt, checkBug, huntBug } from './bug-hunt.ts'

export interface BugTests<Focus> extends BugHunt<Focus> {
  /** Names of the sampled mutants, which are caught quickly. */
  readonly sample: readonly string[]
  /** Time limit per mutant, multiplied by `TEST_DEPTH`. */
  readonly budgetMs: number
}

export function testPlantedBugs<Focus>({ sample, budgetMs, ...hunt }: BugTests<Focus>): void {
  const isHunted = ({ name }: { readonly name: string }): boolean => IS_DEEP || sample.includes(name)

  test('every mutant still matches the sources', async () => {
    const names = new Set(hunt.bugs.map(({ name }) => name))
    assert.equal(names.size, hunt.bugs.length, 'names are unique')
    for (const name of sample) assert.ok(names.has(name), `${name} is in the sample only`)
    for (const bug of hunt.bugs) await checkBug(hunt, bug)
  })

  test('the simulation catches mutants', { concurrency: 2 }, async (t) => {
    await Promise.all(
      hunt.bugs.filter(isHunted).map((bug) =>
        t.test(bug.name, async () => {
          const { invariant, seed } = await huntBug(hunt, bug, scaled(budgetMs))
          assert.notEqual(invariant, null, `not found with ${seed} seeds`)
        }),
      ),
    )
  })
}
