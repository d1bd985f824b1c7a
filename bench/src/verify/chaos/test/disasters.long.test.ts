/** Every disaster of the failure suite, once. */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { DISASTERS, runDisaster } from '../recovery/run-recovery.ts'

for (const name of Object.keys(DISASTERS)) {
  test(name, async () => {
    const directory = await mkdtemp(join(tmpdir(), 'stratalog-recovery-'))
    await runDisaster(name, { directory, log: (line) => console.log(line) })
  })
}
