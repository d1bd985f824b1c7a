/** Compares the importable content with the destination, and lists the changes and conflicts. It writes nothing. */

import { isDeepStrictEqual } from 'node:util'
import { fallbackOn, mapConcurrently } from '@stratalog/proto'
import { parseSchema, type SchemaDefinition } from '@stratalog/registry'
import type { RegistryMode, SchemaConfig, SchemaRegistryClient } from '@stratalog/registry/client'
import { unlessMissing } from '../open-registry.ts'
import { REQUEST_CONCURRENCY } from '../read-subjects.ts'
import { type Importable, type ImportableVersion, importableMetadata, versionName } from './importable.ts'
import { type Omission, type RegistryContent, readContent } from './registry-content.ts'

export type ImportStep =
  | { readonly action: 'register' | 'delete'; readonly subject: string; readonly schema: ImportableVersion }
  | { readonly action: 'config'; readonly subject: string | null; readonly config: SchemaConfig }
  | { readonly action: 'mode'; readonly subject: string | null; readonly mode: RegistryMode | null }

export interface ImportPlan {
  /** In the order of execution: registrations, soft deletions, configuration, modes. */
  readonly steps: readonly ImportStep[]
  /** The number of versions that the destination already has. */
  readonly existingCount: number
  readonly conflicts: readonly string[]
  readonly omissions: readonly Omission[]
}

export async function planImport(
  source: Importable,
  destination: SchemaRegistryClient,
  signal: AbortSignal,
): Promise<ImportPlan> {
  const subjects = [...source.settings.keys()].filter((subject) => subject !== null)
  const present = await readContent(destination, subjects, signal)
  const presentVersions = [...present.scopes.values()].flatMap(({ versions }) => versions)
  const presentByName = new Map(presentVersions.map((each) => [versionName(each), each]))
  const versions = source.versions.filter(({ subject }) => present.scopes.has(subject))
  const omissions = [...source.omissions, ...present.omissions]
  const conflicts: string[] = []
  const registrations: ImportStep[] = []
  const deletions: ImportStep[] = []
  for (const schema of versions) {
    const { subject, version, id } = schema
    const existing = presentByName.get(versionName(schema))
    if (existing === undefined) registrations.push({ action: 'register', subject, schema })
    else if (existing.id !== id) conflicts.push(`${versionName(schema)} has id ${existing.id} instead of ${id}`)
    if (schema.deleted && !existing?.deleted) deletions.push({ action: 'delete', subject, schema })
    if (schema.deleted || !existing?.deleted) continue
    omissions.push({ subject, version, reason: 'it stays soft-deleted in the destination', isSchemaMissing: false })
  }
  const presentById = new Map(presentVersions.map((each) => [each.id, each]))
  await mapConcurrently(
    [...new Map(versions.map((each) => [each.id, each])).values()],
    REQUEST_CONCURRENCY,
    async (schema) => {
      const { subject, version, id, guid } = schema
      const existing = presentById.get(id) ?? (await unlessMissing(destination.schema(id, { signal })))
      if (existing === null) return
      if (!(await isSameSchema(schema, existing)))
        conflicts.push(`id ${id} (${versionName(schema)}) has another schema`)
      else if (guid && 'guid' in existing && existing.guid !== guid) {
        const reason = `its GUID is not copied, because the destination has schema ${id} with another GUID`
        omissions.push({ subject, version, reason, isSchemaMissing: false })
      }
    },
  )
  return {
    // A version cannot be deleted before those that reference it.
    steps: [...registrations, ...deletions.reverse(), ...settingSteps(source, present)],
    existingCount: versions.length - registrations.length,
    conflicts,
    omissions,
  }
}

async function isSameSchema(source: ImportableVersion, existing: SchemaDefinition): Promise<boolean> {
  const attributesOf = ({ schemaType, references, metadata }: SchemaDefinition): unknown => [
    schemaType,
    references.map(({ name, subject, version }) => [name, subject, version]),
    importableMetadata(metadata),
  ]
  if (!isDeepStrictEqual(attributesOf(source), attributesOf(existing))) return false
  if (existing.schema === source.canonicalText) return true
  const definition = { ...existing, dependencies: source.dependencies }
  return (await parseSchema(definition).catch(fallbackOn('INVALID_SCHEMA', null)))?.text === source.canonicalText
}

function settingSteps(source: Importable, present: RegistryContent): ImportStep[] {
  const configs: ImportStep[] = []
  const modes: ImportStep[] = []
  for (const [subject, { config, mode }] of source.settings) {
    const existing = present.scopes.get(subject)
    if (existing === undefined) continue
    if (config !== null && !isDeepStrictEqual({ ...existing.config, ...config }, existing.config)) {
      configs.push({ action: 'config', subject, config })
    }
    // A subject is left in import mode if an earlier import was killed.
    const isLeftOver = subject !== null && existing.mode === 'IMPORT'
    if (isLeftOver || (mode !== null && mode !== existing.mode)) modes.push({ action: 'mode', subject, mode })
  }
  return [...configs, ...modes]
}
