/**
 * The environment variables that configure access to a cluster. They are used or ignored together. A client with
 * explicit `bootstrap` addresses ignores all of them, so the credentials are never sent to a different cluster.
 */
import { readFileSync } from 'node:fs'
import { messageOf, StratalogError } from '@stratalog/proto'
import type { Credentials, CredentialsProvider } from './security/login.ts'
import type { TlsOptions } from './security/tls.ts'

export interface ClusterAccess {
  readonly bootstrap?: string
  readonly tls?: boolean | TlsOptions
  readonly auth?: Credentials | CredentialsProvider
}

type Environment = Readonly<Record<string, string | undefined>>

/** The value of STRATALOG_TLS_CA that selects Node's default CAs. */
const SYSTEM_CA = 'system'
/** The value of STRATALOG_TLS_CA that stands for `tls: false`. */
const NO_TLS = 'none'

/**
 * Builds client options from the environment. Files are read immediately, except for the token file, which is read
 * whenever a new token is needed. Errors: INVALID_CONFIG naming the variable.
 */
export function accessFromEnvironment(environment: Environment): ClusterAccess {
  const { STRATALOG_BOOTSTRAP: bootstrap, STRATALOG_TLS_SERVER_NAME: serverName } = environment
  const [ca, cert, key] = ['CA', 'CERT', 'KEY'].map((name) => pemOf(`STRATALOG_TLS_${name}`, environment))
  if (ca === NO_TLS && (cert || key || serverName))
    throw new StratalogError(
      'INVALID_CONFIG',
      `the CA is ${NO_TLS}, which turns TLS off, but other TLS settings are set`,
    )
  const tls = {
    ...(ca && ca !== SYSTEM_CA ? { ca } : {}),
    ...(cert ? { cert } : {}),
    ...(key ? { key } : {}),
    ...(serverName ? { serverName } : {}),
  }
  const auth = credentialsOf(environment)
  return {
    ...(bootstrap ? { bootstrap } : {}),
    ...(ca || cert || key || serverName ? { tls: ca === NO_TLS ? false : tls } : {}),
    ...(auth === null ? {} : { auth }),
  }
}

/** Returns the variable's PEM text. Its value is either the text itself or the path of a file that contains it. */
function pemOf(variable: string, environment: Environment): string | undefined {
  const value = environment[variable]
  return !value || value === SYSTEM_CA || value === NO_TLS || value.includes('-----BEGIN')
    ? value
    : readVariableFile(variable, value)
}

function credentialsOf(environment: Environment): Credentials | CredentialsProvider | null {
  const {
    STRATALOG_USER: user,
    STRATALOG_PASSWORD: password,
    STRATALOG_PASSWORD_FILE: passwordFile,
    STRATALOG_TOKEN: token,
    STRATALOG_TOKEN_FILE: tokenFile,
  } = environment
  if (tokenFile) return () => ({ token: readVariableFile('STRATALOG_TOKEN_FILE', tokenFile).trim() })
  if (token) return { token }
  if (!user) return null
  if (password) return { user, password }
  if (passwordFile) {
    return { user, password: readVariableFile('STRATALOG_PASSWORD_FILE', passwordFile).replace(/\r?\n$/, '') }
  }
  throw new StratalogError(
    'INVALID_CONFIG',
    `environment variable STRATALOG_USER is ${user}, but there is no password`,
    {
      hint: 'Set STRATALOG_PASSWORD_FILE to the path of a file with the password, or STRATALOG_PASSWORD.',
    },
  )
}

function readVariableFile(variable: string, path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    const text = `the file of ${variable} cannot be read: ${messageOf(cause)}`
    throw new StratalogError('INVALID_CONFIG', text, { cause })
  }
}
