import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

const SCRIPT = `
  import { closeSync, openSync } from 'node:fs'
  import { loadModule } from '${new URL('./load-module.ts', import.meta.url)}'
  const load = () => loadModule(() => import('${new URL('./live.ts', import.meta.url)}'))
  const descriptors = []
  try {
    for (;;) descriptors.push(openSync('/dev/null', 'r'))
  } catch {}
  const failure = await load().catch(({ code }) => code)
  for (const descriptor of descriptors) closeSync(descriptor)
  console.log(failure, typeof (await load()))
`

test('a module that could not be loaded for lack of file descriptors loads later', () => {
  const command = ['-c', 'ulimit -n 128 && exec "$@"', 'sh', process.execPath, '--input-type=module', '-e', SCRIPT]
  assert.equal(execFileSync('sh', command, { encoding: 'utf8' }), 'EMFILE object\n')
})
