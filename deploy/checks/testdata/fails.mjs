import { test } from 'node:test'

test('fails', () => {
  throw new Error('on line 4')
})
