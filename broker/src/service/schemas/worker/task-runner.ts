/** Runs the requests of one schema worker. */
import { StratalogError } from '@stratalog/proto'
import type { KeyedSource } from './keyed-source.ts'
import { ParsedSchemas } from './parsed-schemas.ts'
import { SCHEMA_TASKS, type SchemaTasks } from './schema-tasks.ts'

export interface TaskRequest {
  readonly name: keyof SchemaTasks
  readonly input: unknown
  /** Whether to forget all schemas first. */
  readonly clearsSchemas: boolean
  /** The task's schemas that the worker does not have yet. */
  readonly sources: readonly KeyedSource[]
}

export class TaskRunner {
  readonly #schemas = new ParsedSchemas()

  /**
   * One request runs at a time.
   * @param onStarted called when the code is loaded, and the task's time limit begins.
   */
  async run({ name, input, clearsSchemas, sources }: TaskRequest, onStarted?: () => void): Promise<unknown> {
    try {
      if (clearsSchemas) this.#schemas.clear()
      await this.#schemas.add(sources)
      onStarted?.()
      return SCHEMA_TASKS[name](this.#schemas, input as never)
    } catch (error) {
      // A stack overflow means that the schema's types are nested too deeply.
      throw error instanceof RangeError ? new StratalogError('INVALID_SCHEMA', error.message) : error
    }
  }
}
