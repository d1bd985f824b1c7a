/** Mutation testing in CI: see {@link testMutantCatalogue}. `npm run mutants` runs all mutants. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { applyEdit, testMutantCatalogue } from '../../testing/index.ts'
import { MUTANTS, QUICK_MUTANTS } from './catalogue.ts'
import { RAFT_MUTATION_TEST } from './mutation-setup.ts'

test('there are mutants for every part of the core', () => {
  assert.ok(MUTANTS.length >= 40, `${MUTANTS.length} mutants`)
})

test('an edit that does not match exactly once throws', () => {
  const edit = { file: 'x.ts', find: 'a', replace: 'b' }
  assert.equal(applyEdit('-a-', edit, 'm'), '-b-')
  assert.throws(() => applyEdit('-c-', edit, 'm'), /m: found 0 times/)
  assert.throws(() => applyEdit('-aa-', edit, 'm'), /m: found 2 times/)
})

testMutantCatalogue({ ...RAFT_MUTATION_TEST, sample: QUICK_MUTANTS, budgetMs: 60_000 })
