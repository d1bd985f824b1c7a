/**
 * Keeps a table's entry in another Iceberg catalog current. The table's own metadata remains the commit point.
 *
 * Invariant: files are swept only after the catalog has dropped the snapshots that need them.
 */
import { CATALOG_DIRECTORY, loadHead, type TableStorage, writeMirroredVersion } from '@stratalog/iceberg'
import { catalogCommit, catalogConflict, registeredMetadata } from '@stratalog/iceberg/write'
import { StratalogError } from '@stratalog/proto'
import type { CatalogClient, TableName } from './catalog-client.ts'

export interface CatalogMirrorParts {
  /** Null if the writer has no catalog. */
  readonly client: Pick<CatalogClient, 'load' | 'register' | 'update'> | null
  readonly table: TableStorage
  readonly topic: string
  /** Returns the value of `table.catalog`. */
  readonly setting: () => string
  readonly signal: AbortSignal
}

const ATTEMPT_COUNT_MAX = 5

export class CatalogMirror {
  readonly #parts: CatalogMirrorParts
  #lastSync: Promise<unknown> = Promise.resolve()
  #mirrored = { setting: '', version: 0 }

  constructor(parts: CatalogMirrorParts) {
    this.#parts = parts
  }

  /** Whether this writer knows that the catalog has that version, or that there is no catalog. */
  has(version: number): boolean {
    const setting = this.#parts.setting()
    return setting === '' || (setting === this.#mirrored.setting && version === this.#mirrored.version)
  }

  /**
   * Gives the catalog a version that is at least as recent as the call.
   * Errors: INVALID_CONFIG; TABLE_MISMATCH after a foreign commit; those of the catalog and the store.
   */
  sync(): Promise<void> {
    const result = this.#lastSync.then(() => this.#sync())
    this.#lastSync = result.catch(() => {})
    return result
  }

  async #sync(): Promise<void> {
    const { client, table, topic } = this.#parts
    const setting = this.#parts.setting()
    this.#mirrored = { setting: '', version: 0 }
    if (setting === '') return
    if (client === null) {
      const hint = 'Use `stratalog table run --catalog URL`, or unset table.catalog. File cleanup is paused until then.'
      throw new StratalogError('INVALID_CONFIG', `${topic} has table.catalog, but this writer has no catalog`, { hint })
    }
    const levels = setting.split('.').map((level) => level.replaceAll('{topic}', topic))
    const name = { namespace: levels.slice(0, -1), name: levels.at(-1)! }
    for (let count = 1; ; count++) {
      const outcome = await this.#attempt(client, name)
      if (typeof outcome === 'number') {
        await writeMirroredVersion(table.store, setting, outcome)
        this.#mirrored = { setting, version: outcome }
        return
      }
      if (count === ATTEMPT_COUNT_MAX) throw outcome
    }
  }

  /** Returns the version that the catalog now has, or the reason for another attempt. */
  async #attempt(client: NonNullable<CatalogMirrorParts['client']>, name: TableName): Promise<number | StratalogError> {
    const { table, signal } = this.#parts
    // In this order, the head is never older than what the catalog has.
    const listed = await client.load(name, signal)
    const head = await loadHead(table.store)
    if (head === null) throw new StratalogError('TABLE_NOT_FOUND', `there is no table at ${table.url}`)
    const { version, metadata } = head
    if (listed === null) {
      // The catalog gets a copy, because the table keeps only its latest metadata files.
      const key = `${CATALOG_DIRECTORY}/00000-${metadata['table-uuid']}.metadata.json`
      await table.store.put(key, Buffer.from(JSON.stringify(registeredMetadata(metadata))))
      return (await client.register(name, `${table.url}/${key}`, signal)) ?? version
    }
    const conflict = catalogConflict(listed, metadata)
    if (conflict !== null) {
      const message = `the catalog's table ${[...name.namespace, name.name].join('.')} ${conflict}`
      const hint =
        'Drop it from the catalog with purgeRequested=false, or choose another table.catalog. The writer then registers the table.'
      throw new StratalogError('TABLE_MISMATCH', message, { hint })
    }
    const commit = catalogCommit(listed, metadata)
    const error = commit && (await client.update(name, commit, signal))
    if (error !== null || !commit?.isPartial) return error ?? version
    return new StratalogError('CATALOG_UNAVAILABLE', 'snapshots expire faster than the catalog takes commits')
  }
}
