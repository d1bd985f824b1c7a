import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseDuration } from './duration.ts'

test('units, fractions and combinations are parsed', () => {
  const texts = ['500ms', '90s', '1.5h', '1d12h', '1d 12 h', '2w', '0s']
  assert.deepEqual(texts.map(parseDuration), [500, 90_000, 5_400_000, 129_600_000, 129_600_000, 1_209_600_000, 0])
})

test('a missing unit, a sign or a value beyond safe integers is rejected', () => {
  for (const text of ['', '15', '1.5', 'h', '-1h', '1y', '1h30', '99999999999w']) {
    assert.equal(parseDuration(text), null, text)
  }
})
