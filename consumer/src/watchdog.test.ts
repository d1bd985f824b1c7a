import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Watchdog } from './watchdog.ts'

describe('the watchdog', () => {
  it('reports an item that was silent for the timeout, once per timeout', () => {
    const watchdog = new Watchdog<string>(800)
    watchdog.watch('a')
    watchdog.watch('b')
    const found: [number, string[]][] = []
    for (let nowMs = 0; nowMs <= 2_000; nowMs += 100) {
      if (nowMs % 300 === 0) watchdog.restart('b')
      const stalled = watchdog.tick(nowMs)
      if (stalled.length > 0) found.push([nowMs, stalled])
    }
    assert.deepEqual(found, [
      [800, ['a']],
      [1_600, ['a']],
    ])
  })

  it('does not mistake a process pause for a silent broker', () => {
    const watchdog = new Watchdog<string>(800)
    watchdog.watch('a')
    watchdog.tick(0)
    assert.deepEqual(watchdog.tick(60_000), [])
  })

  it('accepts repeated watch calls for an item, and does not report it after unwatch', () => {
    const watchdog = new Watchdog<string>(800)
    watchdog.tick(0)
    for (let nowMs = 100; nowMs < 800; nowMs += 100) {
      watchdog.watch('a')
      assert.deepEqual(watchdog.tick(nowMs), [])
    }
    watchdog.unwatch('a')
    assert.deepEqual(watchdog.tick(900), [])
  })
})
