import { test } from 'node:test'

test('sets a variable', () => {
  process.env['LEFT_BEHIND'] = '1'
})
