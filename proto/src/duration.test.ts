import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatDuration, parseDuration } from './duration.ts'

test('units, fractions and combinations are parsed', () => {
  const texts = ['500ms', '90s', '1.5h', '1d12h', '1d 12 h', '2w', '0s']
  assert.deepEqual(texts.map(parseDuration), [500, 90_000, 5_400_000, 129_600_000, 129_600_000, 1_209_600_000, 0])
})

test('a missing unit, a sign or a value beyond safe integers is rejected', () => {
  for (const text of ['', '15', '1.5', 'h', '-1h', '1y', '5 months', '1M', '1h30', '99999999999w']) {
    assert.equal(parseDuration(text), null, text)
  }
})

test('a duration is formatted with at most two units, and the text can be parsed', () => {
  const exact = [0, 13, 12_300, 16_000, 245_000, 3_600_000, 12_000_000, 198_000_000]
  const texts = ['0 ms', '13 ms', '12.3 s', '16 s', '4 min 5 s', '1 h', '3 h 20 min', '2 d 7 h']
  assert.deepEqual(exact.map(formatDuration), texts)
  assert.deepEqual(texts.map(parseDuration), exact)
  const rounded = [-5, 0.2, 999.7, 59_960, 3_599_600, 199_000_000]
  assert.deepEqual(rounded.map(formatDuration), ['0 ms', '1 ms', '1 s', '1 min', '1 h', '2 d 7 h'])
})
