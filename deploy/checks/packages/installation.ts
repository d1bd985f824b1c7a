/** Sets up a test application outside the checkout, and installs the packages as `npm publish` would pack them. */
import { execFile } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative, sep } from 'node:path'
import { promisify } from 'node:util'
import { startS3TestServer } from '@stratalog/bucket/testing'
import { missingTool } from '@stratalog/test-support'
import { ROOT } from '../tidy/source-tree.ts'

const { engines } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { engines: { node: string } }
export const OLDEST_NODE: string = `${engines.node.replace('>=', '')}.0.0`

/** Errors of npm when it cannot reach its registry. */
const REGISTRY_UNREACHABLE_PATTERN =
  /\b(ENOTFOUND|ECONNREFUSED|ECONNRESET|ETIMEDOUT|EAI_AGAIN|ENETUNREACH|ERR_SOCKET_TIMEOUT|ENOTCACHED)\b/
/** With --prefer-offline, outdated metadata in npm's cache would hide a version that another package requires. */
const NPM_INSTALL_ARGS = ['install', '--no-audit', '--no-fund']
/** A generous timeout, meant only to detect a hang. */
const PROGRAM_TIMEOUT_MS = 900_000

/** Why tests must be skipped, if the registry is unreachable. */
export type SkipReason = string | false

export interface ProgramOutput {
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program without the test run's NODE_OPTIONS. Rejects unless the program exits with status 0. */
export function run(
  command: string,
  args: readonly string[],
  cwd: string,
  extraEnv: Readonly<Record<string, string>> = {},
): Promise<ProgramOutput> {
  const shell = process.platform === 'win32' && command === 'npm'
  const env = { ...process.env, ...extraEnv, NODE_OPTIONS: '' }
  return promisify(execFile)(command, args, { cwd, env, shell, maxBuffer: 2 ** 26, timeout: PROGRAM_TIMEOUT_MS })
}

/** Lists the files below a directory with their sizes in bytes, by their relative path with `/`. */
export function fileSizes(directory: string): Map<string, number> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const paths = files.map(({ parentPath, name }) => join(parentPath, name))
  return new Map(paths.map((path) => [relative(directory, path).replaceAll(sep, '/'), statSync(path).size]))
}

export class Installation {
  readonly #directory = mkdtempSync(join(tmpdir(), 'stratalog-installation-'))
  /** The application's directory, with the programs of `testdata`. */
  readonly app: string = join(this.#directory, 'app')
  /** The directory of the installed package `stratalog`. */
  readonly package: string = join(this.app, 'node_modules', 'stratalog')
  readonly cli: string = join(this.package, 'deploy', 'bin', 'stratalog.mjs')

  constructor() {
    cpSync(join(import.meta.dirname, 'testdata'), this.app, { recursive: true })
    writeFileSync(join(this.app, 'package.json'), JSON.stringify({ name: 'app', type: 'module' }))
  }

  /**
   * Packs packages and installs their tarballs.
   * @param directories relative to the root of the checkout, each starting with `.`.
   */
  async installPackages(directories: readonly string[] = ['.']): Promise<SkipReason> {
    const args = ['pack', '--silent', '--pack-destination', this.#directory, ...directories]
    const tarballs = (await run('npm', args, ROOT)).stdout.match(/^\S+\.tgz$/gm) ?? []
    return await this.install(tarballs.map((name) => join(this.#directory, name)))
  }

  /** @param specifiers arguments of `npm install`. */
  async install(specifiers: readonly string[]): Promise<SkipReason> {
    try {
      await run('npm', [...NPM_INSTALL_ARGS, ...specifiers], this.app)
      return false
    } catch (error) {
      const code = REGISTRY_UNREACHABLE_PATTERN.exec(String(error))?.[0]
      if (code === undefined) throw error
      return missingTool(`the npm registry (${code})`)
    }
  }

  /**
   * Installs a package from the registry outside the application.
   * @returns its directory.
   */
  async installTool(name: string, version: string, flags: readonly string[] = []): Promise<string> {
    const prefix = join(this.#directory, `${name}-${version}`)
    await mkdir(prefix, { recursive: true })
    await run('npm', [...NPM_INSTALL_ARGS, ...flags, '--prefix', prefix, `${name}@${version}`], prefix)
    return join(prefix, 'node_modules', name)
  }

  /** Installs a version of Node outside the application, and returns the path of its executable. */
  async installNode(version: string): Promise<string> {
    const isWindows = process.platform === 'win32'
    const platform = `${isWindows ? 'win' : process.platform}-${process.arch}`
    const name = platform === 'darwin-arm64' ? `node-bin-${platform}` : `node-${platform}`
    return join(await this.installTool(name, version), 'bin', isWindows ? 'node.exe' : 'node')
  }

  /** Runs Node in the application's directory, with an empty S3 bucket whose URL is in `BUCKET_URL`. */
  async runWithBucket(node: string, args: readonly string[]): Promise<ProgramOutput> {
    const server = await startS3TestServer()
    try {
      return await run(node, args, this.app, { ...server.env, BUCKET_URL: server.url })
    } finally {
      await server.close()
    }
  }

  async omitOptionalDependencies(): Promise<void> {
    await rm(join(this.app, 'node_modules'), { recursive: true })
    await run('npm', [...NPM_INSTALL_ARGS, '--omit=optional'], this.app)
  }

  remove(): Promise<void> {
    return rm(this.#directory, { recursive: true, force: true })
  }
}
