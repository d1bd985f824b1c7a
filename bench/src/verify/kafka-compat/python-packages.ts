/** Installs Python packages, each in its own directory. */
import { join } from 'node:path'
import { COMPETITORS_DIRECTORY } from '../../perf/competitors/install-directory.ts'
import { installOnce } from './install-once.ts'
import { outputOf } from './run-process.ts'

const INSTALL_TIMEOUT_MS = 900_000

/**
 * Installs each `NAME==VERSION` and returns the directory for PYTHONPATH. Throws if Python or the package is unavailable.
 */
export async function installPythonPackage(...requirements: string[]): Promise<string> {
  const interpreterTag = (await outputOf(['python3', '-c', 'import sys; print(sys.implementation.cache_tag)'])).trim()
  const directory = join(COMPETITORS_DIRECTORY, 'kafka-clients', `${requirements.join('+')}-${interpreterTag}`)
  await installOnce(directory, async (buildDirectory) => {
    const options = ['--quiet', '--disable-pip-version-check', '--target', buildDirectory]
    await outputOf(['python3', '-m', 'pip', 'install', ...options, ...requirements], { timeoutMs: INSTALL_TIMEOUT_MS })
  })
  return directory
}
