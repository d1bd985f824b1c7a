/** Streams the results of statements to standard output. A slow reader applies backpressure to the query. */
import type { DuckDBResult } from '@duckdb/node-api'
import { throwIfAborted } from '@stratalog/client'
import { withResolvers } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { outputError } from '../../../diagnostics/command-error.ts'
import type { Engine } from '../../../sql/engine.ts'
import { writeRecordData } from '../../output/standard-streams.ts'
import { createRenderer, planRenderer, type ResultFormat } from './result-formats.ts'
import { ValueText } from './value-text.ts'

const WRITE_LENGTH = 256 * 1024

export class ResultPrinter {
  /** Whether the reader of standard output has closed the pipe. */
  isOutputClosed = false
  readonly #engine: Engine
  readonly #format: ResultFormat
  readonly #signal: AbortSignal
  #hasPrinted = false

  constructor(engine: Engine, format: ResultFormat, signal: AbortSignal) {
    this.#engine = engine
    this.#format = format
    this.#signal = signal
  }

  /** Prints nothing for a statement that returns no rows, such as COPY. Errors: QUERY_FAILED; `OUTPUT_FAILED`. */
  async print(result: DuckDBResult): Promise<void> {
    const { module } = this.#engine
    const { CHANGED_ROWS, NOTHING } = module.ResultReturnType
    if (result.returnType === CHANGED_ROWS || result.returnType === NOTHING) return
    const values = new ValueText(module)
    const isPlan = result.statementType === module.StatementType.EXPLAIN && this.#format === 'table'
    const renderer = isPlan ? planRenderer(values) : createRenderer(this.#format, result, values)
    let text = this.#hasPrinted && (this.#format === 'table' || this.#format === 'csv') ? '\n' : ''
    this.#hasPrinted = true
    const types = result.columnTypes()
    for await (const chunk of this.#engine.chunks(result)) {
      const { rowCount } = chunk
      const columns = types.map((type, index) => ({ vector: chunk.getColumnVector(index), type }))
      for (let index = 0; index < rowCount; index++) {
        text += renderer.row(columns, index)
        if (text.length < WRITE_LENGTH && index < rowCount - 1) continue
        await this.#write(text)
        text = ''
      }
    }
    await this.#write(text + renderer.end())
  }

  async #write(text: string): Promise<void> {
    throwIfAborted(this.#signal)
    if (text === '') return
    const { promise, resolve, reject } = withResolvers<void>()
    const stopListening = whenAborted(this.#signal, () => resolve())
    writeRecordData(text).then(resolve, (error: NodeJS.ErrnoException) => {
      this.isOutputClosed = error.code === 'EPIPE'
      reject(outputError(error))
    })
    await promise.finally(stopListening)
  }
}
