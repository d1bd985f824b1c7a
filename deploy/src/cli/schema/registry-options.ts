/** Options that select another schema registry than the cluster's own, and that turn decoding off. */
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { Command } from 'commander'
import { readUserFile, usageError } from '../../diagnostics/command-error.ts'
import { withOptionGroup } from '../commands/shared-options.ts'

export interface RegistryFlags {
  readonly schemaRegistry?: string | undefined
  readonly schemaRegistryCa?: string | undefined
  readonly schemaRegistryTokenFile?: string | undefined
}

export interface DecodeFlags extends RegistryFlags {
  /** False with `--no-decode`. */
  readonly decode: boolean
}

/** A registry's address, and where its secrets are. */
export interface RegistryAccess {
  readonly url: string
  readonly caFile?: string | undefined
  readonly token?: string | undefined
  /** Takes precedence over `token`. */
  readonly tokenFile?: string | undefined
}

type Variables = Readonly<Record<string, string | undefined>>

export function withRegistryOptions(command: Command): Command {
  return withOptionGroup(command, 'Options for another schema registry:', [
    ['--schema-registry <url>', "use this registry instead of the cluster's (or STRATALOG_SCHEMA_REGISTRY)"],
    ['--schema-registry-ca <file>', "the registry's CA certificate"],
    ['--schema-registry-token-file <file>', 'file containing a bearer token for the registry'],
  ])
}

/** Adds `--no-decode` and the registry options. */
export function withDecodeOptions(command: Command): Command {
  return withRegistryOptions(command.option('--no-decode', 'do not decode keys and values that have a schema id'))
}

/**
 * Returns null if the cluster's own registry is to be used. Options take precedence over environment variables.
 * Errors: `USAGE`, `FILE_NOT_FOUND`, `FILE_UNREADABLE`.
 */
export function resolveSchemaRegistry(
  flags: RegistryFlags,
  environment: Variables = process.env,
): SchemaRegistryOptions | null {
  const environmentUrl = environment['STRATALOG_SCHEMA_REGISTRY'] || undefined
  const url = flags.schemaRegistry ?? environmentUrl
  if (!url) {
    if (flags.schemaRegistryCa === undefined && flags.schemaRegistryTokenFile === undefined) return null
    throw usageError(
      '--schema-registry-ca and --schema-registry-token-file require --schema-registry',
      "give --schema-registry URL; the cluster's own registry uses the cluster's credentials",
    )
  }
  // The token of the registry that the environment names is never sent to another one.
  const variables = environmentUrl === undefined || environmentUrl === url ? environment : {}
  return readRegistryAccess({
    url,
    caFile: flags.schemaRegistryCa ?? variables['STRATALOG_SCHEMA_REGISTRY_CA'],
    token: variables['STRATALOG_SCHEMA_REGISTRY_TOKEN'],
    tokenFile: flags.schemaRegistryTokenFile ?? variables['STRATALOG_SCHEMA_REGISTRY_TOKEN_FILE'],
  })
}

/** Reads the files. Errors: `FILE_NOT_FOUND`, `FILE_UNREADABLE`. */
export function readRegistryAccess({ url, caFile, token, tokenFile }: RegistryAccess): SchemaRegistryOptions {
  const bearerToken = tokenFile ? readUserFile(tokenFile).toString().trim() : token || undefined
  return {
    url,
    ...(bearerToken === undefined ? {} : { auth: { token: bearerToken } }),
    ...(caFile ? { tls: { ca: readUserFile(caFile).toString() } } : {}),
  }
}
