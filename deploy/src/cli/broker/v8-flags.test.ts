import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

/** Prints whether a function that also ran during startup is compiled after V8's usual number of calls. */
const PROGRAM = `
  import { applyServingFlags, applyStartupFlags } from ${JSON.stringify(new URL('v8-flags.ts', import.meta.url).href)}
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

test('a function that ran during startup is JIT-compiled soon afterwards', async () => {
  const args = ['--conditions=typescript-source', '--allow-natives-syntax', '--input-type=module', '--eval', PROGRAM]
  const { stdout } = await promisify(execFile)(process.execPath, args)
  assert.equal(stdout.trim(), 'compiled')
})
