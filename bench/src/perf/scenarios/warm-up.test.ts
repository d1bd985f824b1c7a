import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isLevel } from './warm-up.ts'

test('a warm-up ends only when two windows in a row are no cheaper than the best one before', () => {
  assert.equal(isLevel([50, 50]), false)
  assert.equal(isLevel([90, 60, 59]), false)
  assert.equal(isLevel([90, 60, 58, 56]), false, 'small gains add up')
  assert.equal(isLevel([90, 60, 70, 58]), true)
})
