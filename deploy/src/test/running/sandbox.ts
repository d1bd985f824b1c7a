/**
 * Emulates a container with Linux primitives, because tests have no container engine: a read-only root file system, one
 * volume, an unprivileged user without capabilities, a PID namespace, and a private network unless several sandboxes
 * must communicate.
 *
 * It needs root. This checkout is mounted where the Dockerfile installs the package.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { completes, missingTool } from '@stratalog/test-support'

const CHECKOUT = fileURLToPath(new URL('../../../..', import.meta.url))
/** Host directories that stand in for the base image. */
const BASE_DIRECTORIES = ['bin', 'lib', 'lib64', 'sbin', 'usr'] as const
/** The directory of the Node binary in the emulated base image. */
const NODE_DIRECTORY = '/base'

/** The environment of the base image. */
export const BASE_ENVIRONMENT: Readonly<Record<string, string>> = { PATH: `${NODE_DIRECTORY}:/usr/bin:/bin` }

/** Returns the reason why no sandbox can run here, or null. */
export function sandboxSkipReason(): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs Linux and root'
  if (spawnSync('ip', ['-V']).error !== undefined) return missingTool('ip')
  const flags = ['--mount', '--pid', '--net', '--fork', 'ip', 'link', 'set', 'lo', 'up']
  return spawnSync('unshare', flags).status === 0 ? null : 'namespaces cannot be created here'
}

export interface SandboxOptions {
  /** `uid:gid`. */
  readonly user: string
  /** The only writable directory. */
  readonly volume: string
  readonly environment: Readonly<Record<string, string>>
  readonly command: readonly string[]
  /** Files to create in the sandbox, as contents by path. They are read-only for the user. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>
  /** Whether the sandbox shares the network of the host. */
  readonly hasHostNetwork?: boolean
}

export class Sandbox implements Disposable {
  readonly process: ChildProcess
  readonly directory: string
  readonly #options: SandboxOptions
  output = ''

  constructor(options: SandboxOptions) {
    this.#options = options
    const { user, volume, environment, command, files = {}, hasHostNetwork = false } = options
    this.directory = mkdtempSync(join(tmpdir(), 'stratalog-sandbox-'))
    const root = join(this.directory, 'root')
    const data = join(this.directory, 'volume')
    const bin = join(root, 'opt/stratalog/node_modules/.bin')
    for (const each of [...BASE_DIRECTORIES, 'dev', 'proc', 'tmp', NODE_DIRECTORY, volume]) {
      mkdirSync(join(root, each), { recursive: true })
    }
    mkdirSync(bin, { recursive: true })
    mkdirSync(join(dirname(bin), 'stratalog'))
    symlinkSync('../stratalog/deploy/bin/stratalog.mjs', join(bin, 'stratalog'))
    writeFileSync(join(root, NODE_DIRECTORY, 'node'), '')
    mkdirSync(data)
    const [uid = 0, gid = 0] = user.split(':').map(Number)
    chownSync(data, uid, gid)
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(join(root, dirname(path)), { recursive: true })
      writeFileSync(join(root, path), content, { mode: 0o440 })
      chownSync(join(root, path), 0, gid)
    }
    chmodSync(this.directory, 0o755)
    const script = [
      'set -e',
      ...(hasHostNetwork ? [] : ['ip link set lo up']),
      `mount --bind ${root} ${root}`,
      ...BASE_DIRECTORIES.map((each) => `mount --rbind /${each} ${root}/${each}`),
      `mount --bind ${CHECKOUT} ${root}/opt/stratalog/node_modules/stratalog`,
      `mount --bind ${process.execPath} ${root}${NODE_DIRECTORY}/node`,
      `mount --rbind /dev ${root}/dev`,
      `mount -t proc proc ${root}/proc`,
      `mount --bind ${data} ${root}${volume}`,
      `mount -o remount,bind,ro ${root}`,
      ...BASE_DIRECTORIES.map((each) => `mount -o remount,bind,ro ${root}/${each}`),
      `mount -o remount,bind,ro ${root}/opt/stratalog/node_modules/stratalog`,
      `exec ${this.#chrootCommand(root, command)}`,
    ].join('\n')
    const network = hasHostNetwork ? [] : ['--net']
    const flags = ['--mount', '--pid', ...network, '--fork', '--kill-child', 'sh', '-c', script]
    this.process = spawn('unshare', flags, { env: environment, stdio: ['ignore', 'pipe', 'pipe'] })
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.output += text
      })
    }
  }

  /** Runs another program in the sandbox, as `docker exec` and health checks do. */
  run(command: readonly string[]): { readonly status: number | null; readonly text: string } {
    const { environment, hasHostNetwork = false } = this.#options
    const network = hasHostNetwork ? [] : ['--net']
    const chrootCommand = this.#chrootCommand(join(this.directory, 'root'), command)
    const args = ['--target', String(this.#initPid()), '--mount', '--pid', ...network, 'sh', '-c', chrootCommand]
    const { status, stdout, stderr } = spawnSync('nsenter', args, { env: environment, encoding: 'utf8' })
    return { status, text: stdout + stderr }
  }

  /** Sends a signal to the sandbox's init process (PID 1). Resolves with its exit status. */
  async stop(signal: string): Promise<number | null> {
    const ended = once(this.process, 'exit')
    process.kill(this.#initPid(), signal as NodeJS.Signals)
    const [status] = (await completes(ended, `the shutdown after ${signal}`)) as [number | null]
    return status
  }

  [Symbol.dispose](): void {
    // Kill the sandbox's init process directly. It has changed its user, so it would outlive `unshare`.
    if (this.process.exitCode === null) process.kill(this.#initPid(), 'SIGKILL')
    rmSync(this.directory, { recursive: true, force: true })
  }

  #chrootCommand(root: string, command: readonly string[]): string {
    const [uid, gid] = this.#options.user.split(':')
    const user = `setpriv --reuid ${uid} --regid ${gid} --clear-groups --no-new-privs --bounding-set=-all --inh-caps=-all`
    const words = command.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
    return `/usr/sbin/chroot ${root} /usr/bin/${user} ${words}`
  }

  /** Returns the host PID of the sandbox's init process. */
  #initPid(): number {
    const { pid } = this.process
    return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim())
  }
}
