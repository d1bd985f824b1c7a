import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CorruptMessageError } from './record-batch/corrupt-message-error.ts'
import { isStratalogError, StratalogError } from './stratalog-error.ts'

test('an error from another copy of the package is recognised', async () => {
  const copy = (await import(
    `${import.meta.resolve('./stratalog-error.ts')}?copy`
  )) as typeof import('./stratalog-error.ts')
  assert.notEqual(copy.StratalogError, StratalogError)
  const error: unknown = new copy.StratalogError('INVALID_CONFIG')
  assert.ok(error instanceof StratalogError)
  assert.ok(isStratalogError(error, 'INVALID_CONFIG'))
  assert.ok(!isStratalogError(error, 'CANCELLED'))
})

test('subclasses are distinguished from other values', () => {
  const corrupt: unknown = new CorruptMessageError('cut', 0)
  assert.ok(corrupt instanceof StratalogError && corrupt instanceof CorruptMessageError)
  assert.ok(!((new StratalogError('CORRUPT_MESSAGE') as unknown) instanceof CorruptMessageError))
  for (const value of [null, undefined, 'INVALID_CONFIG', new Error('x'), { code: 'INVALID_CONFIG' }]) {
    assert.ok(!isStratalogError(value))
  }
})
