/** Settings for an external schema registry. Its address is static, so that no request can point a broker at a host. */
import { type Setting, text } from './setting.ts'

export interface SchemaRegistrySettings {
  readonly 'schema.registry.url': string
  readonly 'schema.registry.credentials.file': string
  readonly 'schema.registry.token.file': string
  readonly 'schema.registry.ca.file': string
}

type Name = keyof SchemaRegistrySettings

const URL_SETTING = 'schema.registry.url'
const CREDENTIALS_FILE = 'schema.registry.credentials.file'
const TOKEN_FILE = 'schema.registry.token.file'
const CA_FILE = 'schema.registry.ca.file'

export const SCHEMA_REGISTRY_SETTINGS: Readonly<Record<Name, Setting<string>>> = {
  [URL_SETTING]: text({ default: '' }).describe(
    'External registry with which the HTTP API, filters and the console decode and encode records: an http: or https: URL without credentials, or several of one registry, separated by commas. Use the same value on all brokers. If empty, the built-in registry is used. The registry API and validation always use the built-in one.',
  ),
  [CREDENTIALS_FILE]: text({ default: '' }).describe(
    'File that contains USER:PASSWORD, for basic authentication at schema.registry.url. It is read at startup.',
  ),
  [TOKEN_FILE]: text({ default: '' }).describe(
    'File that contains a bearer token for schema.registry.url. It is read at startup.',
  ),
  [CA_FILE]: text({ default: '' }).describe(
    "PEM file with the CA certificates that verify schema.registry.url. If empty, Node's are used.",
  ),
}

/** Lists invalid values and combinations. No message repeats the URL, because it may contain a password. */
export function schemaRegistryProblems(
  settings: SchemaRegistrySettings,
): { readonly name: Name; readonly message: string }[] {
  const problem = (name: Name, text: string) => [{ name, message: `${name} ${text}` }]
  const files = ([CREDENTIALS_FILE, TOKEN_FILE, CA_FILE] as const).filter((name) => settings[name] !== '')
  if (settings[URL_SETTING] === '') return files.flatMap((name) => problem(name, `requires ${URL_SETTING}`))
  if (settings[URL_SETTING].includes('@')) {
    return problem(URL_SETTING, `must not contain credentials: put them in ${CREDENTIALS_FILE}`)
  }
  const urls = settings[URL_SETTING].split(',').map((url) => url.trim())
  if (!urls.every((url) => /^https?:\/\/[^?#]+$/.test(url) && URL.canParse(url))) {
    return problem(URL_SETTING, 'must be http: or https: URLs without a query, separated by commas')
  }
  if (files.includes(CA_FILE) && urls.some((url) => url.startsWith('http:'))) {
    return problem(CA_FILE, `requires an https: URL in ${URL_SETTING}`)
  }
  const hasBoth = files.includes(CREDENTIALS_FILE) && files.includes(TOKEN_FILE)
  return hasBoth ? problem(TOKEN_FILE, `cannot be combined with ${CREDENTIALS_FILE}`) : []
}
