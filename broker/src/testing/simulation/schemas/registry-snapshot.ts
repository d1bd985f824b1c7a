/** The registry after one committed batch. It is built from the log's records, without the registry's state machine. */
import type { CompatibilityLevel } from '@stratalog/registry'
import type { RegistryConfig, RegistryEntry, StoredSchema, VersionInfo } from '@stratalog/registry/state'
import { isCompatible } from './sample-schemas.ts'

export class RegistrySnapshot {
  /** By record key. */
  readonly #entries: ReadonlyMap<string, RegistryEntry>

  constructor(entries: ReadonlyMap<string, RegistryEntry> = new Map()) {
    this.#entries = entries
  }

  /** Returns the snapshot after these entries. */
  with(entries: Iterable<RegistryEntry>): RegistrySnapshot {
    const next = new Map(this.#entries)
    for (const entry of entries) {
      const { value, ...key } = entry
      if (value === null) next.delete(keyText(key))
      else next.set(keyText(key), entry)
    }
    return new RegistrySnapshot(next)
  }

  equals(other: RegistrySnapshot): boolean {
    const hasEntry = ([key, { value }]: [string, RegistryEntry]): boolean =>
      JSON.stringify(other.#entries.get(key)?.value) === JSON.stringify(value)
    return this.#entries.size === other.#entries.size && [...this.#entries].every(hasEntry)
  }

  schema(id: number): StoredSchema | undefined {
    return this.#entries.get(keyText({ kind: 'schema', id }))?.value as StoredSchema | undefined
  }

  schemas(): StoredSchema[] {
    return [...this.#entries.values()].flatMap((entry) => (entry.kind === 'schema' ? entry.value! : []))
  }

  /** The versions of all subjects in ascending order, including soft-deleted ones. */
  allVersions(): VersionInfo[] {
    return [...this.#entries.values()]
      .flatMap((entry) =>
        entry.kind === 'version' ? { subject: entry.subject, version: entry.version, ...entry.value! } : [],
      )
      .sort((a, b) => a.version - b.version)
  }

  liveVersions(subject: string): VersionInfo[] {
    return this.allVersions().filter((each) => each.subject === subject && !each.deleted)
  }

  /** Also finds a soft-deleted version. */
  version(subject: string, version: number): Pick<VersionInfo, 'id' | 'deleted'> | undefined {
    return this.#entries.get(keyText({ kind: 'version', subject, version }))?.value as VersionInfo | undefined
  }

  ownLevel(subject: string | null): CompatibilityLevel | undefined {
    const config = this.#entries.get(keyText({ kind: 'config', subject }))?.value as RegistryConfig | undefined
    return config?.compatibilityLevel
  }

  /** Whether the schema may become the subject's next version. */
  accepts(subject: string, schema: string): boolean {
    const earlier = this.liveVersions(subject).map(({ id }) => this.schema(id)!.schema)
    return isCompatible(schema, earlier, this.ownLevel(subject) ?? this.ownLevel(null) ?? 'BACKWARD')
  }
}

function keyText({ kind, id, subject, version }: Readonly<Record<string, unknown>>): string {
  return `${kind} ${id} ${subject} ${version}`
}
