/** Parses and validates the URL of a bucket: `s3://BUCKET/PREFIX` or `file:///DIRECTORY`. */
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  assertDefaultRequestStyle,
  assertVirtualHostable,
  parseRequestStyle,
  REQUEST_STYLE_OPTIONS,
  type RequestStyle,
  type RequestStyleOptions,
} from './s3-request-style.ts'
import { invalidOption, isValidKey } from './store-errors.ts'

/** How to reach an S3 store. URL parameters take precedence over the three options below; empty values are ignored. */
export interface S3Options extends RequestStyleOptions {
  /** The store's `http://` or `https://` address. Default: `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL`, or Amazon S3. */
  readonly endpoint?: string | undefined
  /** Default: `AWS_REGION`, `AWS_DEFAULT_REGION`, or `us-east-1`. */
  readonly region?: string | undefined
  /**
   * `env` (default): `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and `AWS_SESSION_TOKEN`. `file:PATH`: the `default`
   * profile of an AWS credentials file. `aws`: the AWS SDK's provider chain, which includes roles.
   */
  readonly credentials?: string | undefined
}

export interface DirectoryLocation {
  readonly kind: 'directory'
  /** Absolute. */
  readonly path: string
}

export interface S3Location extends RequestStyle {
  readonly kind: 's3'
  readonly bucket: string
  /** Empty, or ends in `/`. */
  readonly prefix: string
  /** Null for Amazon S3. */
  readonly endpoint: string | null
  readonly region: string
  readonly credentials: string
}

/** Plain JSON without secrets, so that it can be sent to a worker thread. */
export type BucketLocation = DirectoryLocation | S3Location

export type Environment = Readonly<Record<string, string | undefined>>

const PARAMETERS: readonly string[] = ['endpoint', 'region', 'credentials', ...REQUEST_STYLE_OPTIONS]
const BUCKET_NAME = /^[a-zA-Z0-9][a-zA-Z0-9._-]{1,254}$/
const DOT_SEGMENT = /^[^?]*\/(\.|%2e){1,2}([/?]|$)/i
const URL_HINT = 'Use s3://BUCKET/PREFIX or file:///DIRECTORY.'

/** Whether the text has a URL scheme, supported or not, and so is not a path. */
export function isUrl(text: string): boolean {
  return /^([a-z][a-z0-9+.-]+:\/\/|(s3|file):\/)/i.test(text)
}

/** Like {@link parseBucketUrl}, but also accepts the path of a directory. */
export function parsePathOrUrl(text: string, options: S3Options = {}, env: Environment = process.env): BucketLocation {
  if (isUrl(text)) return parseBucketUrl(text, options, env)
  assertDefaultRequestStyle(options)
  return { kind: 'directory', path: resolve(text) }
}

/** Errors: INVALID_CONFIG, whose `field` is `url` or the name of an option. */
export function parseBucketUrl(text: string, options: S3Options = {}, env: Environment = process.env): BucketLocation {
  // The URL is not quoted in this error, because it contains a secret.
  if (/^[^/]*\/\/[^/]*@|^[^/]*\/\/[^/]*:[^?]*@|^[^/:]+:[^/][^?]*@/.test(text)) {
    throw invalidOption(
      'url',
      'a bucket URL must not contain credentials',
      'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
    )
  }
  const url = URL.parse(text)
  const reject = (reason: string, hint = URL_HINT): never => {
    throw invalidOption(
      'url',
      `invalid bucket URL ${JSON.stringify(text.split('?')[0]!.slice(0, 200))}: ${reason}`,
      hint,
    )
  }
  if (url === null) return reject('it is not a URL')
  if (url.hash !== '') return reject('it has a fragment')
  // URL parsing would resolve these segments silently. In S3 they are part of the key.
  if (url.protocol === 's3:' && DOT_SEGMENT.test(text)) return reject('its prefix has a segment . or ..')
  if (url.protocol === 's3:') return s3LocationOf(url, options, env, reject)
  if (url.protocol !== 'file:') {
    const hint = `${URL_HINT} The address of an S3-compatible store is its endpoint.`
    return reject(`the scheme ${url.protocol.slice(0, -1)} is not supported`, hint)
  }
  if (url.host !== '' || !/^file:\//i.test(text)) return reject('the path must be absolute, as in file:///mnt/history')
  if (url.search !== '') return reject('a directory has no parameters')
  assertDefaultRequestStyle(options)
  try {
    return { kind: 'directory', path: resolve(fileURLToPath(url)) }
  } catch {
    return reject('it has an invalid percent-encoding')
  }
}

function s3LocationOf(url: URL, options: S3Options, env: Environment, reject: (reason: string) => never): S3Location {
  if (url.port !== '') reject('it has a port, which belongs in the endpoint')
  if (!BUCKET_NAME.test(url.host)) reject('a bucket name has 2 to 255 letters, digits, dots, hyphens or underscores')
  const unknown = [...url.searchParams.keys()].find((name) => !PARAMETERS.includes(name))
  if (unknown !== undefined) reject(`it has the parameter ${unknown}; allowed are ${PARAMETERS.join(', ')}`)
  const repeated = PARAMETERS.find((name) => url.searchParams.getAll(name).length > 1)
  if (repeated !== undefined) reject(`it has the parameter ${repeated} twice`)
  const path = decodePath(url.pathname)?.replace(/^\/|\/+$/g, '') ?? reject('it has an invalid percent-encoding')
  if (path !== '' && !isValidKey(path)) reject('its prefix has an empty segment or a backslash')
  const option = (name: keyof S3Options): string | undefined => url.searchParams.get(name) || options[name] || undefined
  const endpoint = option('endpoint') ?? (env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || null)
  const location: S3Location = {
    kind: 's3',
    bucket: url.host,
    prefix: path === '' ? '' : `${path}/`,
    endpoint: endpoint === null ? null : checkEndpoint(endpoint),
    region: checkRegion(option('region') ?? (env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1')),
    credentials: checkCredentials(option('credentials') ?? 'env'),
    ...parseRequestStyle(url.searchParams, options),
  }
  if (location.addressing === 'virtual-hosted') assertVirtualHostable(location.bucket, location.endpoint)
  return location
}

function decodePath(path: string): string | null {
  try {
    return decodeURIComponent(path)
  } catch {
    return null
  }
}

function checkEndpoint(text: string): string {
  const url = URL.parse(text)
  const isHttp = url?.protocol === 'http:' || url?.protocol === 'https:'
  if (isHttp && url.username === '' && url.password === '' && !/[?#]/.test(text)) return text.replace(/\/+$/, '')
  const message = 'the S3 endpoint must be an http:// or https:// address without credentials or parameters'
  throw invalidOption('endpoint', message, 'For example: http://127.0.0.1:9000')
}

function checkRegion(text: string): string {
  if (/^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$/.test(text)) return text
  const message = `invalid S3 region ${JSON.stringify(text.slice(0, 100))}: it must be letters, digits and hyphens`
  throw invalidOption('region', message, 'For example: eu-west-1')
}

function checkCredentials(text: string): string {
  if (text === 'env' || text === 'aws' || /^file:./.test(text)) return text
  const hint = 'The keys themselves belong in the environment or in that file.'
  throw invalidOption('credentials', 'the source of S3 credentials must be env, aws or file:PATH', hint)
}

/** The location as it appears in messages: the URL of an S3 prefix, or the path of a directory. */
export function displayUrl(location: BucketLocation): string {
  return location.kind === 'directory' ? location.path : `s3://${location.bucket}/${location.prefix}`.slice(0, -1)
}
