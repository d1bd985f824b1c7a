/** The content of a registry, with the indexes that its queries need. It changes only by applying entries. */
import { checkSourceSize } from '../formats/check-limits.ts'
import { invalidSchema } from '../formats/format.ts'
import type {
  CompatibilityLevel,
  RegistryMode,
  SchemaDefinition,
  SchemaKey,
  SchemaReference,
  SchemaSource,
} from '../schema-types.ts'
import {
  type IdSequence,
  keyOfEntry,
  type RegistryConfig,
  type RegistryEntry,
  type StoredSchema,
  type StoredVersion,
} from './entries.ts'

/** A map from each key to a set of values. It keeps no empty sets. */
class SetIndex<Key, Value> {
  readonly #sets = new Map<Key, Set<Value>>()

  /** Returns a copy. */
  get(key: Key): Value[] {
    return [...(this.#sets.get(key) ?? [])]
  }

  add(key: Key, value: Value): void {
    this.#sets.set(key, (this.#sets.get(key) ?? new Set<Value>()).add(value))
  }

  delete(key: Key, value: Value): void {
    const set = this.#sets.get(key)
    set?.delete(value)
    if (set?.size === 0) this.#sets.delete(key)
  }
}

export interface VersionInfo extends StoredVersion {
  readonly subject: string
  readonly version: number
}

export type VersionName = Pick<VersionInfo, 'subject' | 'version'>

const DEFAULT_COMPATIBILITY: CompatibilityLevel = 'BACKWARD'
/** Approximates the memory of an entry in addition to its text. */
const ENTRY_OVERHEAD_BYTES = 256

export class RegistryState {
  readonly #entries = new Map<string, RegistryEntry>()
  readonly #schemas = new Map<number, StoredSchema>()
  readonly #subjects = new Map<string, Map<number, VersionInfo>>()
  readonly #configs = new Map<string | null, RegistryConfig>()
  readonly #modes = new Map<string | null, RegistryMode>()
  readonly #idsByDigest = new SetIndex<string, number>()
  readonly #idsByGuid = new SetIndex<string, number>()
  readonly #idsByReference = new SetIndex<string, number>()
  readonly #versionsById = new SetIndex<number, VersionInfo>()
  #sequence: IdSequence = { lastId: 0, recoveryCount: 0 }
  #sizeBytes = 0

  static of(entries: Iterable<RegistryEntry>): RegistryState {
    const state = new RegistryState()
    for (const entry of entries) state.apply(entry)
    return state
  }

  get sequence(): IdSequence {
    return this.#sequence
  }

  /** The sum of {@link sizeOfEntry} over all entries. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  get schemaCount(): number {
    return this.#schemas.size
  }

  /** Includes subjects whose versions are all soft-deleted. */
  get subjectCount(): number {
    return this.#subjects.size
  }

  apply(entry: RegistryEntry): void {
    const key = keyOfEntry(entry)
    const previous = this.#entries.get(key)
    this.#sizeBytes += sizeOfEntry(entry) - (previous === undefined ? 0 : sizeOfEntry(previous))
    if (entry.value === null) this.#entries.delete(key)
    else this.#entries.set(key, entry)
    if (entry.kind === 'schema') this.#setSchema(entry.id, entry.value)
    else if (entry.kind === 'version') this.#setVersion(entry.subject, entry.version, entry.value)
    else if (entry.kind === 'config') setOrDelete(this.#configs, entry.subject, entry.value)
    else if (entry.kind === 'mode') setOrDelete(this.#modes, entry.subject, entry.value)
    else this.#sequence = entry.value
  }

  /** The entries from which {@link of} builds an equal state. */
  entries(): Iterable<RegistryEntry> {
    return this.#entries.values()
  }

  /** The same entries in an order that depends only on the content: the schemas by id, and then the others by key. */
  sortedEntries(): RegistryEntry[] {
    const schemas = [...this.#entries.values()].filter((entry) => entry.kind === 'schema').sort((a, b) => a.id - b.id)
    const all = [...this.#entries.keys()].sort().map((key) => this.#entries.get(key)!)
    return [...schemas, ...all.filter(({ kind }) => kind !== 'schema')]
  }

  /** Returns null if there is no such schema. */
  idOf(key: SchemaKey): number | null {
    if (typeof key === 'number') return this.#schemas.has(key) ? key : null
    return this.#idsByGuid.get(key)[0] ?? null
  }

  schema(id: number): StoredSchema | undefined {
    return this.#schemas.get(id)
  }

  idsWithDigest(digest: string): number[] {
    return this.#idsByDigest.get(digest).sort((a, b) => a - b)
  }

  /** All subjects in ascending order, including those whose versions are all soft-deleted. */
  subjects(): string[] {
    return [...this.#subjects.keys()].sort()
  }

  /** In ascending order. */
  versions(subject: string, includesDeleted = false): VersionInfo[] {
    const all = [...(this.#subjects.get(subject)?.values() ?? [])]
    return all.filter(({ deleted }) => includesDeleted || !deleted).sort((a, b) => a.version - b.version)
  }

  /** Also finds a soft-deleted version. */
  version({ subject, version }: VersionName): VersionInfo | undefined {
    return this.#subjects.get(subject)?.get(version)
  }

  /** Whether a version of the subject that is not deleted has this schema. */
  hasLiveVersion(subject: string, id: number): boolean {
    for (const each of this.#subjects.get(subject)?.values() ?? []) if (each.id === id && !each.deleted) return true
    return false
  }

  /** Includes soft-deleted versions. */
  versionsWithId(id: number): VersionInfo[] {
    return this.#versionsById.get(id)
  }

  /** The versions whose schemas reference this version directly, including soft-deleted ones. */
  referrersOf(name: VersionName): VersionInfo[] {
    return this.#idsByReference.get(keyOfVersion(name)).flatMap((id) => this.versionsWithId(id))
  }

  /** The configuration that is set for exactly this subject, or with null for the registry. */
  ownConfig(subject: string | null): RegistryConfig | undefined {
    return this.#configs.get(subject)
  }

  ownMode(subject: string | null): RegistryMode | undefined {
    return this.#modes.get(subject)
  }

  /** The configuration in effect. */
  config(subject: string | null): RegistryConfig & { readonly compatibilityLevel: CompatibilityLevel } {
    const merged = { ...this.#configs.get(null), ...this.#configs.get(subject) }
    return { ...merged, compatibilityLevel: merged.compatibilityLevel ?? DEFAULT_COMPATIBILITY }
  }

  /** The mode in effect. */
  mode(subject: string | null): RegistryMode {
    const globalMode = this.#modes.get(null) ?? 'READWRITE'
    return globalMode === 'READONLY_OVERRIDE' ? globalMode : (this.#modes.get(subject) ?? globalMode)
  }

  /** Adds the texts of all direct and indirect references. Errors: INVALID_SCHEMA. */
  sourceOf({ schemaType, schema, references }: SchemaDefinition): SchemaSource {
    const dependencies: { name: string; schema: string }[] = []
    const seenNames = new Set<string>()
    let totalChars = schema.length
    const visit = ({ name, subject, version }: SchemaReference): void => {
      if (seenNames.has(name)) return
      seenNames.add(name)
      const referenced = this.#schemas.get(this.version({ subject, version })?.id ?? 0)
      if (referenced === undefined) throw invalidSchema(`the referenced subject '${subject}' has no version ${version}`)
      if (referenced.schemaType !== schemaType) {
        throw invalidSchema(`it is ${schemaType}, but the referenced subject '${subject}' is ${referenced.schemaType}`)
      }
      totalChars += referenced.schema.length
      checkSourceSize(seenNames.size, totalChars)
      for (const reference of referenced.references) visit(reference)
      dependencies.push({ name, schema: referenced.schema })
    }
    for (const reference of references) visit(reference)
    return { schemaType, schema, dependencies }
  }

  /**
   * Checks that each name stands for one schema, in direct and indirect references alike. {@link sourceOf} would
   * otherwise use the first for all of them. Errors: INVALID_SCHEMA.
   */
  assertReferencesAgree(references: readonly SchemaReference[]): void {
    const firstByName = new Map<string, { readonly reference: SchemaReference; readonly digest: string }>()
    const pending = [...references]
    for (const reference of pending) {
      const referenced = this.#schemas.get(this.version(reference)?.id ?? 0)
      const first = firstByName.get(reference.name)
      if (referenced === undefined || first?.digest === referenced.digest) continue
      if (first !== undefined) {
        const [a, b] = [first.reference, reference].map((each) => `version ${each.version} of '${each.subject}'`)
        throw invalidSchema(`its references use '${reference.name}' for both ${a} and ${b}; make them agree`)
      }
      firstByName.set(reference.name, { reference, digest: referenced.digest })
      pending.push(...referenced.references)
    }
  }

  /** Returns null if there is no such schema. Errors: INVALID_SCHEMA. */
  resolve(key: SchemaKey): SchemaSource | null {
    const id = this.idOf(key)
    return id === null ? null : this.sourceOf(this.#schemas.get(id)!)
  }

  #setSchema(id: number, schema: StoredSchema | null): void {
    const previous = this.#schemas.get(id)
    if (previous !== undefined) this.#index('delete', id, previous)
    if (schema !== null) this.#index('add', id, schema)
    setOrDelete(this.#schemas, id, schema)
  }

  #index(action: 'add' | 'delete', id: number, { digest, guid, references }: StoredSchema): void {
    this.#idsByDigest[action](digest, id)
    this.#idsByGuid[action](guid, id)
    for (const reference of references) this.#idsByReference[action](keyOfVersion(reference), id)
  }

  #setVersion(subject: string, version: number, stored: StoredVersion | null): void {
    const versions = this.#subjects.get(subject) ?? new Map<number, VersionInfo>()
    const previous = versions.get(version)
    if (previous !== undefined) this.#versionsById.delete(previous.id, previous)
    const info = stored === null ? null : { subject, version, id: stored.id, deleted: stored.deleted }
    if (info !== null) this.#versionsById.add(info.id, info)
    setOrDelete(versions, version, info)
    setOrDelete(this.#subjects, subject, versions.size === 0 ? null : versions)
  }
}

/** The bytes that an entry counts against the registry's size limit; 0 for a deletion. */
export function sizeOfEntry(entry: RegistryEntry): number {
  if (entry.value === null) return 0
  if (entry.kind !== 'schema') return ENTRY_OVERHEAD_BYTES + ('subject' in entry ? (entry.subject?.length ?? 0) : 0)
  const { schema, references, metadata } = entry.value
  return ENTRY_OVERHEAD_BYTES + Buffer.byteLength(schema) + JSON.stringify([references, metadata]).length
}

function keyOfVersion({ subject, version }: VersionName): string {
  return `${version} ${subject}`
}

function setOrDelete<Key, Value>(map: Map<Key, Value>, key: Key, value: Value | null): void {
  if (value === null) map.delete(key)
  else map.set(key, value)
}
