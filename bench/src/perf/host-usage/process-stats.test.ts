import { deepEqual, equal, ok } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { isProcessStopped, parseProcessStats, readProcessStats } from './process-stats.ts'

test('reads CPU time and memory regardless of the command name', () => {
  const stat = '77 (a) b (c) S 1 77 77 0 -1 4194304 100 0 0 0 150 50 0 0 20 0 11 0 5000 1000 200'
  const status = 'Name:\ta) b (c\nVmPeak:\t  9999 kB\nVmHWM:\t  2048 kB\nVmRSS:\t  1024 kB\n'
  deepEqual(parseProcessStats(stat, status), { cpuSeconds: 2, rssBytes: 1024 * 1024, peakRssBytes: 2048 * 1024 })
})

test('reports stats for this process, and NaN for one that does not exist', (t) => {
  if (process.platform !== 'linux') return t.skip('needs /proc')
  ok(readProcessStats(process.pid).rssBytes > 1024 * 1024)
  ok(Number.isNaN(readProcessStats(2 ** 22 + 1).cpuSeconds))
})

test('distinguishes stopped, running and exited processes', { timeout: 30_000 }, async (t) => {
  if (process.platform !== 'linux') return t.skip('needs /proc')
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)'], { stdio: 'ignore' })
  t.after(() => child.kill('SIGKILL'))
  equal(isProcessStopped(child.pid!), false)
  child.kill('SIGSTOP')
  while (isProcessStopped(child.pid!) !== true) await sleep(1, undefined, { signal: t.signal })
  equal(isProcessStopped(2 ** 22 + 1), null)
})
