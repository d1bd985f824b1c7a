/** Runs this checkout's CLI against a cluster, for the compatibility checks between releases. */
import { eventually } from '@stratalog/test-support'
import { expectCommand } from '../run-command.ts'

const HEALTH_TIMEOUT_MS = 120_000

export class Cli {
  readonly #bootstrap: string

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
  }

  /** Returns the standard output. Fails the test on another exit status. */
  async run(args: readonly string[], input = '', expectedStatus = 0): Promise<string> {
    return (await expectCommand(args, { bootstrap: this.#bootstrap, input }, expectedStatus)).stdout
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
    await eventually(() => this.run(['cluster', 'health']), HEALTH_TIMEOUT_MS)
  }
}

export function linesOf(text: string): string[] {
  return text.split('\n').filter((line) => line !== '')
}
