/** Applies the serde of a key store's keys or values, which may have to wait for a schema. */
import {
  type AsyncDeserializer,
  type AsyncSerializer,
  BYTES_SERDE,
  type Deserialize,
  invalidOption,
  isPendingBytes,
  type SerdeContext,
  type Serialize,
  type StoredField,
  withAbort,
} from '@stratalog/client'
import { isStratalogError, messageOf, StratalogError } from '@stratalog/proto'
import type { RecordBytes } from '@stratalog/proto/records'
import type { KeyCaller } from './key-caller.ts'
import type { KeyCall } from './key-stream.ts'

/** Errors of both directions: SERIALIZATION_FAILED; those of the schema registry. */
export class KeyCodec<In, Out> {
  readonly #serde: Serialize<In> & Deserialize<Out>
  readonly #context: SerdeContext
  readonly #caller: KeyCaller
  #serializer: AsyncSerializer<In> | undefined
  #deserializer: AsyncDeserializer<Out> | undefined

  /** Errors: INVALID_CONFIG. */
  constructor(given: Serialize<In> | undefined, context: SerdeContext, caller: KeyCaller) {
    const serde = (given === undefined ? BYTES_SERDE : given) as Serialize<In> & Deserialize<Out>
    const methods = context.part === 'key' ? (['serialize'] as const) : (['serialize', 'deserialize'] as const)
    if (methods.some((name) => typeof serde?.[name] !== 'function')) {
      throw invalidOption(`${context.part}Serde`, serde, `an object with ${methods.join(' and ')}`)
    }
    this.#serde = serde
    this.#context = context
    this.#caller = caller
  }

  /** Whether the encoded bytes may refer to state in the cluster, such as schema ids. */
  get isBoundToCluster(): boolean {
    return this.#serde.bindSerializer !== undefined
  }

  /** Reads `value` before it returns. The bytes are a copy, because retries send them again. */
  async encode(call: KeyCall, value: In): Promise<Buffer | null> {
    try {
      this.#serializer ??= this.#serde.bindSerializer?.(this.#context) ?? this.#serde
      const result = this.#serializer.serialize(value, call.topic)
      const bytes: RecordBytes = isPendingBytes(result)
        ? await this.#caller.wait(call, (signal) => withAbort(result.finish(signal), signal))
        : result
      return bytes === null ? null : Buffer.from(bytes)
    } catch (error) {
      throw isStratalogError(error) ? error : this.#failure(call, 'serialized', error)
    }
  }

  async decode(call: KeyCall, field: StoredField, version: number): Promise<Out> {
    this.#deserializer ??= this.#serde.bindDeserializer?.(this.#context)
    const deserializer = this.#deserializer
    const loaded =
      deserializer &&
      (await this.#caller.wait(call, (signal) =>
        withAbort(Promise.resolve(deserializer.load([field], call.topic, signal)), signal),
      ))
    try {
      return loaded ? loaded[0]!() : this.#serde.deserialize(field.bytes, call.topic)
    } catch (error) {
      throw this.#failure(call, `deserialized at version ${version}`, error, { offset: String(version) })
    }
  }

  #failure({ topic }: KeyCall, action: string, cause: unknown, metadata: Record<string, string> = {}): StratalogError {
    const { part } = this.#context
    const text = `a ${part} of topic ${topic} cannot be ${action}: ${messageOf(cause)}`
    return new StratalogError('SERIALIZATION_FAILED', text, { topic, cause, metadata: { field: part, ...metadata } })
  }
}
