/** The output of `queue put`. Ids are written as they arrive, because the input may be endless. */
import { pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import type { OutputFormat } from '../output/failure.ts'
import { printDone } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'

export class PutReport {
  readonly #queue: string
  readonly #format: OutputFormat
  #hasIds = false

  constructor(queue: string, format: OutputFormat) {
    this.#queue = queue
    this.#format = format
  }

  /** Whether any ids were printed. If so, {@link end} must be called to complete the output, even after an error. */
  get hasIds(): boolean {
    return this.#hasIds
  }

  addIds(ids: readonly string[]): void {
    if (this.#format === 'table') writeOutput(ids.map((id) => `id: ${escapeLine(id)}\n`).join(''))
    else {
      const prefix = this.#hasIds ? ',' : `{"queue":${JSON.stringify(this.#queue)},"ids":[`
      writeOutput(prefix + ids.map((id) => JSON.stringify(id)).join(','))
    }
    this.#hasIds = true
  }

  end(count: number): void {
    const queue = this.#queue
    if (this.#hasIds && this.#format !== 'table') writeOutput(`],"count":${count}}\n`)
    else printDone(`put ${pluralize(count, 'job')} into ${queue}`, { queue, count }, this.#format)
  }
}
