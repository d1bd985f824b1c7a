import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ObjectStore } from '@stratalog/bucket'
import { MemoryStore } from '@stratalog/bucket/testing'
import * as fc from '@stratalog/test-support/fast-check'
import { BucketLease, LEASE_MS } from './bucket-lease.ts'

const IN_USE = { code: 'OUTPUT_IN_USE' }

class Bucket {
  nowMs = 0
  readonly store = new MemoryStore({ nowMs: () => this.nowMs })

  /** @param isAlive whether the other processes of this host are alive. */
  acquire(host: string, isAlive = true, store: ObjectStore = this.store): Promise<BucketLease> {
    return BucketLease.acquire(store, { self: { pid: 7, host, startedAt: null }, isAlive: () => isAlive })
  }

  /** Returns a view of the store that awaits `pause` before each request. */
  pausing(pause: () => Promise<unknown>): ObjectStore {
    const { store } = this
    return {
      url: store.url,
      put: (key, body) => pause().then(() => store.put(key, body)),
      get: (key) => pause().then(() => store.get(key)),
      list: (prefix, options) => pause().then(() => store.list(prefix, options)),
      delete: (key) => pause().then(() => store.delete(key)),
      close: () => store.close(),
    }
  }
}

test('a lease excludes other runs for as long as it is renewed, and leaves nothing behind', async () => {
  const bucket = new Bucket()
  const lease = await bucket.acquire('a')
  for (let round = 0; round < 3; round++) {
    bucket.nowMs += LEASE_MS - 1
    await assert.rejects(bucket.acquire('b', false), { ...IN_USE, message: /process 7 on a$/, hint: /in 1 s/ })
    await lease.verify()
    assert.equal(bucket.store.objects.size, 1)
  }
  await lease.release()
  assert.equal(bucket.store.objects.size, 0)
})

test('a lease is renewed in the background', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const bucket = new Bucket()
  const lease = await bucket.acquire('a')
  bucket.nowMs += LEASE_MS - 1
  t.mock.timers.tick(LEASE_MS / 2)
  await new Promise(setImmediate)
  bucket.nowMs += LEASE_MS - 1
  await assert.rejects(bucket.acquire('b'), IN_USE)
  await lease.release()
})

test('a run whose expired lease was taken notices it, even after its successor has ended', async () => {
  const bucket = new Bucket()
  const stalled = await bucket.acquire('a')
  bucket.nowMs += LEASE_MS
  await (await bucket.acquire('b')).release()
  await assert.rejects(stalled.verify(), IN_USE)
  await assert.rejects(stalled.verify(), IN_USE)
  await stalled.release()
  assert.equal(bucket.store.objects.size, 0)
})

test('an expired lease that no other run has taken is renewed', async () => {
  const bucket = new Bucket()
  const lease = await bucket.acquire('a')
  bucket.nowMs += 2 * LEASE_MS
  await lease.verify()
  await assert.rejects(bucket.acquire('b'), IN_USE)
  await lease.release()
})

test('the lease of a process that has exited on the same host is taken immediately', async () => {
  const bucket = new Bucket()
  const killed = await bucket.acquire('a')
  await assert.rejects(bucket.acquire('a', true), IN_USE)
  await (await bucket.acquire('a', false)).release()
  assert.equal(bucket.store.objects.size, 0)
  await killed.release()
})

test('property: in any order of requests, at most one run holds the lease, and a valid lease is kept', async () => {
  await fc.assert(
    fc.property(fc.scheduler(), fc.boolean(), async (scheduler, hasExpired) => {
      const bucket = new Bucket()
      let isScheduled = false
      const store = bucket.pausing(() => (isScheduled ? scheduler.schedule(Promise.resolve()) : Promise.resolve()))
      const holder = await bucket.acquire('a', true, store)
      bucket.nowMs += hasExpired ? LEASE_MS : LEASE_MS - 1
      isScheduled = true
      const contenders = ['b', 'c'].map((host) => bucket.acquire(host, true, store))
      const results = await scheduler.waitFor(Promise.allSettled([holder.verify().then(() => holder), ...contenders]))
      isScheduled = false
      const winners = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      assert.ok(winners.length <= 1)
      if (!hasExpired) assert.equal(winners[0], holder)
      for (const lease of [holder, ...winners]) await lease.release()
    }),
    { numRuns: 200 },
  )
})
