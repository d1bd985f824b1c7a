import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdaptivePingTimeout } from './adaptive-ping-timeout.ts'

const LIMIT_MS = 1000

/** A peer that answers pings, 200 ms apart. */
class RespondingPeer {
  readonly limit = new AdaptivePingTimeout(LIMIT_MS)
  nowMs = 0

  answer(tookMs: number, count: number): void {
    for (let i = 0; i < count; i++) {
      this.nowMs += 200
      this.limit.recordResponse(tookMs, this.nowMs)
    }
  }
}

test('a peer that always responds quickly gets a shorter timeout than one that is sometimes slow', () => {
  const peer = new RespondingPeer()
  peer.answer(1, 9)
  assert.equal(peer.limit.timeoutMs, LIMIT_MS, 'a new peer gets the maximum timeout')
  peer.answer(10, 50)
  assert.equal(peer.limit.timeoutMs, 500)
  peer.answer(150, 1)
  assert.equal(peer.limit.timeoutMs, 600)
  peer.answer(400, 1)
  assert.equal(peer.limit.timeoutMs, LIMIT_MS)
  peer.answer(10, 400)
  assert.equal(peer.limit.timeoutMs, 500, 'old response times no longer count')
})

test('an announced pause extends the timeout and does not count as a slow response', () => {
  const peer = new RespondingPeer()
  peer.answer(1, 50)
  peer.limit.recordPause(1000, peer.nowMs)
  assert.equal(peer.limit.timeoutMs, 1500)
  peer.nowMs += 700
  peer.limit.recordResponse(650, peer.nowMs)
  assert.equal(peer.limit.timeoutMs, 1500, 'the ping was sent during the pause')
  peer.answer(1, 3)
  assert.equal(peer.limit.timeoutMs, 500)
})
