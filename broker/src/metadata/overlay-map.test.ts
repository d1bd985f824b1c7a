/** Compares successive copies of a large map with ordinary maps. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import { copyOf, differences, layersOf } from './overlay-map.ts'

test('copies have their own changes, and share the other entries', () => {
  const random = testRandom('overlay-map')
  let expected = new Map(Array.from({ length: 1500 }, (_, key) => [key, { version: 0 }]))
  let map: ReadonlyMap<number, { version: number }> = new Map(expected)
  const bases = new Set<object>()
  for (let version = 1; version <= 200; version++) {
    const [before, expectedBefore] = [map, expected]
    const copy = copyOf(map)
    expected = new Map(expected)
    for (let count = 0; count < 3; count++) {
      const [key, value] = [random.integer(0, 2000), { version }]
      if (random.integer(0, 2) === 0) assert.equal(copy.delete(key), expected.delete(key))
      else for (const each of [copy, expected]) each.set(key, value)
    }
    map = copy
    bases.add(layersOf(map).base)
    assert.equal(map.size, expected.size)
    const changes = [differences(before, map), differences(expectedBefore, expected)]
    assert.deepEqual(...(changes.map((each) => each.sort(([a], [b]) => a - b)) as [unknown, unknown]))
    if (version % 20 === 0) assert.deepEqual([new Map(map), new Map(before)], [expected, expectedBefore])
  }
  assert.ok(bases.size > 1 && bases.size < 10, `${bases.size} bases`)
})
