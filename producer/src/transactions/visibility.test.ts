import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { type VisibleEnds, waitUntilVisible } from './visibility.ts'

const ENDS = [0, 1, 2].map((partition) => ({ topic: 't', partition, endOffset: 10 }))

async function wait(
  responses: readonly (readonly number[] | null)[],
  signal = new AbortController().signal,
): Promise<string[]> {
  const time = new ManualClock(1_000_000)
  const requested: string[] = []
  const visibleEnds: VisibleEnds = async (partitions) => {
    requested.push(partitions.map(({ partition }) => partition).join())
    const response = responses[requested.length - 1]
    if (!response) throw new StratalogError('NETWORK_EXCEPTION')
    return response
  }
  const environment = {
    after: (ms: number, callback: () => void) => time.schedule(ms, callback),
    random: seededRandom(1),
  }
  let isOver = false
  const waiting = waitUntilVisible(ENDS, { visibleEnds, environment, signal }).then(() => {
    isOver = true
  })
  for (let step = 0; step < 100 && !isOver; step++) {
    await new Promise((resolve) => setImmediate(resolve))
    await time.step()
  }
  await waiting
  return requested
}

test('each partition is polled until its last record is visible, despite failures', async () => {
  assert.deepEqual(await wait([[10, 9, 0], null, [9, Number.POSITIVE_INFINITY], [12]]), ['0,1,2', '1,2', '1,2', '1'])
})

test('a signal aborts the wait', async () => {
  assert.deepEqual(await wait([], AbortSignal.abort()), [])
})
