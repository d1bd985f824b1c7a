/** Runs this checkout's CLI against a cluster, for the compatibility checks between releases. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { runCommand } from '../run-command.ts'

const HEALTH_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 200

export class Cli {
  readonly #bootstrap: string

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
  }

  /** Returns the standard output. Fails the test on another exit status. */
  async run(args: readonly string[], input = '', expectedStatus = 0): Promise<string> {
    const { status, stdout, stderr } = await runCommand(args, { bootstrap: this.#bootstrap, input })
    assert.equal(status, expectedStatus, `stratalog ${args.join(' ')}\n${stderr}`)
    return String(stdout)
  }

  async json<Result>(...args: string[]): Promise<Result> {
    return JSON.parse(await this.run([...args, '--output', 'json'])) as Result
  }

  /**
   * The committed records of a topic, one line each.
   * @param format a template for `consume --format`, without the newline.
   */
  async consume(topic: string, format: string): Promise<string[]> {
    return linesOf(await this.run(['consume', topic, '--format', `${format}\\n`, '--quiet']))
  }

  async featureLevel(): Promise<number> {
    return (await this.json<{ featureLevel: number }>('cluster', 'info')).featureLevel
  }

  /** Returns the JSON at a path of the HTTP port. */
  async get(path: string): Promise<unknown> {
    return await (await fetch(`http://${this.#bootstrap.split(',')[0]}/${path}`)).json()
  }

  async awaitHealthy(): Promise<void> {
    const deadlineMs = performance.now() + HEALTH_TIMEOUT_MS
    for (;;) {
      const { status, stdout, stderr } = await runCommand(['cluster', 'health'], { bootstrap: this.#bootstrap })
      if (status === 0) return
      assert.ok(performance.now() < deadlineMs, `the cluster is not healthy:\n${stdout}${stderr}`)
      await delay(POLL_INTERVAL_MS)
    }
  }
}

export function linesOf(text: string): string[] {
  return text.split('\n').filter((line) => line !== '')
}
