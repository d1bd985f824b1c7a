/** Selects the part of a registry's content that can be imported, and lists the rest. */
import { isStratalogError } from '@stratalog/proto'
import { isJsonObject } from '@stratalog/proto/exact-json'
import { parseSchema, type SchemaMetadata, type SchemaSource, type SubjectVersion } from '@stratalog/registry'
import type { RegistryMode, SchemaConfig } from '@stratalog/registry/client'
import type { Omission, RegistryContent, Scope } from './registry-content.ts'

export interface ImportableVersion extends SubjectVersion {
  /** The schemas that it references, directly or indirectly. */
  readonly dependencies: SchemaSource['dependencies']
  /** The text without formatting, by which it is compared with the destination's schemas. */
  readonly canonicalText: string
}

export interface Importable {
  /** Each version follows those that it references. */
  readonly versions: readonly ImportableVersion[]
  readonly settings: ReadonlyMap<string | null, Omit<Scope, 'versions'>>
  readonly omissions: readonly Omission[]
}

type ReportOmission = (reason: string) => void

export function versionName({ subject, version }: Pick<SubjectVersion, 'subject' | 'version'>): string {
  return `version ${version} of ${subject}`
}

export async function selectImportable(content: RegistryContent, signal: AbortSignal): Promise<Importable> {
  const omissions = [...content.omissions]
  const settings = new Map<string | null, Omit<Scope, 'versions'>>()
  for (const [subject, { config, mode }] of content.scopes) {
    const omit = (reason: string): void =>
      void omissions.push({ subject, version: null, reason, isSchemaMissing: false })
    settings.set(subject, { config: importableConfig(config, omit), mode: importableMode(mode, omit) })
  }
  const all = [...content.scopes.values()].flatMap(({ versions }) => versions)
  const byName = new Map(all.map((each) => [versionName(each), each]))
  /** Null for a version that is omitted, or whose references are being visited. */
  const visited = new Map<SubjectVersion, ImportableVersion | null>()
  const versions: ImportableVersion[] = []
  const visit = async (found: SubjectVersion): Promise<ImportableVersion | null> => {
    if (visited.has(found)) return visited.get(found)!
    visited.set(found, null)
    signal.throwIfAborted()
    const omit = (reason: string, isSchemaMissing = false): null => {
      omissions.push({ subject: found.subject, version: found.version, reason, isSchemaMissing })
      return null
    }
    const dependencies = new Map<string, SchemaSource['dependencies'][number]>()
    for (const reference of found.references) {
      const target = byName.get(versionName(reference))
      const referenced = target === undefined ? null : await visit(target)
      if (referenced === null) return omit(`it references ${versionName(reference)}, which cannot be imported`, true)
      for (const each of [...referenced.dependencies, { name: reference.name, schema: referenced.schema }]) {
        if (!dependencies.has(each.name)) dependencies.set(each.name, each)
      }
    }
    const importable = await importableVersion(found, [...dependencies.values()], omit).catch((error: unknown) => {
      if (isStratalogError(error, 'INVALID_SCHEMA')) return omit(error.message, true)
      throw error
    })
    visited.set(found, importable)
    if (importable !== null) versions.push(importable)
    return importable
  }
  for (const each of all) await visit(each)
  return { versions, settings, omissions }
}

/** Returns the tags and the properties that are not sensitive; undefined if there are none. */
export function importableMetadata(metadata: SchemaMetadata | undefined): SchemaMetadata | undefined {
  const { tags, properties, sensitive } = metadata ?? {}
  const hidden: readonly unknown[] = Array.isArray(sensitive) ? sensitive : []
  const visible = Object.entries(isJsonObject(properties) ? properties : {}).filter(([name]) => !hidden.includes(name))
  const kept = Object.entries({ tags, properties: Object.fromEntries(visible) }).filter(([, value]) => isSet(value))
  return kept.length === 0 ? undefined : Object.fromEntries(kept)
}

/** Errors: INVALID_SCHEMA. */
async function importableVersion(
  found: SubjectVersion,
  dependencies: SchemaSource['dependencies'],
  omit: ReportOmission,
): Promise<ImportableVersion> {
  const { text: canonicalText } = await parseSchema({ ...found, dependencies })
  if ('ruleSet' in found && isSet(found.ruleSet)) omit('its rule set is not supported; the schema is copied without it')
  if (isSet(found.metadata?.['sensitive']))
    omit('its sensitive metadata is not copied, because it would not be encrypted')
  return { ...found, metadata: importableMetadata(found.metadata), dependencies, canonicalText }
}

function importableConfig(config: SchemaConfig | null, omit: ReportOmission): SchemaConfig | null {
  const { compatibilityLevel, normalize, validateNewSchemas, ...others } = config ?? {}
  for (const [name, value] of Object.entries(others)) {
    if (isSet(value)) omit(`its setting ${name} is not supported`)
  }
  const kept = {
    ...(compatibilityLevel && { compatibilityLevel }),
    ...(typeof normalize === 'boolean' && { normalize }),
    ...(typeof validateNewSchemas === 'boolean' && { validateNewSchemas }),
  }
  return Object.keys(kept).length === 0 ? null : kept
}

function importableMode(mode: RegistryMode | null, omit: ReportOmission): RegistryMode | null {
  if (mode === null || mode === 'READWRITE' || mode === 'READONLY' || mode === 'READONLY_OVERRIDE') return mode
  omit(`its mode ${mode} is not copied`)
  return null
}

/** Registries return false, null or an empty object for the features that are not in use. */
function isSet(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > 0
  return isJsonObject(value) ? Object.values(value).some((each) => each === '' || isSet(each)) : Boolean(value)
}
