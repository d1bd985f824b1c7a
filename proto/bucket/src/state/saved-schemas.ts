/** Saves and reads a schema registry as JSON lines, with one entry per line. docs/log-format.md specifies the entries. */
import { messageOf } from '@stratalog/proto'
import { sha256Of } from '../format/manifest-codec.ts'
import { retryIfCorrupt } from '../format/verified-reads.ts'
import type { ObjectStore, RequestOptions } from '../store/object-store.ts'
import { isValidKey, objectCorrupt } from '../store/store-errors.ts'
import { type SchemasFile, type StoredFile, type StoredText, textParts } from './saved-state.ts'

/** The members of `RegistryState` in `@stratalog/registry` that are needed to save it. */
export interface SavableRegistry {
  readonly schemaCount: number
  readonly subjectCount: number
  sortedEntries(): readonly object[]
}

/** A part ends with the first entry that reaches this size. New schemas usually change only the last parts. */
const PART_CHARS = 1024 * 1024

/** Saves the registry as it is at the call. Equal registries have equal parts. Errors: those of `writeFile`. */
export async function saveSchemaFiles(
  registry: SavableRegistry,
  writeFile: (body: Buffer) => Promise<StoredFile>,
): Promise<SchemasFile> {
  const { schemaCount, subjectCount } = registry
  const parts: StoredFile[] = []
  let text = ''
  for (const entry of registry.sortedEntries()) {
    if (text.length >= PART_CHARS) {
      parts.push(await writeFile(Buffer.from(text)))
      text = ''
    }
    text += `${JSON.stringify(entry)}\n`
  }
  parts.push(await writeFile(Buffer.from(text)))
  return schemasFileOf(parts, { schemaCount, subjectCount })
}

/** @param parts not empty. */
export function schemasFileOf(
  [first, ...moreParts]: readonly StoredFile[],
  { schemaCount, subjectCount }: Pick<SchemasFile, 'schemaCount' | 'subjectCount'>,
): SchemasFile {
  return { ...first!, ...(moreParts.length > 0 && { moreParts }), schemaCount, subjectCount }
}

/**
 * Errors: OBJECT_NOT_FOUND, OBJECT_CORRUPT; the store's.
 * @param checkEntry validates a parsed line, and throws if it is invalid.
 */
export async function readSchemaEntries<Entry>(
  store: ObjectStore,
  file: StoredText,
  checkEntry: (json: unknown) => Entry,
  options: RequestOptions = {},
): Promise<Entry[]> {
  const entries: Entry[] = []
  for (const part of textParts(file)) {
    const lines = String(await readSchemaPart(store, part, options)).split('\n')
    try {
      for (const line of lines) if (line !== '') entries.push(checkEntry(JSON.parse(line)))
    } catch (error) {
      throw objectCorrupt(`${store.url}/${part.path}`, messageOf(error))
    }
  }
  return entries
}

/** Errors: as {@link readSchemaEntries}. */
export function readSchemaPart(store: ObjectStore, part: StoredFile, options: RequestOptions): Promise<Buffer> {
  const url = `${store.url}/${part.path}`
  return retryIfCorrupt(async () => {
    if (!isValidKey(part.path)) throw objectCorrupt(url, 'its key is invalid')
    const body = await store.get(part.path, options)
    if (sha256Of(body) !== part.sha256) throw objectCorrupt(url, 'its SHA-256 does not match')
    return body
  })
}
