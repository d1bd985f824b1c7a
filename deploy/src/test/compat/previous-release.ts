/** The previous release, for clusters whose brokers run different releases. */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { missingTool } from '@stratalog/test-support'
import type { Release } from '../cluster/process-cluster.ts'
import { ROOT } from '../docs/examples.ts'

export const PREVIOUS = { version: '0.6.0', commit: '4f35acd01' }

/** The reason to skip a test that needs the previous release; false if it can be built. */
export function missingPreviousRelease(): string | false {
  const hasHistory = spawnSync('git', ['cat-file', '-e', PREVIOUS.commit], { cwd: ROOT }).status === 0
  return !hasHistory && missingTool(`git with the commit ${PREVIOUS.commit}`)
}

/** Builds it from the git history, which needs the npm registry. */
export async function buildPreviousRelease(directory: string): Promise<Release> {
  const run = promisify(execFile)
  await run('git', ['clone', '--quiet', '--shared', '--no-checkout', ROOT, directory])
  await run('git', ['checkout', '--quiet', PREVIOUS.commit], { cwd: directory })
  await run(process.execPath, [join('deploy', 'bootstrap.mjs'), 'build'], { cwd: directory })
  const path = join(directory, 'deploy', 'dist', 'cli', 'cluster', 'broker-process.js')
  const module = await import(pathToFileURL(path).href)
  return module.BrokerProcess as Release
}
