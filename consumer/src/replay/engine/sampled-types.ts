/**
 * Collects the schemas of sampled values, and derives column types from them. Because a sample can miss a rare version,
 * the other versions of the schemas' subjects are added. Those add fields and widen types, but never turn a column into
 * text, as no record may use them.
 */
import type { LogRecord } from '@stratalog/proto/records'
import {
  type DataType,
  type PayloadCodec,
  type RecordSchema,
  type SchemaKey,
  subjectOf,
  ValueError,
} from '@stratalog/registry'
import { tableTypeOf, withUniqueNames } from '../columnar/derive-type.ts'
import { type ConflictPolicy, mergeTypes } from '../columnar/merge-types.ts'
import type { TableField, TableType } from '../columnar/table-type.ts'
import { chosenPath } from '../schemas/data-path.ts'
import { isDecoded, rowTypeOf } from '../schemas/decoded-part.ts'
import type { RecordDecoder } from '../schemas/record-decoder.ts'
import type { SchemaLoader } from '../schemas/schema-loader.ts'

/**
 * The kinds of sampled values:
 * - `typed` has a schema that determines its fields;
 * - `untyped` is JSON whose schema does not;
 * - `undecodable` does not match its schema;
 * - `plain` has no known schema.
 */
export type SampledKind = 'typed' | 'untyped' | 'undecodable' | 'plain'

/** Bounds the memory and time for a topic in which many records have a schema of their own. */
const TYPE_COUNT_MAX = 1000

export class SampledTypes {
  /** Whether a sampled value was a Kafka Connect envelope. */
  hasEnvelopes = false
  readonly #decoder: RecordDecoder
  readonly #withEnvelopes: boolean
  /** By row type. */
  readonly #policies = new Map<DataType, ConflictPolicy>()
  readonly #codecs = new Set<PayloadCodec>()
  readonly #keysByTopic = new Map<string, Set<SchemaKey>>()

  constructor(decoder: RecordDecoder, withEnvelopes: boolean) {
    this.#decoder = decoder
    this.#withEnvelopes = withEnvelopes
  }

  get isEmpty(): boolean {
    return this.#codecs.size === 0 && !this.hasEnvelopes
  }

  add(record: LogRecord, topic: string): SampledKind {
    let registered = this.#decoder.valueTypeOf(record)
    // One value that decodes proves that the schema id is not a coincidence.
    if (registered === null || !this.#codecs.has(registered.codec)) {
      const decoded = this.#decoder.decode(record, 'value', this.#withEnvelopes)
      if (!isDecoded(decoded)) return decoded ?? 'plain'
      registered = decoded.registered
      if (registered === null) {
        this.hasEnvelopes = true
        return this.#addType(decoded.type, 'text')
      }
      this.#codecs.add(registered.codec)
    }
    const { key, codec } = registered
    this.#keysByTopic.set(topic, (this.#keysByTopic.get(topic) ?? new Set()).add(key))
    return this.#addType(codec.declaredType ?? codec.type, 'text')
  }

  /** Adds the other versions of the sampled schemas. Errors: those of the registry. */
  async addVersions(loader: SchemaLoader): Promise<void> {
    const names = new Set(Array.from(this.#codecs, ({ name }) => name))
    for (const [topic, keys] of this.#keysByTopic) {
      // Of two conflicting versions, the later one is more likely to be in use.
      for (const id of (await loader.relatedIds(subjectOf(topic, 'value'), keys)).toReversed()) {
        const schema = await loader.fetch(id)
        if ('kind' in schema) continue
        for (const codec of codecsOf(schema, names)) this.#addType(codec.declaredType ?? codec.type, 'keep-first')
      }
    }
  }

  /** Adds the versions of the topics' value subjects, for topics without records. Errors: those of the registry. */
  async addRegistered(loader: SchemaLoader, topics: readonly { readonly topic: string }[]): Promise<void> {
    for (const { topic } of topics) this.#keysByTopic.set(topic, new Set())
    await this.addVersions(loader)
  }

  /** The fields of all schemas. */
  fields(): readonly TableField[] {
    const merged = this.#merge((type) => ('fields' in type && type.fields.length === 0 ? null : type))
    if (merged?.kind !== 'struct') return []
    return merged.fields.map(({ name, type }) => ({ name, type: withUniqueNames(type) }))
  }

  /** The type of a chosen field; null if no schema determines it. */
  typeOf(name: string): TableType | null {
    const merged = this.#merge((type) => chosenPath(type, name)?.type ?? null)
    return merged === null ? null : withUniqueNames(merged)
  }

  #addType(type: DataType, policy: ConflictPolicy): SampledKind {
    if (type.kind === 'json') return 'untyped'
    const rowType = rowTypeOf(type)
    if (this.#policies.size < TYPE_COUNT_MAX && !this.#policies.has(rowType)) this.#policies.set(rowType, policy)
    return 'typed'
  }

  #merge(select: (rowType: DataType) => DataType | null): TableType | null {
    let merged: TableType | null = null
    for (const [rowType, policy] of this.#policies) {
      const selected = select(rowType)
      if (selected === null) continue
      const type = tableTypeOf(selected)
      merged = merged === null ? type : tableTypeOf(mergeTypes(merged, type, policy))
    }
    return merged
  }
}

/** Returns the Protobuf messages that have one of the names, or else the schema's first or only type. */
function codecsOf(schema: RecordSchema, names: ReadonlySet<string | null>): PayloadCodec[] {
  const found = [...names].map((name) => (name === null ? null : (schema.parsed.messageIndexesOf?.(name) ?? null)))
  const indexes = found.filter((each) => each !== null)
  try {
    return indexes.length === 0 ? [schema.codec()] : indexes.map((each) => schema.codec(each))
  } catch (error) {
    // A Protobuf file may have no message.
    if (error instanceof ValueError) return []
    throw error
  }
}
