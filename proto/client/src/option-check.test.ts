import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkedString } from './option-check.ts'

test('an object in place of a string is rejected, naming the argument', () => {
  assert.equal(checkedString('name', 'orders'), 'orders')
  const refused = { code: 'INVALID_CONFIG', message: /name .* must be a string/ }
  assert.throws(() => checkedString('name', { name: 'orders' } as never), refused)
})
