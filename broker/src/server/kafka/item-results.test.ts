import assert from 'node:assert/strict'
import { test } from 'node:test'
import { mapDistinct } from './item-results.ts'

const CONTEXT = { responseBytesMax: 128 * 1000 }

test('a repeated item is handled once, and only its first hundred repetitions get a result', async () => {
  const handled: string[] = []
  const names = ['a', 'b', ...Array<string>(50_000).fill('a'), 'c']
  const items = names.map((name) => ({ name }))
  const results = await mapDistinct(CONTEXT, items, ({ name }) => {
    handled.push(name)
    return name
  })
  assert.deepEqual(handled, ['a', 'b', 'c'])
  assert.deepEqual(results, [...names.slice(0, 102), 'c'])
})

test('handling stops when the results exceed the limit of the response', async () => {
  let handledCount = 0
  const handle = () => ({ index: handledCount++, partitions: Array.from({ length: 99 }, () => ({})) })
  const names = Array.from({ length: 10_000 }, (_, index) => `name-${index}`)
  assert.equal((await mapDistinct(CONTEXT, names.slice(0, 10), handle)).length, 10)
  await assert.rejects(mapDistinct(CONTEXT, names, handle), /more than 1000 list entries/)
  assert.ok(handledCount < 1000)
})
