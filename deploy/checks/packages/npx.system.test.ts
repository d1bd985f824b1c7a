/** `npx stratalog` in a checkout, as the README and the demo show it. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { cpSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { ROOT } from '../tidy/source-tree.ts'

const BUILD = join('deploy', 'packaging', 'build.mjs')

test('npx does not wait for a build of the package, and npm pack still starts one', (t) => {
  // A checkout with manifests but without sources, in which any attempt to build fails.
  const checkout = temporaryDirectory(t)
  const manifests = globSync(['*/package.json', '*/*/package.json'], { cwd: ROOT, exclude: ['node_modules/**'] })
  for (const path of [dirname(BUILD), 'pnpm-workspace.yaml', ...manifests]) {
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true })
  }
  mkdirSync(join(checkout, 'deploy', 'dist'))
  writeFileSync(join(checkout, 'deploy', 'dist', 'main.js'), '')
  const prepare = (command: string): number | null =>
    spawnSync(process.execPath, [BUILD], {
      cwd: checkout,
      env: { npm_command: command, npm_config_user_agent: 'npm/11.0.0' },
    }).status
  assert.equal(prepare('exec'), 0)
  assert.equal(prepare('pack'), 1)
})
