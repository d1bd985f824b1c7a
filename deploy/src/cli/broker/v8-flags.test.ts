import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

const IMPORT = `import { applyServingFlags, applyStartupFlags } from ${JSON.stringify(new URL('v8-flags.ts', import.meta.url).href)}`

/** Prints whether a function that also ran during startup is compiled after V8's usual number of calls. */
const JIT_PROGRAM = `
  function size(record) {
    return record.key.length + record.value.length + 8
  }
  function callOften(count) {
    for (let call = 0; call < count; call++) size({ key: 'a', value: 'b' })
  }
  applyStartupFlags()
  callOften(500)
  applyServingFlags()
  callOften(1200)
  // It is compiled on another thread, and used from the next call on.
  for (let wait = 0; wait < 100 && %ActiveTierIsIgnition(size); wait++) {
    await new Promise((resolve) => setTimeout(resolve, 50))
    callOften(1)
  }
  console.log(%ActiveTierIsIgnition(size) ? 'interpreted' : 'compiled')
`

/**
 * Runs a load whose objects survive a few collections. Prints the young generation's largest size, and whether V8's flags
 * have changed. The size alone shows little on a busy machine, where V8 does not grow it.
 */
const HEAP_PROGRAM = `
  import { cachedDataVersionTag, getHeapSpaceStatistics } from 'node:v8'
  const limitBytes = Number(process.argv[1]) * 2 ** 20
  applyServingFlags()
  const flagsTag = cachedDataVersionTag()
  const kept = []
  let sizeMax = 0
  for (let turn = 0; turn < 600; turn++) {
    // Before the recovery, and when the broker is ready.
    if (turn === 0 || turn === 300) applyServingFlags(limitBytes)
    kept[turn % 200] = Array.from({ length: 10_000 }, (_, index) => ({ index }))
    await new Promise(setImmediate)
    sizeMax = Math.max(sizeMax, getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size)
  }
  console.log(JSON.stringify({ sizeMib: sizeMax / 2 ** 20, isGrowthStopped: cachedDataVersionTag() !== flagsTag }))
`

async function run(program: string, ...args: string[]): Promise<string> {
  const flags = ['--conditions=typescript-source', '--allow-natives-syntax', '--input-type=module']
  return (await promisify(execFile)(process.execPath, [...flags, '--eval', IMPORT + program, ...args])).stdout.trim()
}

test('a function that ran during startup is JIT-compiled soon afterwards', async () => {
  assert.equal(await run(JIT_PROGRAM), 'compiled')
})

test('under a memory limit the young generation stays small, also after a recovery', async () => {
  const outputs = await Promise.all([run(HEAP_PROGRAM, '256'), run(HEAP_PROGRAM, '65536')])
  const [limited, ample] = outputs.map((output) => JSON.parse(output))
  assert.deepEqual([limited.isGrowthStopped, ample.isGrowthStopped], [true, false])
  assert.ok(limited.sizeMib <= 16, `${limited.sizeMib} MiB`)
})
