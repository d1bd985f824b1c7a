/** The schemas that a worker has received. Each is parsed when a task first needs it. */
import { invariant } from '@stratalog/proto'
import { loadFormat, RecordSchema } from '@stratalog/registry'
import type { KeyedSource } from './keyed-source.ts'

export class ParsedSchemas {
  readonly #schemas = new Map<string, RecordSchema | (() => RecordSchema)>()

  /** Loads the formats that the schemas need. */
  async add(sources: readonly KeyedSource[]): Promise<void> {
    for (const { key, source, isStrict } of sources) {
      const parse = await loadFormat(source.schemaType)
      this.#schemas.set(key, () => new RecordSchema(source.schemaType, parse(source, { isStrict })))
    }
  }

  clear(): void {
    this.#schemas.clear()
  }

  /** Errors: INVALID_SCHEMA. */
  get(key: string): RecordSchema {
    const found = this.#schemas.get(key)
    invariant(found !== undefined, 'a task must come with the schemas that it uses')
    if (typeof found !== 'function') return found
    const schema = found()
    this.#schemas.set(key, schema)
    return schema
  }
}
