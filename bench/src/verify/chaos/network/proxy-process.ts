/** Runs the fault-injection proxy in a child process, so that load on the test process does not slow broker traffic. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { ProxyTarget } from './fault-proxy.ts'
import type { LinkFault } from './link-rules.ts'
import type { ProxyCommand } from './proxy-main.ts'

const EXTENSION = import.meta.filename.slice(-3)

/** The proxy's listening port for each broker id. */
type Ports = Readonly<Record<number, number>>

/** Controls the proxy process, which acknowledges commands in order. */
export class ProxyProcess {
  readonly #child: ChildProcess
  #pendingCommands: { readonly resolve: (ports: Ports) => void; readonly reject: (error: Error) => void }[] = []

  private constructor(child: ChildProcess) {
    this.#child = child
    child.on('message', ({ ports }: { ports: Ports }) => this.#pendingCommands.shift()?.resolve(ports))
    child.once('exit', () => {
      for (const { reject } of this.#pendingCommands.splice(0)) reject(new Error('the proxy process has exited'))
    })
  }

  /** Starts the process. Also returns the proxy's ports, by broker id. */
  static async start(
    targets: readonly ProxyTarget[],
  ): Promise<{ readonly proxy: ProxyProcess; readonly ports: Ports }> {
    const child = fork(join(import.meta.dirname, `proxy-main${EXTENSION}`), { execArgv: process.execArgv })
    const proxy = new ProxyProcess(child)
    return { proxy, ports: await proxy.#sendCommand({ kind: 'listen', targets }) }
  }

  async setRules(faults: readonly LinkFault[]): Promise<void> {
    await this.#sendCommand({ kind: 'rules', faults })
  }

  /** Tells the proxy that the broker behind one of its ports has a new id. */
  async renameTarget(from: number, to: number): Promise<void> {
    await this.#sendCommand({ kind: 'rename', from, to })
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const exited = once(this.#child, 'exit')
    this.#child.disconnect()
    await exited
  }

  #sendCommand(command: ProxyCommand): Promise<Ports> {
    return new Promise((resolve, reject) => {
      this.#pendingCommands.push({ resolve, reject })
      this.#child.send(command, (error) => {
        if (error) reject(error)
      })
    })
  }
}
