/** The interface through which records find their schemas, in the built-in registry or an external one. */
import { isStratalogError, messageOf } from '@stratalog/proto'
import type { SchemaKey } from '@stratalog/registry'
import type { Clock } from '../../../runtime/clock.ts'
import type { KeyedSource } from '../worker/keyed-source.ts'
import type { DecodeFailure, SchemaSelector, TopicCaller } from './record-types.ts'

export interface SelectedSchema {
  readonly schemaKey: SchemaKey
  readonly source: KeyedSource
}

/** Both methods return only schemas that the caller may read. */
export interface SchemaLookup {
  /** Returns an entry for each key. It never rejects, and its wait for the registry is limited by {@link RegistryWait}. */
  find(reader: TopicCaller, keys: ReadonlySet<SchemaKey>): Promise<ReadonlyMap<SchemaKey, KeyedSource | DecodeFailure>>
  /** Errors: SCHEMA_NOT_FOUND, SCHEMA_REGISTRY_UNAVAILABLE, INVALID_SCHEMA, authorization errors. */
  select(writer: TopicCaller, selector: SchemaSelector): Promise<SelectedSchema>
}

const WAIT_MS = 4000
/** After a failure, readers do not wait for the registry for this long. */
const BACKOFF_MS = 10_000

/** Limits how long readers wait for a registry, so that an outage does not delay every chunk of a stream. */
export class RegistryWait {
  readonly #clock: Clock
  #lastFailure: { readonly failure: DecodeFailure; readonly untilMs: number } | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns null if `request` has succeeded. It is not started during a backoff, and continues after a timeout. */
  async run(request: () => Promise<unknown>): Promise<DecodeFailure | null> {
    const clock = this.#clock
    if (this.#lastFailure !== null && clock.monotonicMs() < this.#lastFailure.untilMs) return this.#lastFailure.failure
    const outcome = request().then(() => {
      this.#lastFailure = null
      return null
    }, unavailable)
    let cancelTimer = (): void => undefined
    const timeout = new Promise<DecodeFailure>((resolve) => {
      const reason = `the schema registry did not respond within ${WAIT_MS} ms`
      cancelTimer = clock.schedule(WAIT_MS, () => resolve({ cause: 'unavailable', reason }))
    })
    const failure = await Promise.race([outcome, timeout])
    cancelTimer()
    if (failure !== null) this.#lastFailure = { failure, untilMs: clock.monotonicMs() + BACKOFF_MS }
    return failure
  }
}

export function unavailable(error: unknown): DecodeFailure {
  return { cause: 'unavailable', reason: messageOf(error) }
}

export function unknownSchema(key: SchemaKey): DecodeFailure {
  return { cause: 'unknown_schema', reason: `the registry has no schema ${key}` }
}

export function unreadableSchema(key: SchemaKey): DecodeFailure {
  return { cause: 'not_authorized', reason: `not authorized to describe any subject that has schema ${key}` }
}

/** Converts the error of fetching or resolving one schema. */
export function unusableSchema(key: SchemaKey, error: unknown): DecodeFailure {
  if (!isStratalogError(error, 'INVALID_SCHEMA')) return unavailable(error)
  return { cause: 'invalid', reason: `schema ${key} cannot be used: ${error.message}` }
}
