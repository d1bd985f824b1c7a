/** Installs npm packages on which the project does not depend, each set in its own directory. */
import { join } from 'node:path'
import { COMPETITORS_DIRECTORY } from '../../perf/competitors/install-directory.ts'
import { installOnce } from './install-once.ts'
import { outputOf } from './run-process.ts'

const INSTALL_TIMEOUT_MS = 900_000

/** Installs each `NAME@VERSION` and returns the directory for NODE_PATH. Throws if a package is unavailable. */
export async function installNodePackages(packages: readonly string[]): Promise<string> {
  const directory = join(COMPETITORS_DIRECTORY, 'kafka-clients', packages.join('+').replaceAll('/', '-'))
  await installOnce(directory, async (buildDirectory) => {
    const options = ['--prefix', buildDirectory, '--ignore-scripts', '--no-audit', '--no-fund']
    await outputOf(['npm', 'install', ...options, ...packages], { timeoutMs: INSTALL_TIMEOUT_MS })
  })
  return join(directory, 'node_modules')
}
