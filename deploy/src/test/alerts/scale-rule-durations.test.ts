import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { scaleRuleDurations } from './scale-rule-durations.ts'

test('every duration in the rules is scaled from minutes to seconds', () => {
  const rules = 'rate(x[5m]) > 0.2 and y offset 60m and predict(z, 1440 * 60)\nfor: 10m'
  assert.equal(scaleRuleDurations(rules, 4), 'rate(x[20s]) > 0.2 and y offset 240s and predict(z, 1440 * 4)\nfor: 40s')
  const alerts = readFileSync(new URL('../../../monitoring/alerts.yml', import.meta.url), 'utf8')
  assert.doesNotMatch(scaleRuleDurations(alerts, 4), /\d[mhd]\b|\* 60\b/)
})
