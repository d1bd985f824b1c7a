import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

/**
 * Runs a load whose objects survive a few collections. Prints the young generation's largest size, and whether V8's flags
 * have changed. The size alone shows little on a busy machine, where V8 does not grow it.
 */
const PROGRAM = `
  import { cachedDataVersionTag, getHeapSpaceStatistics } from 'node:v8'
  import { limitYoungGeneration } from ${JSON.stringify(new URL('heap-tuning.ts', import.meta.url).href)}
  const flagsTag = cachedDataVersionTag()
  let isGrowthStopped = false
  limitYoungGeneration(Number(process.argv[1]) * 2 ** 20)
  const kept = []
  let sizeMax = 0
  for (let turn = 0; turn < 600; turn++) {
    kept[turn % 200] = Array.from({ length: 10_000 }, (_, index) => ({ index }))
    await new Promise(setImmediate)
    sizeMax = Math.max(sizeMax, getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
    isGrowthStopped ||= cachedDataVersionTag() !== flagsTag
  }
  console.log(JSON.stringify({ sizeMib: sizeMax / 2 ** 20, isGrowthStopped }))
`

test('under a memory limit the young generation stays small', async () => {
  const run = async (limitMib: number): Promise<{ sizeMib: number; isGrowthStopped: boolean }> => {
    const args = ['--conditions=typescript-source', '--input-type=module', '--eval', PROGRAM, String(limitMib)]
    return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
  }
  const [limited, ample] = await Promise.all([run(256), run(65_536)])
  assert.deepEqual([limited.isGrowthStopped, ample.isGrowthStopped], [true, false])
  assert.ok(limited.sizeMib <= 16, `${limited.sizeMib} MiB`)
})
