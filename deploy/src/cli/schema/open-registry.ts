/** Opens the schema registry that a command's options select: the cluster's own, or another one. */
import type { Client } from '@stratalog/client'
import { isStratalogError } from '@stratalog/proto'
import { connectSchemaRegistry, type SchemaRegistryClient } from '@stratalog/registry/client'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { type RegistryFlags, resolveSchemaRegistry } from './registry-options.ts'

export type RegistryCommandOptions<Switch extends string = never> = ClusterOptions<Switch> & RegistryFlags

/** Returns null if the cluster's own registry is to be used. Errors: `USAGE`, INVALID_CONFIG, file errors. */
export function foreignRegistry(options: RegistryCommandOptions): SchemaRegistryClient | null {
  const access = resolveSchemaRegistry(options)
  return access === null ? null : connectSchemaRegistry(access, options.timeout)
}

/** @param action receives the cluster's client too, or null with another registry, which needs no cluster. */
export async function withRegistry<Result>(
  options: RegistryCommandOptions,
  action: (registry: SchemaRegistryClient, client: Client | null) => Promise<Result>,
): Promise<Result> {
  const foreign = foreignRegistry(options)
  if (foreign !== null) return await action(foreign, null)
  return await withClient(options, (client) => action(client.schemas, client))
}

/** Resolves with null if the subject, version, schema or setting does not exist. */
export async function unlessMissing<Result>(request: Promise<Result>): Promise<Result | null> {
  try {
    return await request
  } catch (error) {
    if (isStratalogError(error) && error.metadata['registryCode']?.startsWith('404')) return null
    throw error
  }
}
