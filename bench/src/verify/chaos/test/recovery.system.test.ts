/** One disaster of the failure suite, for CI. `npm run chaos -- --scenario recovery` runs all of them. */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runDisaster } from '../recovery/run-recovery.ts'

test('the runbook recovers a cluster that has lost two of three hosts', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-recovery-'))
  await runDisaster('two-hosts-lost', { directory, log: (line) => console.log(line) })
})
