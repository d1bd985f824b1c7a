import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { soakSamples } from './soak.ts'

test('the last quarter is compared with the first', () => {
  const slices = [100, 110, 120, 130, 140, 150, 160, 220].map((value) => ({
    produceP99Microseconds: value,
    idleRssMebibytes: value,
  }))
  const [first, last, drift] = soakSamples(slices, 600)
  deepEqual(first?.figures, { produceP99Microseconds: 100, idleRssMebibytes: 100 })
  deepEqual(last?.figures, { produceP99Microseconds: 160, idleRssMebibytes: 160 })
  deepEqual(drift?.figures, { latencyDriftRatio: 1.6, memoryMebibytesPerHour: 60 })
})
