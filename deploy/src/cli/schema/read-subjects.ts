/** Reads the versions of subjects, using only requests that every registry serves. */
import type { RegistryOptions, SchemaRegistryClient } from '@stratalog/registry/client'
import { forEachConcurrently, REQUESTS_IN_FLIGHT_MAX } from '../backup/for-each-concurrently.ts'
import { unlessMissing } from './open-registry.ts'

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

/** Makes a request for each item, a few at a time, and returns the results in the order of the items. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  request: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  await forEachConcurrently([...items.entries()], REQUESTS_IN_FLIGHT_MAX, async ([index, item]) => {
    results[index] = await request(item)
  })
  return results
}
