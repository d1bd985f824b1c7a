import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { MinuteRing } from './minute-ring.ts'
import { MinuteRings } from './minute-rings.ts'

test('property: a ring holds the values of its last minutes only', async () => {
  const steps = fc.array(fc.record({ step: fc.integer({ min: -3, max: 12 }), value: fc.integer({ min: 0, max: 999 }) }))
  await fc.assert(
    fc.property(steps, (script) => {
      const ring = new MinuteRing(2, 8)
      const wanted = new Map<number, number>()
      let minute = 100
      let end = 0
      for (const { step, value } of script) {
        minute = Math.max(0, minute + step)
        ring.put(minute, [value, null])
        end = Math.max(end, minute + 1)
        if (minute >= end - 8) wanted.set(minute, value)
      }
      assert.equal(ring.end, end)
      for (let each = Math.max(0, end - 20); each < end + 5; each++) {
        const value = each >= end - 8 ? (wanted.get(each) ?? null) : null
        assert.deepEqual(ring.row(each), [value, null])
      }
    }),
  )
})

test('a decoded ring fills the gaps of another without replacing its values', () => {
  const [own, other] = [new MinuteRing(2, 4), new MinuteRing(2, 4)]
  for (const minute of [10, 11, 12]) other.put(minute, [minute, null])
  own.put(12, [0.5, 7])
  const { fromMinute, rows } = other.encode(11)
  assert.deepEqual([fromMinute, rows.length], [11, 16])
  own.fillFrom(own.decode(fromMinute, rows))
  assert.deepEqual(
    [10, 11, 12].map((minute) => own.at(minute, 0)),
    [null, 11, 0.5],
  )
  assert.equal(own.at(12, 1), 7)
})

const options = { idleRow: [0], length: 3, countMax: 2 }

test('rings are created on activity, start with idle minutes, and are dropped after a full idle length', () => {
  const rings = new MinuteRings(options)
  const read = (name: string, from: number) => [0, 1, 2].map((place) => rings.row(name, from + place)[0])
  rings.put(10, new Map())
  rings.put(11, new Map([['a', [5]]]))
  assert.deepEqual(read('a', 9), [null, 0, 5])
  assert.deepEqual(read('other', 9), [null, 0, 0])
  for (const minute of [12, 13]) rings.put(minute, new Map())
  assert.deepEqual([rings.size, read('a', 11)], [1, [5, 0, 0]])
  rings.put(14, new Map())
  assert.deepEqual([rings.size, read('a', 12)], [0, [0, 0, 0]])
  rings.put(16, new Map())
  assert.deepEqual(read('a', 14), [null, null, 0], 'minute 15 was not recorded')
})

test('beyond the limit only the busiest names have rings, and the history of the others is unknown', () => {
  const rings = new MinuteRings(options)
  rings.put(
    1,
    new Map([
      ['a', [1]],
      ['b', [2]],
    ]),
  )
  rings.put(
    2,
    new Map([
      ['a', [1]],
      ['b', [2]],
      ['c', [3]],
    ]),
  )
  assert.equal(rings.size, 2)
  assert.deepEqual(
    ['a', 'b', 'c'].map((name) => rings.row(name, 2)[0]),
    [null, 2, 3],
  )
  assert.deepEqual(rings.row('c', 1), [null], 'the name may have been active')
  rings.put(3, new Map([['a', [1]]]))
  assert.deepEqual(rings.row('a', 3), [1])
  assert.deepEqual(rings.row('d', 2), [null])
})
