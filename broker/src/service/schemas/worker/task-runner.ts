/** Runs the requests of one schema worker, and defines the messages between the threads. */
import { type ErrorName, isStratalogError, messageOf } from '@stratalog/proto'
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

export type TaskReply =
  /** The code is loaded, and the task's time limit begins. */
  | { readonly kind: 'started' }
  | { readonly kind: 'done'; readonly output: unknown }
  /** `code` is null for an unexpected error. */
  | {
      readonly kind: 'failed'
      readonly code: ErrorName | null
      readonly message: string
      readonly metadata: Readonly<Record<string, string>>
    }

export class TaskRunner {
  readonly #schemas = new ParsedSchemas()

  /** Never rejects. One request runs at a time. */
  async run({ name, input, clearsSchemas, sources }: TaskRequest, reply: (message: TaskReply) => void): Promise<void> {
    try {
      if (clearsSchemas) this.#schemas.clear()
      await this.#schemas.add(sources)
      reply({ kind: 'started' })
      reply({ kind: 'done', output: SCHEMA_TASKS[name](this.#schemas, input as never) })
    } catch (error) {
      const message = messageOf(error)
      if (isStratalogError(error)) reply({ kind: 'failed', code: error.code, message, metadata: error.metadata })
      // A stack overflow means that the schema's types are nested too deeply.
      else reply({ kind: 'failed', code: error instanceof RangeError ? 'INVALID_SCHEMA' : null, message, metadata: {} })
    }
  }
}
