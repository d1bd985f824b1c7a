/** Reads a `client.properties` file of Kafka's tools or of librdkafka. */
import { isUtf8 } from 'node:buffer'
import { join } from 'node:path'
import { readUserFile, usageError } from '../diagnostics/command-error.ts'

export type Properties = ReadonlyMap<string, string>

type Provider = (path: string, key: string) => string | undefined

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', f: '\f' }
/** A file with a key of librdkafka, and none of Java's clients, has no escapes and no continued lines. */
const LIBRDKAFKA_KEY = /^[ \t]*(sasl\.(username|password|mechanisms)|ssl\.(ca|certificate|key|crl)\.location)[ \t]*=/m
const JAVA_KEY = /^[ \t]*(sasl\.jaas\.config|ssl\.truststore\.)/m
/** The properties that the import uses. */
const USED_KEY = /^(ssl|sasl|security|basic|bearer|enable\.ssl|schema\.registry)\./
/** Kafka's config providers, by the usual name. Source: KIP-421. */
const PROVIDERS: ReadonlyMap<string, Provider> = new Map<string, Provider>([
  ['file', (path, key) => parse(path).get(key)],
  ['directory', (path, key) => readUserFile(join(path, key)).toString()],
  ['env', (_, key) => process.env[key]],
])
const PROVIDER_CLASS = /\.(File|Directory|Env)(?:Var)?ConfigProvider$/

/** Replaces placeholders such as `${file:PATH:KEY}` and `${env:NAME}`. Errors: USAGE; those of a file. */
export function readProperties(path: string): Properties {
  const properties = parse(path)
  const resolve = (key: string, value: string): string =>
    value.replace(/\$\{([^}:]*):(?:([^}]*):)?([^}:]*)\}/g, (text, name: string, location = '', variable: string) => {
      const type = properties.get(`config.providers.${name}.class`)
      if (type === undefined && !PROVIDERS.has(name)) return text
      const provider = PROVIDERS.get(type === undefined ? name : (PROVIDER_CLASS.exec(type)?.[1]?.toLowerCase() ?? ''))
      if (provider === undefined)
        throw usageError(`${key} needs the config provider ${type}`, 'use a file, a directory or a variable instead')
      const found = provider(location, variable)
      if (found !== undefined) return found
      throw usageError(`the config provider ${name} has no ${variable}, which ${key} needs`, 'set it')
    })
  return new Map([...properties].map(([key, value]) => [key, USED_KEY.test(key) ? resolve(key, value) : value]))
}

function parse(path: string): Properties {
  const properties = new Map<string, string>()
  const bytes = readUserFile(path)
  // Kafka's tools read ISO 8859-1, and librdkafka's read UTF-8.
  const text = isUtf8(bytes) ? new TextDecoder().decode(bytes) : bytes.toString('latin1')
  if (LIBRDKAFKA_KEY.test(text) && !JAVA_KEY.test(text))
    return new Map(
      Array.from(text.matchAll(/^[ \t]*([^\s#=]+)[ \t]*=(.*)/gm), ([, key, value]) => [key!, value!.trim()]),
    )
  // A backslash at the end of a line continues it, except in a comment.
  for (const [, key, value] of text.matchAll(/^[ \t]*([^\s#!=:]+)[ \t]*[=:]?[ \t]*((?:\\\r?\n|\\.|[^\\\r\n])*)/gm))
    properties.set(key!, unescaped(value!).trim())
  return properties
}

function unescaped(value: string): string {
  return value.replace(/\\(u[\da-fA-F]{4}|\r?\n[ \t]*|.)/g, (_, code: string) => {
    if (code.includes('\n')) return ''
    return code.length === 5 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (ESCAPES[code] ?? code)
  })
}
