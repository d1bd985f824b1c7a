import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { type Quota, type QuotaEntity, quotaKey } from '../metadata/security-image.ts'
import type { QuotaKey } from './quota-check.ts'
import { QuotaMeters } from './quota-meters.ts'

class Cluster {
  quotas: ReadonlyMap<string, Quota> = new Map()
  readonly clock = new ManualClock()

  set(entity: QuotaEntity, value: number, key: QuotaKey = 'producer_byte_rate'): void {
    const quota = { entity, key, value }
    this.quotas = new Map(this.quotas).set(quotaKey(quota), quota)
  }

  meters(key: QuotaKey = 'producer_byte_rate'): QuotaMeters {
    return new QuotaMeters(key, { quotas: () => this.quotas, clock: this.clock })
  }
}

const user = (name: string, clientId = 'app') => ({ principal: { kind: 'User', name }, clientId }) as const

test('without a quota of its kind nothing is counted', () => {
  const cluster = new Cluster()
  const meters = cluster.meters()
  assert.equal(meters.hasQuotas, false)
  cluster.set({ user: 'alice' }, 10, 'consumer_byte_rate')
  assert.equal(meters.hasQuotas, false)
  assert.equal(meters.spend(user('alice'), 1e9), 0)
  assert.equal(meters.size, 0)
  assert.equal(meters.burstMax(user('alice')), Number.POSITIVE_INFINITY)
})

test('all connections of an entity share its quota, and other entities are unaffected', () => {
  const cluster = new Cluster()
  const meters = cluster.meters()
  cluster.set({ user: 'alice' }, 1_000)
  assert.equal(meters.spend(user('alice', 'one'), 10_000), 0)
  assert.equal(meters.spend(user('alice', 'two'), 2_000), 2_000)
  assert.equal(meters.waitMs(user('alice', 'three')), 2_000)
  assert.equal(meters.spend(user('bob', 'one'), 1e9), 0)
  cluster.set({ user: null }, 1_000)
  assert.equal(meters.spend(user('bob'), 11_000), 1_000)
  assert.equal(meters.waitMs(user('carol')), 0, 'the default user quota applies to each user separately')
})

test('a change applies from the next request, also to throttled clients', () => {
  const cluster = new Cluster()
  const meters = cluster.meters()
  cluster.set({ clientId: 'app' }, 1_000)
  assert.equal(meters.spend(user('alice'), 20_000), 10_000)
  cluster.set({ clientId: 'app' }, 10_000)
  assert.equal(meters.waitMs(user('bob')), 1_000)
  cluster.quotas = new Map()
  assert.equal(meters.waitMs(user('bob')), 0)
  assert.equal(meters.size, 0)
})

test('addresses are compared regardless of notation', () => {
  const cluster = new Cluster()
  const meters = cluster.meters('connection_creation_rate')
  cluster.set({ address: '0:0:0:0:0:0:0:1' }, 1, 'connection_creation_rate')
  assert.equal(meters.spend(user('::1', ''), 12), 2_000)
  assert.equal(meters.spend(user('10.0.0.1', ''), 12), 0)
  cluster.set({ address: null }, 2, 'connection_creation_rate')
  assert.equal(meters.spend(user('10.0.0.1', ''), 22), 1_000)
})

test('memory stays bounded, however many clients there are', async () => {
  const cluster = new Cluster()
  const meters = cluster.meters()
  cluster.set({ clientId: null }, 1_000)
  for (let client = 0; client < 25_000; client++) meters.spend(user('alice', `client-${client}`), 20_000)
  assert.ok(meters.size <= 10_000, `${meters.size}`)
  assert.ok(meters.waitMs(user('alice', 'client-24999')) > 0, 'the most recent client is still tracked')
  await cluster.clock.advance(60_000)
  for (let client = 0; client < 2_000; client++) meters.spend(user('alice', `later-${client}`), 1)
  assert.ok(meters.size <= 2_000, `${meters.size}: idle clients are evicted`)
})

const NAMES = [undefined, null, 'alice', 'bob'] as const
const CLIENT_IDS = [undefined, null, 'app', 'tool'] as const
/** Kafka's order, as it is documented. */
const ORDER: readonly (readonly ['own' | null | undefined, 'own' | null | undefined])[] = [
  ['own', 'own'],
  ['own', null],
  ['own', undefined],
  [null, 'own'],
  [null, null],
  [null, undefined],
  [undefined, 'own'],
  [undefined, null],
]

test("of several matching quotas, the first in Kafka's order of precedence applies", async () => {
  const entity = fc.record({ user: fc.constantFrom(...NAMES), clientId: fc.constantFrom(...CLIENT_IDS) })
  await fc.assert(
    fc.property(fc.array(entity, { maxLength: 8 }), (entities) => {
      const cluster = new Cluster()
      const wanted = entities.filter((each) => each.user !== undefined || each.clientId !== undefined)
      for (const [index, each] of wanted.entries()) cluster.set(each, index + 1)
      for (const name of ['alice', 'carol']) {
        for (const clientId of ['app', 'other']) {
          const values = ORDER.map(([ofUser, ofClient]) => {
            const key = quotaKey({
              entity: { user: ofUser === 'own' ? name : ofUser, clientId: ofClient === 'own' ? clientId : ofClient },
              key: 'producer_byte_rate',
            })
            return cluster.quotas.get(key)?.value
          })
          const expected = values.find((value) => value !== undefined) ?? Number.POSITIVE_INFINITY
          assert.equal(cluster.meters().burstMax(user(name, clientId)), expected * 10)
        }
      }
    }),
  )
})
