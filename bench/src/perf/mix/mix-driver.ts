/**
 * Controls the process that runs the clients of one contender. It lasts for all cases, so that its compilers stay warm.
 *
 * A command is a line of tab-separated words, and its response is the number of records that the open case has done:
 *
 * | Command | Effect |
 * |---|---|
 * | `open NAME=VALUE...` | creates the clients of a case, which are paused |
 * | `run`, `pause` | begins and ends a turn. Records in flight still complete |
 * | `count` | none |
 * | `close` | closes the clients |
 */
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { programCommand } from '../competitors/kafka/client-programs.ts'
import { killedWithParent } from '../competitors/killed-with-parent.ts'
import type { MixCase } from './mix-cases.ts'
import type { RecordFiles } from './mix-records.ts'

export interface MixTarget {
  readonly address: string
  /** Null without TLS. */
  readonly caFile: string | null
}

/** A writer waits for a reader that is this many records behind, so that no reading is left for after the turn. */
const LAG_MAX = 100_000
/** A reader starts again after this share of the topic, which avoids a fetch that waits for new records. */
const REWIND_SHARE = 0.6

export class MixDriver implements AsyncDisposable {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>

  private constructor([file, ...args]: readonly string[], env: Readonly<Record<string, string>>) {
    this.#child = spawn(...killedWithParent(file!, args), {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, ...env },
    })
    // The missing response reports a process that has exited.
    this.#child.stdin.on('error', () => {})
    this.#lines = createInterface(this.#child.stdout)[Symbol.asyncIterator]()
  }

  static async start(client: string, { address, caFile }: MixTarget, nodeFlags: readonly string[]): Promise<MixDriver> {
    if (client !== 'java' && client !== 'librdkafka') {
      const main = join(import.meta.dirname, `own-clients-main${import.meta.filename.slice(-3)}`)
      return new MixDriver([process.execPath, ...process.execArgv, ...nodeFlags, main, address, caFile ?? ''], {})
    }
    const trust = {
      java: ['ssl.truststore.type=PEM', `ssl.truststore.location=${caFile}`],
      librdkafka: [`ssl.ca.location=${caFile}`],
    }[client]
    const tls = caFile === null ? [] : ['security.protocol=SSL', ...trust]
    const { command, env } = await programCommand(client, 'mix')
    return new MixDriver([...command, `bootstrap.servers=${address}`, ...tls], env)
  }

  async open(mixCase: MixCase, files: RecordFiles): Promise<void> {
    const rewindCount = Math.ceil(REWIND_SHARE * mixCase.recordCount)
    const options = { ...mixCase, ...files, topic: mixCase.id, lagMax: LAG_MAX, rewindCount }
    await this.#send('open', ...Object.entries(options).map(([name, value]) => `${name}=${value}`))
  }

  /** Returns the records that the open case has done. */
  send(command: 'run' | 'pause' | 'count' | 'close'): Promise<number> {
    return this.#send(command)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const child = this.#child
    if (child.exitCode !== null || child.signalCode !== null) return
    child.stdin.end()
    await once(child, 'exit')
  }

  async #send(...words: readonly string[]): Promise<number> {
    this.#child.stdin.write(`${words.join('\t')}\n`)
    const { done, value } = await this.#lines.next()
    if (done) throw new Error('the process of the clients has failed')
    return Number(value)
  }
}
