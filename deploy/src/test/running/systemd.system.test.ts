/** The units for systemd, by systemd's own checks. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { missingTool } from '@stratalog/test-support'
import { readDockerfile } from './read-dockerfile.ts'

const DIRECTORY = new URL('../../../systemd/', import.meta.url)
const COMMAND = fileURLToPath(new URL('../../../bin/stratalog.mjs', import.meta.url))
/** On a scale to 10; a service without hardening options scores 9. */
const EXPOSURE_MAX = 2

function analyze(...args: string[]): { readonly status: number | null; readonly text: string } {
  const { status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
  return { status, text: `${stdout}${stderr}` }
}

for (const name of ['stratalog.service', 'stratalog-table-writer.service']) {
  test(`${name} is valid, and gives its process few privileges`, (t) => {
    if (analyze('--version').status !== 0) return t.skip(missingTool('systemd-analyze'))
    const directory = mkdtempSync(join(tmpdir(), 'stratalog-unit-'))
    try {
      const unit = join(directory, name)
      const text = readFileSync(new URL(name, DIRECTORY), 'utf8')
      writeFileSync(unit, text.replace('/opt/stratalog/node_modules/.bin/stratalog', COMMAND))
      const { status, text: problems } = analyze('verify', unit)
      assert.deepEqual([status, problems], [0, ''])
      const [, exposure = ''] =
        /exposure level for \S+ (\d+\.\d+)/.exec(analyze('security', '--offline=true', unit).text) ?? []
      assert.ok(Number(exposure) > 0 && Number(exposure) <= EXPOSURE_MAX, `exposure is ${exposure}`)
    } finally {
      rmSync(directory, { recursive: true, force: true })
    }
  })
}

test('the unit starts what the container recipe starts', () => {
  const unit = readFileSync(new URL('stratalog.service', DIRECTORY), 'utf8')
  const recipe = readDockerfile(new URL('../container/Dockerfile', DIRECTORY), {})
  const [, program = ''] = /^ExecStart=(\S+) broker /m.exec(unit) ?? []
  assert.equal(program, `${recipe.environment['PATH']?.split(':')[0]}/${recipe.command[0]}`)
})
