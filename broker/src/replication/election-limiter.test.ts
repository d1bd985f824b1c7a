import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoreError } from '../storage/key-value-store.ts'
import { type Candidate, ElectionLimiter } from './election-limiter.ts'

class Group implements Candidate {
  isNeeded = true
  standsAgain = 0

  startDeferredElection(): boolean {
    if (this.isNeeded) this.standsAgain++
    return this.isNeeded
  }
}

test('concurrent elections are limited, and waiting ones start as soon as others are decided', () => {
  const limiter = new ElectionLimiter()
  const groups = Array.from({ length: 1000 }, () => new Group())
  const standing = groups.filter((group) => limiter.tryAcquire(group))
  assert.ok(standing.length > 0 && standing.length < groups.length)
  const waiting = groups.slice(standing.length)
  waiting[0]!.isNeeded = false
  limiter.release(waiting[1]!)
  limiter.release(standing[0]!)
  assert.deepEqual(
    waiting.slice(0, 4).map(({ standsAgain }) => standsAgain),
    [0, 0, 1, 0],
    'a group that has a leader by now is skipped',
  )
  assert.equal(limiter.tryAcquire(standing[1]!), false, 'a group that retries gives up its slot')
  assert.deepEqual([waiting[3]!.standsAgain, waiting[4]!.standsAgain], [1, 0])
  for (const group of groups) limiter.release(group)
  assert.ok(limiter.tryAcquire(standing[1]!) && limiter.tryAcquire(standing[1]!), 'below the limit a group may retry')
})

test('no group holds an election while votes cannot be stored', () => {
  const votes = { stalledBy: null as StoreError | null, onStall: () => () => undefined }
  const limiter = new ElectionLimiter(votes)
  votes.stalledBy = new StoreError('STORE_FAILED', 'the disk is full', { path: '', hint: '' })
  assert.equal(limiter.tryAcquire(new Group()), false)
  votes.stalledBy = null
  assert.equal(limiter.tryAcquire(new Group()), true)
})
