/**
 * Resolves the CLI's connection settings and credentials. Precedence: options, the `--profile` file, environment
 * variables, then the STRATALOG_PROFILE file, which `--profile` replaces. If none specifies a cluster or a profile, the
 * default from `stratalog profile use` applies.
 *
 * Address, TLS and credentials are each taken as a whole from one source, so a user is never paired with another
 * source's password.
 */
import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { accessFromEnvironment, type ClusterAccess } from '@stratalog/client'
import { readUserFile, usageError } from '../../diagnostics/command-error.ts'
import { ProfileStore } from '../profile/profile-store.ts'

export interface AccessOptions {
  readonly bootstrap?: string
  readonly profile?: string
  readonly tlsCa?: string
  readonly tlsCert?: string
  readonly tlsKey?: string
  /** The user name. */
  readonly login?: string
  readonly passwordFile?: string
  readonly tokenFile?: string
}

type Variables = Readonly<Record<string, string | undefined>>

const TLS_VARIABLES = ['STRATALOG_TLS_CA', 'STRATALOG_TLS_CERT', 'STRATALOG_TLS_KEY', 'STRATALOG_TLS_SERVER_NAME']
const CREDENTIAL_VARIABLES = [
  'STRATALOG_USER',
  'STRATALOG_PASSWORD',
  'STRATALOG_PASSWORD_FILE',
  'STRATALOG_TOKEN',
  'STRATALOG_TOKEN_FILE',
]
const PATH_VARIABLES = [...TLS_VARIABLES.slice(0, 3), 'STRATALOG_PASSWORD_FILE', 'STRATALOG_TOKEN_FILE']

/** Resolves the address, TLS settings and credentials to use. Errors: `FILE_NOT_FOUND`, `USAGE`, INVALID_CONFIG. */
export function resolveClusterAccess(options: AccessOptions, environment: Variables): ClusterAccess {
  // Two profiles are never merged, because a certificate-only profile would then get the other one's password.
  const environmentProfile = options.profile === undefined ? environment['STRATALOG_PROFILE'] : undefined
  const profiles = new ProfileStore(environment)
  const sources = [
    fromOptions(options),
    ...(options.profile === undefined ? [] : [readProfile(options.profile, profiles)]),
    environment,
    ...(environmentProfile ? [readProfile(environmentProfile, profiles)] : []),
  ]
  const isClusterSpecified =
    options.profile !== undefined || environmentProfile || sources.some((each) => each['STRATALOG_BOOTSTRAP'])
  const activeProfile = isClusterSpecified ? null : profiles.defaultProfile
  // The active profile applies only if no cluster is specified, so that its credentials never go to another cluster.
  if (activeProfile !== null) sources.push(readProfile(profiles.pathOf(activeProfile), profiles))
  return accessFromEnvironment(mergeSources(sources))
}

/**
 * Converts the options, and the profile that `--profile` names, to `STRATALOG_*` environment variables with absolute
 * file paths. Errors: `FILE_NOT_FOUND`, `USAGE`.
 */
export function toEnvironmentVariables(options: AccessOptions): Variables {
  const optionVariables = withAbsolutePaths(fromOptions(options), process.cwd())
  if (options.profile === undefined) return mergeSources([optionVariables])
  return mergeSources([optionVariables, readProfile(options.profile, new ProfileStore(process.env))])
}

/** Takes each group of variables from the first source that sets it. */
function mergeSources(sources: readonly Variables[]): Variables {
  const groups = [['STRATALOG_BOOTSTRAP'], TLS_VARIABLES, CREDENTIAL_VARIABLES]
  const found = groups.flatMap((names) => {
    const source = sources.find((each) => names.some((name) => each[name])) ?? {}
    return names.map((name) => [name, source[name]] as const)
  })
  return Object.fromEntries(found)
}

function fromOptions(options: AccessOptions): Variables {
  const { bootstrap, tlsCa, tlsCert, tlsKey, login, passwordFile, tokenFile } = options
  if ((login === undefined) !== (passwordFile === undefined)) {
    throw usageError('--login and --password-file must be used together', 'give --login USER --password-file FILE')
  }
  return {
    STRATALOG_BOOTSTRAP: bootstrap,
    STRATALOG_TLS_CA: tlsCa,
    STRATALOG_TLS_CERT: tlsCert,
    STRATALOG_TLS_KEY: tlsKey,
    STRATALOG_USER: login,
    STRATALOG_PASSWORD_FILE: passwordFile,
    STRATALOG_TOKEN_FILE: tokenFile,
  }
}

/**
 * Reads a profile; paths in it are relative to its file.
 * @param pathOrName the path of a file, or else a profile name.
 */
function readProfile(pathOrName: string, profiles: ProfileStore): Variables {
  const path = profiles.has(pathOrName) && !isFile(pathOrName) ? profiles.pathOf(pathOrName) : pathOrName
  return withAbsolutePaths(parseEnv(readUserFile(path).toString()), dirname(path))
}

/** A pipe counts as a file. */
function isFile(path: string): boolean {
  try {
    return !statSync(path).isDirectory()
  } catch {
    return false
  }
}

function withAbsolutePaths(variables: Variables, directory: string): Variables {
  const paths = PATH_VARIABLES.flatMap((name) => {
    const value = variables[name]
    return !value || value === 'system' || value === 'none' || value.includes('-----BEGIN')
      ? []
      : [[name, resolve(directory, value)]]
  })
  return { ...variables, ...Object.fromEntries(paths) }
}
