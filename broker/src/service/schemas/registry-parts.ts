/** The components that the registry's client APIs share, and the types of their requests. */
import { StratalogError } from '@stratalog/proto'
import { invalidSchema, type SchemaDefinition, type SchemaReference } from '@stratalog/registry'
import { hasSameMetadata, type RegistryState, type StoredSchema, type VersionInfo } from '@stratalog/registry/state'
import type { AccessCaller } from '../../security/access-control.ts'
import type { RegistryLink } from './registry-link.ts'
import type { SchemaChecks } from './schema-checks.ts'
import type { SchemaOptions } from './schema-options.ts'
import type { SubjectAuthorizer } from './subject-authorizer.ts'

export interface RegistryParts extends Pick<SchemaOptions, 'image' | 'clock' | 'logger' | 'audit'> {
  readonly link: RegistryLink
  readonly authorizer: SubjectAuthorizer
  readonly checks: Pick<SchemaChecks, 'inspect' | 'inspectNextVersion' | 'violations' | 'serialize' | 'resolve'>
}

export interface RegistryCaller extends AccessCaller {
  /** Aborted when the client no longer waits for the response. */
  readonly signal: AbortSignal
}

export type VersionSelector = number | 'latest'

/** A schema that a client has sent. */
export interface SchemaRequest {
  readonly subject: string
  /** A reference with version -1 means the latest version. */
  readonly definition: SchemaDefinition
  /** False leaves it to the subject's configuration. */
  readonly isNormalized: boolean
  /** Skips the compatibility check of a registration. */
  readonly isForced: boolean
  /** This and the next two fields are null unless the client has set them. */
  readonly id: number | null
  readonly version: number | null
  readonly guid: string | null
}

/**
 * Authorizes a request's references, and replaces `latest` by version numbers. Errors: INVALID_SCHEMA.
 * @param allowsDeleted whether a reference may name a soft-deleted version.
 */
export function resolveReferences(
  { authorizer }: RegistryParts,
  caller: RegistryCaller,
  state: RegistryState,
  definition: SchemaDefinition,
  allowsDeleted: boolean,
): SchemaDefinition {
  const references = definition.references.map(({ name, subject, version: requested }): SchemaReference => {
    const version = requested === -1 ? (state.versions(subject).at(-1)?.version ?? requested) : requested
    authorizer.assertVersionReadable(caller, state, { subject, version })
    if (!allowsDeleted && state.version({ subject, version })?.deleted === true) {
      throw invalidSchema(`version ${version} of the referenced subject '${subject}' is deleted`)
    }
    return { name, subject, version }
  })
  return { ...definition, references }
}

/**
 * Finds the latest of `versions` that equals an Avro schema once its references are inlined. Generated classes contain
 * their schema in that form, so serializers send it without references.
 */
export async function findInlinedVersion(
  { checks }: RegistryParts,
  caller: RegistryCaller,
  state: RegistryState,
  versions: readonly VersionInfo[],
  { schema, isNormalized }: { readonly schema: StoredSchema; readonly isNormalized: boolean },
): Promise<VersionInfo | undefined> {
  if (schema.schemaType !== 'AVRO' || schema.references.length > 0) return undefined
  for (const version of versions.toReversed()) {
    if (caller.signal.aborted) throw new StratalogError('CANCELLED')
    // The version may have been deleted during an earlier comparison.
    const stored = state.schema(version.id)
    if (stored?.schemaType !== 'AVRO' || stored.references.length === 0) continue
    if (schema.metadata !== undefined && !hasSameMetadata(stored, schema)) continue
    const text = await checks.resolve(state, version.id, isNormalized)
    if (text === schema.schema && state.schema(version.id) !== undefined) return version
  }
  return undefined
}
