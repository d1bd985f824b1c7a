/** The sources of S3 credentials; see `S3Options.credentials`. */
import { readFile } from 'node:fs/promises'
import { messageOf, StratalogError } from '@stratalog/proto'
import type { Environment } from './bucket-location.ts'

export interface S3Credentials {
  readonly accessKeyId: string
  readonly secretAccessKey: string
  readonly sessionToken?: string
  readonly expiration?: Date
}

/** A credentials file is read again after this time, so that keys can be rotated without a restart. */
const FILE_REREAD_MS = 10_000
/** The SDK refreshes credentials this long before their expiration. */
const SDK_REFRESH_MARGIN_MS = 300_000

/**
 * Returns a provider for the SDK, or null if the SDK's own chain is to be used.
 * Errors of the provider: INVALID_CONFIG.
 */
export function credentialsProvider(source: string, env: Environment): (() => Promise<S3Credentials>) | null {
  if (source === 'aws') return null
  return source === 'env'
    ? async () => credentialsInEnvironment(env)
    : () => credentialsInFile(source.slice('file:'.length))
}

function credentialsInEnvironment(env: Environment): S3Credentials {
  const credentials = credentialsOf((name) => env[name.toUpperCase()])
  if (credentials !== null) return credentials
  throw invalidCredentials('there are no S3 credentials: AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY is not set')
}

async function credentialsInFile(path: string): Promise<S3Credentials> {
  const text = await readFile(path, 'utf8').catch((error: unknown) => {
    throw invalidCredentials(`the S3 credentials file cannot be read: ${messageOf(error)}`)
  })
  const values = defaultProfileOf(text)
  const credentials = credentialsOf((name) => values.get(name))
  if (credentials === null) {
    throw invalidCredentials(`the default profile in ${path} lacks aws_access_key_id or aws_secret_access_key`)
  }
  return { ...credentials, expiration: new Date(Date.now() + SDK_REFRESH_MARGIN_MS + FILE_REREAD_MS) }
}

/** Returns the values in the `[default]` section and before any section, by lowercase name. */
function defaultProfileOf(text: string): Map<string, string> {
  const values = new Map<string, string>()
  let section = 'default'
  for (const line of text.split('\n').map((each) => each.trim())) {
    section = /^\[(.*)\]$/.exec(line)?.[1]?.trim() ?? section
    const [, name, value] = /^(\w+)\s*=\s*(.*)$/.exec(line) ?? []
    if (section === 'default' && name !== undefined) values.set(name.toLowerCase(), value!)
  }
  return values
}

function credentialsOf(lookUp: (name: string) => string | undefined): S3Credentials | null {
  const read = (name: string): string => {
    // A secret that was created from a file often ends in a newline.
    const value = lookUp(name)?.trim() ?? ''
    if (/[^ -~]/.test(value)) throw invalidCredentials(`the S3 credential ${name} must be printable ASCII`)
    return value
  }
  const accessKeyId = read('aws_access_key_id')
  const secretAccessKey = read('aws_secret_access_key')
  const sessionToken = read('aws_session_token')
  if (!accessKeyId || !secretAccessKey) return null
  return sessionToken ? { accessKeyId, secretAccessKey, sessionToken } : { accessKeyId, secretAccessKey }
}

function invalidCredentials(message: string): StratalogError {
  const hint = 'Set the keys, or choose another source of credentials: env, file:PATH, or aws for profiles and roles.'
  return new StratalogError('INVALID_CONFIG', message, { hint, metadata: { field: 'credentials' } })
}
