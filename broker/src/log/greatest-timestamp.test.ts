import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { stampMaxTimestamp } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { dataBatch, leaderChangeBatch } from '../testing/batches.ts'
import { logFixture } from '../testing/test-log.ts'

const batches = fc.array(
  fc.record({ isControl: fc.boolean(), timestamp: fc.nat(5000), recordCount: fc.integer({ min: 1, max: 3 }) }),
  {
    maxLength: 40,
    size: 'max',
  },
)

test('the greatest timestamp is that of a data record below the end, ignoring control batches', async () => {
  const property = fc.property(batches, fc.nat(40), async (specs, flushedCount) => {
    const log = await (await logFixture()).open({ segmentBytesMax: 1500, indexIntervalBytes: 100 })
    const expected = new Map([[0, -1]])
    let greatest = -1
    for (const [index, { isControl, timestamp, recordCount }] of specs.entries()) {
      const baseOffset = log.logEndOffset
      const batch = isControl ? leaderChangeBatch(baseOffset, 1) : dataBatch({ baseOffset, timestamp, recordCount })
      if (isControl) stampMaxTimestamp(batch, 0, 2 * timestamp)
      else greatest = Math.max(greatest, timestamp + recordCount - 1)
      log.append([batch])
      expected.set(log.logEndOffset, greatest)
      if (index < flushedCount) await log.flush()
    }
    for (const [end, timestamp] of expected)
      assert.equal(await log.greatestTimestamp(toOffset(end)), timestamp, `end ${end}`)
    await log.close()
  })
  await fc.assert(property, { numRuns: 30 })
})
