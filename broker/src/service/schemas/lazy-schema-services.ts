/** Loads the schema services on first use, so that a broker whose clients use no schemas spends nothing on them. */
import { StratalogError } from '@stratalog/proto'
import { SCHEMAS_TOPIC } from '../../metadata/schemas-topic.ts'
import type { ValidateSchemas } from '../../partition/schema-rule.ts'
import { createErrorConverter } from '../../runtime/client-error.ts'
import { current } from '../../runtime/live.ts'
import { loadModule } from '../../runtime/load-module.ts'
import { SCHEMA_CHANGES, SCHEMA_COMMAND } from './peer-requests.ts'
import type { SchemaOptions } from './schema-options.ts'
import type { SchemaServices } from './schema-services.ts'

export type SchemaServicesFactory = (options: SchemaOptions) => SchemaServices

export class LazySchemaServices {
  readonly #options: SchemaOptions
  readonly #create: SchemaServicesFactory | undefined
  #loaded: SchemaServices | null = null
  #isClosed = false

  constructor(options: SchemaOptions, create?: SchemaServicesFactory) {
    this.#options = options
    this.#create = create
    options.requests.serve(SCHEMA_CHANGES, async (cursor) => await (await this.load()).host.pageAfter(cursor))
    options.requests.serve(SCHEMA_COMMAND, async (command) => await (await this.load()).host.execute(command))
  }

  /** Whether the registry has ever been changed, as far as this broker's metadata shows. */
  get isInUse(): boolean {
    return this.#options.image().topicsByName.has(SCHEMAS_TOPIC)
  }

  get sizeBytesMax(): number {
    return current(this.#options.schemaRegistryBytesMax)
  }

  /** Whether records are decoded and encoded with an external registry. */
  get hasExternalRegistry(): boolean {
    return this.#options.externalRegistry !== null
  }

  /** Identifies the registry that decodes records: a URL, or `built-in`. Null if there cannot be any schemas. */
  get recordRegistry(): string | null {
    return this.#options.externalRegistry?.url ?? (this.isInUse ? 'built-in' : null)
  }

  /** Null before the first use. */
  get loaded(): SchemaServices | null {
    return this.#loaded
  }

  /** Errors: LEADER_NOT_AVAILABLE while the broker starts; SHUTTING_DOWN. */
  async load(): Promise<SchemaServices> {
    if (this.#loaded !== null && !this.#isClosed) return this.#loaded
    this.#options.assertStarted()
    const create = this.#create ?? (await importFactory())
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    this.#loaded ??= create(this.#options)
    return this.#loaded
  }

  readonly validate: ValidateSchemas = async (batch, modes, target) => {
    try {
      return await (await this.load()).validator.validate(batch, modes, target)
    } catch (cause) {
      const { code, message } = createErrorConverter(this.#options.logger, this.#options.onInvariantBroken)(
        cause,
        'schema validation',
      )
      return new StratalogError(code, message, { ...target, cause })
    }
  }

  /** Problem descriptions for operators. */
  problems(): string[] {
    const problem = this.#loaded?.host.problem ?? null
    return problem === null ? [] : [problem]
  }

  close(): void {
    this.#isClosed = true
    this.#loaded?.close()
  }
}

async function importFactory(): Promise<SchemaServicesFactory> {
  const { SchemaServices } = await loadModule(() => import('./schema-services.ts'))
  return (options) => new SchemaServices(options)
}
