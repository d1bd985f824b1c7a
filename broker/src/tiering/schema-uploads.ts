/**
 * Follows the schema registry for the cluster manifest, during one epoch of the active controller. Nothing is loaded or
 * requested until the registry is in use.
 *
 * Invariant: writing a manifest never waits for the registry. While that is unavailable, the manifest keeps the last
 * known schemas, and has an omission.
 */
import {
  type ClusterState,
  type EarlierFiles,
  type Omission,
  type SavableRegistry,
  type SchemasFile,
  saveSchemaFiles,
  type WriteFile,
} from '@stratalog/bucket'
import { InvariantError, isStratalogError } from '@stratalog/proto'
import { withAbort } from '@stratalog/proto/waiting'
import { sleepOn } from '../runtime/clock.ts'
import type { SharedTiering } from './shared-tiering.ts'
import type { SchemaLink } from './tiering-types.ts'

const ACTIVITY = 'saving the schemas'
const POLL_INTERVAL_MS = 1000
/** How long the first catch-up may postpone a manifest, which would otherwise have to be written twice. */
const FIRST_CATCH_UP_MS = 2000
const NO_SCHEMAS: SavableRegistry = { schemaCount: 0, subjectCount: 0, sortedEntries: () => [] }
const REGISTRY_UNAVAILABLE: Omission = {
  code: 'INCOMPLETE',
  topicId: null,
  part: 'schemas',
  message: 'the schema registry was unavailable, so its latest changes may be missing',
  hint: 'records with a schema id that is missing cannot be decoded; import those schemas with their ids',
}

export class SchemaUploads {
  readonly #shared: SharedTiering
  /** Null until a catch-up has succeeded in this epoch. An older copy could lack schemas that the bucket has. */
  #link: SchemaLink | null = null
  /** Whether the last catch-up succeeded. */
  #isCurrent = false
  /** The revision is null for schemas that were copied from an earlier controller's manifest. */
  #written: { readonly revision: object | null; readonly file: SchemasFile } | null = null
  /** Both are in monotonic time. */
  #firstPollAtMs: number | null = null
  #pollAtMs = 0

  constructor(shared: SharedTiering) {
    this.#shared = shared
  }

  /** Changes whenever the result of {@link collect} may. */
  get revision(): object | null {
    return this.#isCurrent ? this.#link!.revision : null
  }

  /** Whether the first catch-up is expected to complete shortly. */
  get isLoading(): boolean {
    if (this.#link !== null || this.#firstPollAtMs === null) return false
    return this.#shared.host.clock.monotonicMs() < this.#firstPollAtMs + FIRST_CATCH_UP_MS
  }

  get isPollDue(): boolean {
    const { schemas, clock } = this.#shared.host
    return schemas().isInUse && clock.monotonicMs() >= this.#pollAtMs
  }

  /** Starts a catch-up in the background. */
  poll(): void {
    const { host, track } = this.#shared
    this.#firstPollAtMs ??= host.clock.monotonicMs()
    this.#pollAtMs = Number.POSITIVE_INFINITY
    void track(
      this.catchUp().then(() => {
        this.#pollAtMs = host.clock.monotonicMs() + POLL_INTERVAL_MS
      }),
    )
  }

  /** Fetches the registry's changes. Never rejects. @returns the error; null after a success. */
  async catchUp(): Promise<unknown> {
    const { host, signal } = this.#shared
    if (!host.schemas().isInUse) return null
    try {
      const { link } = await host.schemas().load()
      await withAbort(link.current(), signal, 'SHUTTING_DOWN')
      this.#link = link
      this.#isCurrent = true
      this.#shared.problems.record(ACTIVITY, null)
      return null
    } catch (error) {
      this.#isCurrent = false
      const isStartingOrStopping = signal.aborted || isStratalogError(error, 'LEADER_NOT_AVAILABLE')
      if (error instanceof InvariantError) host.onFatal(error)
      else if (!isStartingOrStopping) this.#shared.problems.record(ACTIVITY, error)
      return error
    }
  }

  /** Stores the schemas as of the last catch-up, unless the previous manifest has them. Errors: the bucket's. */
  async collect(writeFile: WriteFile, earlier: EarlierFiles): Promise<Pick<ClusterState, 'schemas' | 'omissions'>> {
    if (!this.#shared.host.schemas().isInUse) return { omissions: [] }
    const omissions = this.#isCurrent ? [] : [REGISTRY_UNAVAILABLE]
    const revision = this.#link?.revision ?? null
    if (this.#written?.revision !== revision || !earlier.keep(this.#written.file)) {
      this.#written = { revision, file: await this.#write(writeFile, earlier) }
    }
    return { schemas: this.#written.file, omissions }
  }

  async #write(writeFile: WriteFile, earlier: EarlierFiles): Promise<SchemasFile> {
    // Even an empty file shows a restore that the cluster has issued ids.
    if (this.#link === null) return (await earlier.copySchemas()) ?? (await saveSchemaFiles(NO_SCHEMAS, writeFile))
    const { host, signal } = this.#shared
    return await saveSchemaFiles(this.#link.state, async (body) => {
      // An unchanged part needs no request, so without this pause a large registry would block the event loop.
      await withAbort(sleepOn(host.clock, 0), signal, 'SHUTTING_DOWN')
      return await writeFile(body)
    })
  }
}
