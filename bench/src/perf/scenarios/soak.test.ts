import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { newHistory, soakSample } from './soak.ts'

test('the last quarter is compared with the second, and a series without values has no figure', () => {
  const history = newHistory()
  history.peakRssBytes = 1024 * 1024
  history.series.files.fill(1).fill(100, 15).fill(150, 45)
  Object.assign(history.series['restart, s'], { 16: 4, 58: 2 })
  deepEqual(soakSample('broker 1', history).figures, {
    soakPeakRssMebibytes: 1,
    soakFileRatio: 1.5,
    soakRestartRatio: 0.5,
  })
})
