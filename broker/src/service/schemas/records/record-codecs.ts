/** Assembles the decoding and encoding of records for the HTTP API and filters, with the registry that the broker uses. */
import { connectSchemaRegistry } from '@stratalog/registry/client'
import type { RegistryParts } from '../registry-parts.ts'
import type { RegistryReads } from '../registry-reads.ts'
import type { SchemaOptions } from '../schema-options.ts'
import { SchemaThread } from '../worker/schema-thread.ts'
import { BuiltInLookup } from './built-in-lookup.ts'
import { ExternalLookup } from './external-lookup.ts'
import { RecordDecoder } from './record-decoder.ts'
import type { TopicCaller } from './record-types.ts'
import { ValueEncoder } from './value-encoder.ts'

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
