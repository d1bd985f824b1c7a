/** Decodes and encodes records for the HTTP API and filters, with the registry that the broker uses. */

import type { SchemaKey } from '@stratalog/registry'
import { connectSchemaRegistry } from '@stratalog/registry/client'
import type { RegistryCaller, RegistryParts } from '../registry-parts.ts'
import type { RegistryReads } from '../registry-reads.ts'
import type { SchemaOptions } from '../schema-options.ts'
import { type KeyedSource, storedSource } from '../worker/keyed-source.ts'
import { SchemaThread } from '../worker/schema-thread.ts'
import { ExternalLookup } from './external-lookup.ts'
import { RecordDecoder } from './record-decoder.ts'
import type { DecodeFailure, SchemaSelector, TopicCaller } from './record-types.ts'
import {
  RegistryWait,
  type SchemaLookup,
  type SelectedSchema,
  unknownSchema,
  unreadableSchema,
  unusableSchema,
} from './schema-lookup.ts'
import { ValueEncoder } from './value-encoder.ts'

/** A copy that has all schemas of a chunk is updated in the background after this time, so that deletions apply. */
const REFRESH_MS = 5000

/** Finds the schemas of records in this broker's copy of the cluster's registry. */
class BuiltInLookup implements SchemaLookup {
  readonly #parts: RegistryParts
  readonly #reads: RegistryReads
  readonly #wait: RegistryWait

  constructor(parts: RegistryParts, reads: RegistryReads) {
    this.#parts = parts
    this.#reads = reads
    this.#wait = new RegistryWait(parts.clock)
  }

  async find(
    { caller }: TopicCaller,
    keys: ReadonlySet<SchemaKey>,
  ): Promise<ReadonlyMap<SchemaKey, KeyedSource | DecodeFailure>> {
    const { link } = this.#parts
    const findAll = (outage: DecodeFailure | null) =>
      new Map(Array.from(keys, (key) => [key, this.#findInCopy(caller, key, outage)]))
    const found = findAll(null)
    // A record can reach this broker before its schema does.
    if ([...found.values()].some((each) => 'cause' in each)) return findAll(await this.#wait.run(() => link.current()))
    if (link.ageMs > REFRESH_MS) link.current().catch(() => undefined)
    return found
  }

  async select({ caller }: TopicCaller, selector: SchemaSelector): Promise<SelectedSchema> {
    const { id } = await ('key' in selector
      ? this.#reads.schema(caller, selector.key)
      : this.#reads.version(caller, selector.subject, selector.version, false))
    return { schemaKey: 'key' in selector ? selector.key : id, source: storedSource(this.#parts.link.state, id) }
  }

  /** @param outage the reason why the copy may be outdated; null if it is current. */
  #findInCopy(caller: RegistryCaller, key: SchemaKey, outage: DecodeFailure | null): KeyedSource | DecodeFailure {
    const { link, authorizer } = this.#parts
    const id = link.state.idOf(key)
    if (id === null) return outage ?? unknownSchema(key)
    if (!authorizer.maySeeSchema(caller, link.state, id)) return unreadableSchema(key)
    try {
      return storedSource(link.state, id)
    } catch (error) {
      return unusableSchema(key, error)
    }
  }
}

export class RecordCodecs {
  readonly decoder: RecordDecoder
  readonly #lookup: BuiltInLookup | ExternalLookup
  /** There are two threads, so that a value that is slow to encode does not delay readers. */
  readonly #decodeThread = new SchemaThread('schema-decoding')
  readonly #encodeThread = new SchemaThread('schema-encoding')

  constructor(parts: RegistryParts & Pick<SchemaOptions, 'externalRegistry' | 'access'>, reads: RegistryReads) {
    const { externalRegistry, access, clock } = parts
    this.#lookup =
      externalRegistry === null
        ? new BuiltInLookup(parts, reads)
        : new ExternalLookup({
            ...parts,
            client: connectSchemaRegistry(externalRegistry),
            isEnforced: access.isEnforced,
          })
    this.decoder = new RecordDecoder(this.#lookup, this.#decodeThread, clock)
  }

  /** Returns an encoder for one request. */
  encoderFor(writer: TopicCaller): ValueEncoder {
    return new ValueEncoder(this.#lookup, this.#encodeThread, writer)
  }

  close(): void {
    if (this.#lookup instanceof ExternalLookup) this.#lookup.close()
    this.#decodeThread.close()
    this.#encodeThread.close()
  }
}
