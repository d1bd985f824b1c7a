/** Reads the versions of subjects, using only requests that every registry serves. */
import type { RegistryOptions, SchemaRegistryClient } from '@stratalog/registry/client'
import { unlessMissing } from './open-registry.ts'

/** Maximum number of concurrent requests to a registry. */
export const REQUEST_CONCURRENCY = 8

export interface VersionState {
  readonly version: number
  /** Whether the version is soft-deleted. */
  readonly deleted: boolean
}

/** Returns the versions in ascending order. Errors: SCHEMA_NOT_FOUND if there are none. */
export async function readVersions(
  registry: SchemaRegistryClient,
  subject: string,
  { deleted, signal }: RegistryOptions<'deleted'>,
): Promise<VersionState[]> {
  // In this order, a version that is registered between the requests is not mistaken for a deleted one.
  const all = await registry.versions(subject, { deleted, signal })
  const live = new Set(deleted ? await unlessMissing(registry.versions(subject, { signal })) : all)
  return all.sort((a, b) => a - b).map((version) => ({ version, deleted: !live.has(version) }))
}
