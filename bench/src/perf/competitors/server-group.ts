/**
 * Manages the named server processes of one benchmarked system on this machine. They are killed together, at the latest
 * when this process exits. Their data is discarded, so a graceful shutdown would only waste time on transferring
 * leadership.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { killedWithParent } from './killed-with-parent.ts'

export interface ServerOptions {
  readonly command: string
  readonly args: readonly string[]
  readonly directory: string
  readonly env?: Readonly<Record<string, string>>
  /** File for standard output and standard error. */
  readonly logPath: string
  /** Port on 127.0.0.1, open once the server accepts requests. */
  readonly port: number
}

interface Server {
  readonly child: ChildProcess
  readonly exited: Promise<unknown>
}

/** This allows for a busy machine. On an idle one, servers start within ten seconds. */
const START_TIMEOUT_MS = 180_000
const RETRY_MS = 50

export class ServerGroup implements AsyncDisposable {
  readonly #options = new Map<string, ServerOptions>()
  readonly #running = new Map<string, Server>()
  readonly #killAll = (): void => {
    for (const { child } of this.#running.values()) child.kill('SIGKILL')
  }

  constructor() {
    // Kill the servers before any other exit listener runs, because one of those removes their directory.
    process.prependOnceListener('exit', this.#killAll)
  }

  /**
   * Starts the servers concurrently. Resolves when all accept connections. Rejects if one exits first or takes more
   * than three minutes.
   */
  async start(servers: Readonly<Record<string, ServerOptions>>): Promise<void> {
    const starting = Object.entries(servers).map(async ([name, options]) => {
      this.#options.set(name, options)
      this.restart(name)
      await waitUntilReachable(this.#running.get(name)!, options)
    })
    // Wait for all servers even if one fails, so that none is still starting when the group is disposed.
    const failed = (await Promise.allSettled(starting)).find((each) => each.status === 'rejected')
    if (failed !== undefined) throw failed.reason
  }

  async kill(name: string): Promise<void> {
    const server = this.#running.get(name)
    if (server === undefined) throw new Error(`${name} is not running`)
    this.#running.delete(name)
    server.child.kill('SIGKILL')
    await server.exited
  }

  /** Starts a killed server with the same options, and does not wait for it. */
  restart(name: string): void {
    const options = this.#options.get(name)
    if (options === undefined || this.#running.has(name)) throw new Error(`${name} cannot be started`)
    const log = openSync(options.logPath, 'a')
    const child = spawn(...killedWithParent(options.command, options.args), {
      cwd: options.directory,
      env: { ...process.env, ...options.env },
      stdio: ['ignore', log, log],
    })
    closeSync(log)
    this.#running.set(name, { child, exited: once(child, 'exit').catch(() => {}) })
  }

  pids(): Record<string, number> {
    return Object.fromEntries([...this.#running].map(([name, { child }]) => [name, child.pid ?? Number.NaN]))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.kill(name)))
    process.off('exit', this.#killAll)
  }
}

async function waitUntilReachable({ child }: Server, { command, logPath, port }: ServerOptions): Promise<void> {
  const deadlineMs = performance.now() + START_TIMEOUT_MS
  while (!(await acceptsConnections(port))) {
    const hasExited = child.exitCode !== null || child.signalCode !== null
    if (hasExited || child.pid === undefined) throw new Error(`${command} ended; see ${logPath}`)
    if (performance.now() > deadlineMs) throw new Error(`${command} does not respond; see ${logPath}`)
    await sleep(RETRY_MS)
  }
}

async function acceptsConnections(port: number): Promise<boolean> {
  const socket = createConnection({ host: '127.0.0.1', port })
  try {
    await once(socket, 'connect')
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
