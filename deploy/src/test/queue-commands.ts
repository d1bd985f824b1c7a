/** Runs `stratalog queue` against a test broker. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { type CommandResult, runCommand } from './run-command.ts'

/** The JSON fields of a job, a schedule or a dead letter that the tests read. */
export interface JobData {
  readonly id: string
  /** The id that the producer gave to the job. */
  readonly putId?: string | null
  readonly state?: string
  readonly key: string | null
  readonly value?: string
  readonly valueBase64?: string
  readonly headers: readonly { readonly key: string; readonly value?: string }[]
  readonly attempts?: number
  readonly error?: { readonly name: string; readonly message: string }
}

export class QueueCommands {
  readonly #bootstrap: string

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
  }

  /** @param args the arguments after `queue`; a string is split at spaces. */
  run(args: string | readonly string[], input: Buffer | string = ''): Promise<CommandResult> {
    const words = typeof args === 'string' ? args.split(' ') : args
    return runCommand(['queue', ...words], { bootstrap: this.#bootstrap, input })
  }

  /**
   * Runs the subcommand, and asserts that it succeeds.
   * @returns standard output.
   */
  async text(args: string | readonly string[], input: Buffer | string = ''): Promise<string> {
    const { status, stdout, stderr } = await this.run(args, input)
    assert.equal(status, 0, stderr)
    return stdout.toString()
  }

  async json<Data = JobData[]>(args: string, input: Buffer | string = ''): Promise<Data> {
    return JSON.parse(await this.text(`${args} --output json`, input)) as Data
  }

  /** Waits until `queue jobs ARGS` lists `count` jobs. A queue that does not exist yet counts as empty. */
  async waitForJobs(args: string, count: number): Promise<JobData[]> {
    for (;;) {
      const { status, stdout, stderr } = await this.run(`jobs ${args} --output json`)
      assert.ok(status === 0 || status === 3, stderr)
      const jobs = status === 0 ? (JSON.parse(stdout.toString()) as JobData[]) : []
      if (jobs.length === count) return jobs
      await setTimeout(25)
    }
  }
}
