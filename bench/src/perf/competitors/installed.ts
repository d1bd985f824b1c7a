/** Installs the client packages of other systems, and checks whether a system is fully installed. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Installation } from '../systems/system.ts'
import { installedPackageVersion } from './install-directory.ts'

export type NpmPackages = Readonly<Record<string, string>>

/** Returns the shell command that installs the packages without running their install scripts. */
export function npmInstallCommand(packages: NpmPackages): string {
  const specifiers = Object.entries(packages).map(([name, version]) => `${name}@${version}`)
  return `npm install --prefix . --ignore-scripts --no-audit --no-fund --loglevel=error ${specifiers.join(' ')}`
}

/**
 * Checks whether a competing system's server and client packages are installed, in any version.
 *
 * @param systemName name of the competing system
 * @param serverVersion returns the server's version. It rejects or returns null if the server is not installed.
 */
export async function findInstallation(
  systemName: string,
  packages: NpmPackages,
  serverVersion: () => Promise<string | null>,
): Promise<Installation> {
  const hasPackages = Object.keys(packages).every((name) => installedPackageVersion(name) !== null)
  const version = hasPackages ? await serverVersion().catch(() => null) : null
  if (version !== null) return { kind: 'installed', version }
  return { kind: 'missing', installWith: `npm run bench -- peers install ${systemName}` }
}

/**
 * Runs a server's executable to get its version.
 *
 * @param pattern a pattern whose first group matches the version in the output
 */
export async function readServerVersion(command: string, flag: string, pattern: RegExp): Promise<string> {
  const { stdout } = await promisify(execFile)(command, [flag])
  return pattern.exec(stdout)?.[1] ?? stdout.trim()
}
