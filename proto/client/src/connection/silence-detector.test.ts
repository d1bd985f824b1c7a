import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SilenceDetector, type SilenceLimits, WATCH_TICK_MS } from './silence-detector.ts'

const LIMITS: SilenceLimits = { brokerMs: 10_000, connectionMs: 30_000 }

function line(broker: string, isSmall: boolean) {
  const made = {
    broker,
    isForSmallMessages: isSmall,
    count: 0,
    sentCount: 0,
    receivedBytes: () => made.count,
    sentBytes: () => made.sentCount,
  }
  return made
}

/**
 * Lets time pass; what is hearing receives a byte each tick.
 * @returns when and what was found.
 */
function pass<Line extends ReturnType<typeof line>>(
  watch: SilenceDetector<Line>,
  fromMs: number,
  ms: number,
  hearing: Line[],
) {
  const found = { dead: new Map<Line, number>(), doubtful: new Map<Line, number>() }
  for (let nowMs = fromMs; nowMs <= fromMs + ms; nowMs += WATCH_TICK_MS) {
    for (const heard of hearing) heard.count++
    const { dead, suspect } = watch.tick(nowMs)
    for (const each of dead) if (!found.dead.has(each)) found.dead.set(each, nowMs - fromMs)
    for (const each of suspect) if (!found.doubtful.has(each)) found.doubtful.set(each, nowMs - fromMs)
  }
  return found
}

test('a broker that is silent on every connection is probed, and counts as dead at the limit', () => {
  const watch = new SilenceDetector<ReturnType<typeof line>>(LIMITS)
  const [produce, other] = [line('a:1', false), line('b:1', false)]
  watch.add(produce)
  watch.add(other)
  const { dead, doubtful: suspect } = pass(watch, 0, 12_000, [other])
  assert.deepEqual([...suspect], [[produce, 1_000]])
  assert.deepEqual([...dead], [[produce, 10_000]])
  assert.equal(watch.silentMs('b:1'), 0)
})

test('data on any connection to a broker counts for all, so a long upload is not silence', () => {
  const watch = new SilenceDetector<ReturnType<typeof line>>(LIMITS)
  const [produce, call] = [line('a:1', false), line('a:1', true)]
  watch.add(produce)
  watch.add(call)
  produce.sentCount = 5_000_000
  const first = pass(watch, 0, 75_000, [call])
  assert.deepEqual([...first.dead], [[produce, 75_000]], 'the first attempt may have been dropped')
  watch.delete(produce)
  const retry = line('a:1', false)
  watch.add(retry)
  retry.sentCount = 5_000_000
  const { dead, doubtful: suspect } = pass(watch, 75_250, 600_000, [call])
  assert.equal(dead.size + suspect.size + first.doubtful.size, 0)
})

test('a small-message connection dropped by a middlebox is closed although its broker is alive', () => {
  const watch = new SilenceDetector<ReturnType<typeof line>>(LIMITS)
  const [fetch, call] = [line('a:1', false), line('a:1', true)]
  watch.add(fetch)
  watch.add(call)
  assert.deepEqual([...pass(watch, 0, 40_000, [fetch]).dead], [[call, 30_000]])
})

test('a bulk connection dropped by a middlebox is closed once its last write could have been sent', () => {
  const watch = new SilenceDetector<ReturnType<typeof line>>(LIMITS)
  const [idle, busy, call] = [line('a:1', false), line('a:1', false), line('a:1', true)]
  for (const each of [idle, busy, call]) watch.add(each)
  idle.sentCount = 800_000
  pass(watch, 0, 200_000, [idle, busy, call])
  busy.sentCount = 80_000
  const { dead } = pass(watch, 200_250, 60_000, [call])
  assert.deepEqual([dead.get(idle), dead.get(busy), dead.get(call)], [29_750, 39_750, undefined])
})

test('a process pause does not count as silence', () => {
  const watch = new SilenceDetector<ReturnType<typeof line>>(LIMITS)
  watch.add(line('a:1', false))
  watch.tick(0)
  assert.equal(watch.tick(60_000).dead.length, 0)
  assert.ok(watch.silentMs('a:1') <= 2 * WATCH_TICK_MS)
})
