import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import { noiseBetween, parseCpuTimes } from './cpu-times.ts'

const stat = (ioWait: number, steal: number, idle: number): string =>
  `cpu  100 0 50 ${idle} ${ioWait} 0 10 ${steal} 70 0\ncpu0 50 0 25 0 0 0 0 0 0 0\n`

test('guest time is part of user time and is not counted twice', () => {
  deepEqual(parseCpuTimes(stat(20, 5, 815)), { total: 1000, steal: 5, ioWait: 20 })
})

test('noise is the share of steal and I/O wait time between two samples', () => {
  const noise = noiseBetween(parseCpuTimes(stat(20, 5, 815)), parseCpuTimes(stat(30, 25, 885)))
  deepEqual(noise, { stealShare: 0.2, ioWaitShare: 0.1 })
  equal(noiseBetween(null, parseCpuTimes(stat(0, 0, 0))), null)
})
