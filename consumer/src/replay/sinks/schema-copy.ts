/**
 * Gives the destination of a topic copy the subjects of its sources, and the schemas that the copied records name.
 *
 * Invariant: a record is copied only if its schema id means the same in the destination as in the source. Records keep
 * their bytes, so a schema keeps its id, and an id that the destination uses for another schema is an error.
 */
import { isDeepStrictEqual } from 'node:util'
import { fallbackOn, isStratalogError, StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { type RecordPart, type SchemaKey, type SubjectVersion, schemaKeyOf, subjectOf } from '@stratalog/registry'
import type { SchemaRegistryClient } from '@stratalog/registry/client'
import { registrySchemas, type SourceSchemas, schemasOf } from '../schemas/source-schemas.ts'
import type { ReplaySource } from '../source.ts'
import type { RecordSinkContext } from './sink.ts'

const PARTS: readonly RecordPart[] = ['key', 'value']
/** Keys or values with this many ids that neither registry has are binary data, and no longer checked. */
const UNKNOWN_COUNT_MAX = 256
const ACCEPTANCE = 'To copy the bytes without their schemas, choose decode: false.'

export class SchemaCopy {
  readonly #source: SourceSchemas | null
  readonly #target: SchemaRegistryClient
  readonly #signal: AbortSignal | undefined
  readonly #checked = new Set<SchemaKey>()
  readonly #unknownCounts = { key: 0, value: 0 }
  /** A data directory may lack the registry that its cluster has. */
  #isSourceUnknown = false

  private constructor(source: SourceSchemas | null, target: SchemaRegistryClient, signal: AbortSignal | undefined) {
    this.#source = source
    this.#target = target
    this.#signal = signal
  }

  /** Copies the subjects. Returns null if schemas are not copied. Errors: SCHEMA_REQUEST_REJECTED; the registries'. */
  static async open(
    { manifest, options: { source, decode, schemaRegistry } }: RecordSinkContext,
    { destination, topic, signal }: { destination: ReplaySource; topic: string; signal?: AbortSignal | undefined },
  ): Promise<SchemaCopy | null> {
    const target = (await destination.schemas?.({ signal }))?.client
    if (decode === false || target === undefined) return null
    const isGiven = schemaRegistry !== undefined
    // The readers of both topics use the given registry.
    if (isGiven && source.kind === 'cluster' && manifest.clusterId === (await destination.clusterId({ signal })))
      return null
    const schemas = await schemasOf(source, schemaRegistry, signal)
    const copy = new SchemaCopy(schemas, target, signal)
    copy.#isSourceUnknown = !schemas && source.kind === 'folder'
    for (const each of manifest.topics) {
      for (const part of PARTS) await copy.#copySubject(subjectOf(each.topic, part), subjectOf(topic, part))
    }
    return copy
  }

  /** Returns null if the record can be copied at once, or else a promise for that. Errors: those of `open`. */
  prepare(record: LogRecord): Promise<void> | null {
    for (const part of PARTS) {
      const key = schemaKeyOf(record[part], record.headers, part)
      if (key === null || this.#checked.has(key) || this.#unknownCounts[part] >= UNKNOWN_COUNT_MAX) continue
      return this.#copySchema(key, part).then(() => this.prepare(record) ?? undefined)
    }
    return null
  }

  async #copySchema(key: SchemaKey, part: RecordPart): Promise<void> {
    let state = await this.#compare(key)
    if (state === 'missing' && typeof key === 'number') {
      for (const subject of (await this.#source?.subjectsOf?.(key, this.#signal)) ?? [])
        await this.#copySubject(subject, subject)
      state = await this.#compare(key)
    }
    if (state === 'missing' || (state === 'unknown' && part === 'value' && this.#isSourceUnknown)) {
      throw new StratalogError('SCHEMA_NOT_FOUND', `the records use schema ${key}, which the source cannot provide`, {
        hint: `Name its registry with schemaRegistry. ${ACCEPTANCE}`,
      })
    }
    if (state === 'unknown') this.#unknownCounts[part]++
    this.#checked.add(key)
  }

  /** `missing` means that only the source has the schema, and `unknown` that neither has. */
  async #compare(key: SchemaKey): Promise<'same' | 'missing' | 'unknown'> {
    // Binary data may happen to name the schema of a topic that the user cannot access.
    const hidden = fallbackOn('TOPIC_AUTHORIZATION_FAILED', 'hidden')
    const wanted = (await this.#source?.resolve(key, this.#signal).catch(hidden)) ?? null
    const found = await this.#target.resolve(key, this.#signal).catch(hidden)
    if (found === null) return wanted === null ? 'unknown' : 'missing'
    if (isDeepStrictEqual(found, wanted)) return 'same'
    const problem = wanted === null ? 'that the source does not have' : 'than the source'
    throw new StratalogError(
      'SCHEMA_REQUEST_REJECTED',
      `the destination's registry has another schema with the id ${key} ${problem}, and would decode the records wrongly`,
      {
        hint: `Export the records as NDJSON and produce them with the destination's subject, or name the registry that issued the id with schemaRegistry. ${ACCEPTANCE}`,
      },
    )
  }

  /** @param referenced the only version to copy, which then keeps its number. */
  async #copySubject(from: string, to: string, referenced?: number): Promise<void> {
    const signal = this.#signal
    const { versions = [], compatibility = null } = (await this.#source?.subject?.(from, signal)) ?? {}
    if (versions.length === 0) return
    const existing = (await registrySchemas(this.#target).subject!(to, signal)).versions
    for (const each of versions.filter(({ version }) => version === (referenced ?? version))) {
      const isKnown = (await this.#compare(each.id)) === 'same'
      if (existing.some(({ id, version }) => id === each.id && version === (referenced ?? version))) continue
      if (!isKnown || referenced !== undefined) await this.#import(to, each, referenced)
      else if (!each.deleted) await this.#register(to, each, existing.length === 0)
    }
    if (existing.length === 0 && compatibility !== null)
      await this.#target.setCompatibility(to, compatibility, { signal })
  }

  /** Adds a schema that the registry has. That needs fewer permissions than an import, and gives the same id. */
  async #register(subject: string, version: SubjectVersion, isNewSubject: boolean): Promise<void> {
    const { schemaType, schema, references, metadata } = version
    const options = { signal: this.#signal }
    const register = (): Promise<number> =>
      this.#target.register(subject, { schemaType, schema, references, metadata }, options)
    try {
      await register()
    } catch (error) {
      if (!isStratalogError(error, 'INCOMPATIBLE_SCHEMA')) throw error
      // The records can be decoded by their id, so a subject that has its own versions keeps its rules.
      if (!isNewSubject) return
      await this.#target.setCompatibility(subject, 'NONE', options)
      await register().finally(() => this.#target.setCompatibility(subject, null))
    }
  }

  async #import(subject: string, saved: SubjectVersion, version: number | undefined): Promise<void> {
    const { schemaType, schema, references, metadata, id, guid, deleted } = saved
    const target = this.#target
    const options = { signal: this.#signal }
    for (const each of references) await this.#copySubject(each.subject, each.subject, each.version)
    const definition = { schemaType, schema, references, metadata }
    const mode = await target.mode(subject, options).catch(fallbackOn('SCHEMA_REQUEST_REJECTED', null))
    await target.setMode(subject, 'IMPORT', { ...options, force: true })
    await target
      .register(subject, { ...definition, id, guid, version }, options)
      .finally(() => target.setMode(subject, mode === 'IMPORT' ? null : mode))
    if (deleted && version === undefined)
      await target.deleteVersion(subject, (await target.lookUp(subject, definition, options)).version, options)
  }
}
