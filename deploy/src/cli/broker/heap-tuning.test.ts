import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

/** Prints the young generation's largest size in MiB, under a load whose objects survive a few collections. */
const PROGRAM = `
  import { getHeapSpaceStatistics } from 'node:v8'
  import { limitYoungGeneration } from ${JSON.stringify(new URL('heap-tuning.ts', import.meta.url).href)}
  if (process.argv[1] === 'limited') limitYoungGeneration(512 * 2 ** 20)
  const kept = []
  let sizeMax = 0
  for (let turn = 0; turn < 600; turn++) {
    kept[turn % 200] = Array.from({ length: 10_000 }, (_, index) => ({ index }))
    await new Promise(setImmediate)
    sizeMax = Math.max(sizeMax, getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
  }
  console.log(String(sizeMax / 2 ** 20))
`

test('under a memory limit the young generation stays small', async () => {
  const sizeOf = async (mode: string): Promise<number> => {
    const args = ['--conditions=typescript-source', '--input-type=module', '--eval', PROGRAM, mode]
    return Number((await promisify(execFile)(process.execPath, args)).stdout)
  }
  const [limited, unlimited] = await Promise.all([sizeOf('limited'), sizeOf('unlimited')])
  assert.ok(limited <= 32 && limited < unlimited, `${limited} MiB against ${unlimited} MiB`)
})
