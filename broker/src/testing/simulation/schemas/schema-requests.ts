/** The requests of simulated registry clients. Each response is recorded as a claim, which the history later checks. */
import { type ErrorName, isStratalogError, StratalogError } from '@stratalog/proto'
import type { CompatibilityLevel, SchemaDefinition, SubjectVersion } from '@stratalog/registry'
import { ANONYMOUS } from '../../../security/principal.ts'
import type { RegistryCaller } from '../../../service/schemas/registry-parts.ts'
import type { SchemaServices } from '../../../service/schemas/schema-services.ts'
import { ClientLink, newConnection } from '../client-link.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { assertInvariant } from '../violation.ts'
import type { World } from '../world.ts'
import { RegistrySnapshot } from './registry-snapshot.ts'
import { signatureOf } from './sample-schemas.ts'
import type { Claim, SchemaHistory } from './schema-history.ts'
import type { SchemaCoverage } from './schema-options.ts'

interface Request<Result> {
  readonly name: string
  readonly send: (services: SchemaServices) => Promise<Result>
  readonly claimOf: (result: Result) => Claim
  /** The errors that are not retriable but may occur. Null if an error claims nothing. */
  readonly rejections?: Partial<Record<ErrorName, Claim | null>>
}

const CALLER: RegistryCaller = {
  principal: ANONYMOUS,
  clientId: 'sim',
  connection: { clientAddress: 'sim:1' },
  signal: new AbortController().signal,
}
const CLIENT_DELAY_MAX_MS = 4
const TIMEOUT_MS = 30_000
const DELETION_REJECTIONS = { SCHEMA_NOT_FOUND: null, SCHEMA_REQUEST_REJECTED: null }

/** Each method resolves with null if the request was rejected or its outcome is unknown. */
export class SchemaRequests {
  readonly #world: World
  readonly #link: ClientLink
  readonly #history: SchemaHistory
  readonly #coverage: SchemaCoverage

  constructor(cluster: SimCluster, history: SchemaHistory, coverage: SchemaCoverage) {
    this.#world = cluster.world
    this.#link = new ClientLink(cluster, cluster.world.random(142), CLIENT_DELAY_MAX_MS)
    this.#history = history
    this.#coverage = coverage
  }

  register(brokerId: number, subject: string, definition: SchemaDefinition): Promise<SubjectVersion | null> {
    const signature = signatureOf(definition)
    const request = { subject, definition, isNormalized: false, isForced: false, id: null, version: null, guid: null }
    const incompatible: Claim = {
      invariant: 'schema-compatible',
      description: 'it is incompatible',
      holdsIn: (snapshot) => !snapshot.accepts(subject, definition.schema),
    }
    return this.#call(brokerId, {
      name: `register "${signature}" under ${subject}`,
      send: ({ writes }) => writes.register(CALLER, request),
      claimOf: ({ id, version }) => {
        this.#coverage.registrations++
        this.#coverage.references += definition.references.length
        this.#history.checkId(id, signature)
        return {
          invariant: 'schema-kept',
          description: `it is version ${version} with id ${id}`,
          holdsIn: (snapshot) => snapshot.liveVersions(subject).some((v) => v.version === version && v.id === id),
        }
      },
      // A referenced version may have been deleted.
      rejections: {
        INCOMPATIBLE_SCHEMA: incompatible,
        ...(definition.references.length > 0 && { INVALID_SCHEMA: null }),
      },
    })
  }

  readSchema(brokerId: number, id: number): Promise<SchemaDefinition | null> {
    const exists = (snapshot: RegistrySnapshot): boolean => snapshot.schema(id) !== undefined
    return this.#call(brokerId, {
      name: `read schema ${id}`,
      send: ({ reads }) => reads.schema(CALLER, id),
      claimOf: (schema) => {
        this.#coverage.reads++
        this.#history.checkId(id, signatureOf(schema))
        return { invariant: 'schema-reads-current', description: 'it exists', holdsIn: exists, mayBeStale: true }
      },
      rejections: {
        SCHEMA_NOT_FOUND: {
          invariant: 'schema-never-denied',
          description: 'it does not exist',
          holdsIn: (snapshot) => !exists(snapshot),
        },
      },
    })
  }

  /** Returns the subject's live versions. */
  async readVersions(brokerId: number, subject: string): Promise<number[] | null> {
    const textOf = (versions: readonly { version: number; id: number }[]): string =>
      versions.map(({ version, id }) => `${version}:${id}`).join()
    const claimOf = (versions: readonly SubjectVersion[]): Claim => ({
      invariant: 'schema-reads-current',
      description: `they are [${textOf(versions)}]`,
      holdsIn: (snapshot) => textOf(snapshot.liveVersions(subject)) === textOf(versions),
    })
    const versions = await this.#call(brokerId, {
      name: `list the versions of ${subject}`,
      send: ({ reads }) => reads.versions(CALLER, subject, 'live'),
      claimOf,
      rejections: { SCHEMA_NOT_FOUND: claimOf([]) },
    })
    return versions?.map(({ version }) => version) ?? null
  }

  /** Returns the broker's whole copy after a catch-up. */
  readCopy(brokerId: number): Promise<RegistrySnapshot | null> {
    return this.#call(brokerId, {
      name: 'read its copy',
      send: async ({ link }) => new RegistrySnapshot().with((await link.current()).entries()),
      claimOf: (copy) => ({
        invariant: 'schema-copies-agree',
        description: `it has ${copy.schemas().length} schemas and ${copy.allVersions().length} versions`,
        holdsIn: (snapshot) => snapshot.equals(copy),
      }),
    })
  }

  /** @param version null deletes the subject. */
  delete(
    brokerId: number,
    subject: string,
    version: number | null,
    isPermanent: boolean,
  ): Promise<readonly number[] | null> {
    return this.#call(brokerId, {
      name: `delete ${version ?? 'all'} of ${subject}${isPermanent ? ' permanently' : ''}`,
      send: async ({ writes }) =>
        version === null
          ? await writes.deleteSubject(CALLER, subject, isPermanent)
          : [await writes.deleteVersion(CALLER, subject, version, isPermanent)],
      claimOf: (versions) => {
        if (isPermanent) this.#coverage.permanentDeletions++
        const isGone = (found: { deleted: boolean } | undefined): boolean =>
          found === undefined || (found.deleted && !isPermanent)
        return {
          invariant: 'schema-kept',
          description: `[${versions}] are deleted`,
          holdsIn: (snapshot) => versions.every((each) => isGone(snapshot.version(subject, each))),
        }
      },
      rejections: DELETION_REJECTIONS,
    })
  }

  async setLevel(brokerId: number, subject: string | null, compatibilityLevel: CompatibilityLevel): Promise<void> {
    await this.#call(brokerId, {
      name: `set the level of ${subject} to ${compatibilityLevel}`,
      send: ({ settings }) => settings.setConfig(CALLER, subject, { compatibilityLevel }),
      claimOf: () => ({
        invariant: 'schema-kept',
        description: 'it is set',
        holdsIn: (snapshot) => snapshot.ownLevel(subject) === compatibilityLevel,
      }),
    })
  }

  async #call<Result>(brokerId: number, request: Request<Result>): Promise<Result | null> {
    const world = this.#world
    const name = `${request.name} (sent to broker ${brokerId} at ${world.now} ms)`
    const record = this.#history.begin()
    const outcome = await this.#exchange(brokerId, request)
    if (outcome === null) return null
    const isError = outcome instanceof StratalogError
    const claim = isError ? this.#claimOfError(name, request, outcome) : request.claimOf(outcome.result)
    const description = `${name}: ${claim?.description ?? (outcome as StratalogError).message}`
    world.addTrace(null, () => description)
    world.hash.add(description.length)
    if (claim !== null) record({ ...claim, description })
    return isError ? null : outcome.result
  }

  #exchange<Result>(
    brokerId: number,
    { send }: Request<Result>,
  ): Promise<{ readonly result: Result } | StratalogError | null> {
    return new Promise((onResponse) =>
      this.#link.call<{ readonly result: Result } | StratalogError>({
        brokerId,
        connection: newConnection(),
        timeoutMs: TIMEOUT_MS,
        handle: (core, respond) => {
          const onError = (error: unknown): void => {
            if (isStratalogError(error)) respond(error)
            else this.#world.violate('core-invariant', String((error as Error).stack), error)
          }
          core.clients.schemas
            .load()
            .then(send)
            .then((result) => respond({ result }), onError)
        },
        onResponse,
      }),
    )
  }

  #claimOfError(name: string, { rejections }: Pick<Request<never>, 'rejections'>, error: StratalogError): Claim | null {
    if (error.retriable) return null
    if (error.code === 'INCOMPATIBLE_SCHEMA') this.#coverage.incompatibleSchemas++
    const claim = rejections?.[error.code]
    assertInvariant(claim !== undefined, 'schema-errors-retriable', () => `${name}: ${error.code}: ${error.message}`)
    return claim
  }
}
