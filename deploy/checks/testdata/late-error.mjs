import { test } from 'node:test'

test('passes', () => {
  setTimeout(() => Promise.reject(new Error('too late')), 10)
})
