/** Takes the way to reach Kafka and its schema registry from the properties of a client. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type ConnectionOptions, createSecureContext, type SecureVersion } from 'node:tls'
import { messageOf } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import { readUserFile, usageError } from '../diagnostics/command-error.ts'
import type { Properties } from './properties-file.ts'
import { certificatesOf } from './trust-store.ts'

export interface SaslCredentials {
  readonly mechanism: (typeof MECHANISMS)[number]
  readonly user: string
  readonly password: string
}

export interface KafkaSecurity {
  readonly tls: ConnectionOptions | null
  readonly sasl: SaslCredentials | null
}

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
const REGISTRY_PREFIX = 'schema.registry.'
const SECURITY_KEY = /^(ssl|sasl|security|basic\.auth|bearer\.auth)\./
/** Applied, or without effect on the connections that the import supports. */
const KNOWN_KEYS = [
  /^security\.protocol$/,
  /^sasl\.(mechanisms?|jaas\.config|username|password)$/,
  /^sasl\.(kerberos|oauthbearer|login\.(refresh|retry|connect|read))\./,
  /^ssl\.truststore\.(location|password|type|certificates)$/,
  /^ssl\.keystore\.(location|password|type|key|certificate\.chain)$/,
  /^ssl\.((ca|certificate|key)\.(location|pem)|crl\.location|key\.password)$/,
  /^ssl\.(protocol|enabled\.protocols|cipher\.suites|(endpoint\.identification|keymanager|trustmanager)\.algorithm)$/,
  /^basic\.auth\.(credentials\.source|user\.info)$/,
  /^bearer\.auth\.(credentials\.source|token)$/,
]
const JAAS_TEXT_OR_COMMENT = /(["'])(?:\\.|(?!\1).)*\1|\/\*[\s\S]*?\*\/|\/\/.*/g
const TLS_VERSIONS: readonly SecureVersion[] = ['TLSv1.2', 'TLSv1.3']

/** Errors: USAGE, which quotes no secret; those of a file. */
export function securityOf(properties: Properties): KafkaSecurity {
  assertKnown(properties, '')
  const protocol = (properties.get('security.protocol') ?? 'PLAINTEXT').toUpperCase()
  if (!PROTOCOLS.includes(protocol)) throw usageError(`security.protocol is ${protocol}`, `use ${PROTOCOLS.join(', ')}`)
  return {
    tls: protocol.endsWith('SSL') ? tlsOf(properties) : null,
    sasl: protocol.startsWith('SASL') ? saslOf(properties) : null,
  }
}

/** Errors: as above. */
export function registryAccessOf(
  all: Properties,
  url: string,
): { readonly options: SchemaRegistryOptions; readonly tls: ConnectionOptions } {
  const own = [...all].flatMap(([key, value]) =>
    key.startsWith(REGISTRY_PREFIX) ? [[key.slice(REGISTRY_PREFIX.length), value] as const] : [],
  )
  assertKnown(new Map(own), REGISTRY_PREFIX)
  const auth = url.includes('@') ? undefined : registryAuthOf(new Map([...all, ...own]))
  return { options: { url, auth }, tls: tlsOf(new Map(own)) }
}

function registryAuthOf(properties: Properties): SchemaRegistryOptions['auth'] {
  const bearerSource = properties.get('bearer.auth.credentials.source') ?? 'STATIC_TOKEN'
  if (bearerSource !== 'STATIC_TOKEN')
    throw usageError(`bearer.auth.credentials.source is ${bearerSource}`, 'use STATIC_TOKEN, or basic.auth.user.info')
  const token = properties.get('bearer.auth.token')
  if (token) return { token }
  if (properties.get('basic.auth.credentials.source') === 'SASL_INHERIT') return loginOf(properties)
  const [, user, password] = /^([^:]*):(.*)$/.exec(properties.get('basic.auth.user.info') ?? '') ?? []
  return user === undefined ? undefined : { user, password: password! }
}

function assertKnown(properties: Properties, prefix: string): void {
  for (const [key, value] of properties) {
    if (value === '' || !SECURITY_KEY.test(key) || KNOWN_KEYS.some((pattern) => pattern.test(key))) continue
    throw usageError(
      `the import does not support the property ${prefix}${key}`,
      'correct or remove it in a copy of the file',
    )
  }
}

function saslOf(properties: Properties): SaslCredentials {
  const name = (properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms') ?? 'GSSAPI').toUpperCase()
  const mechanism = MECHANISMS.find((each) => each === name)
  if (mechanism === undefined) {
    throw usageError(
      `sasl.mechanism is ${name}`,
      `give the import a user with ${MECHANISMS.join(', ')} or a certificate`,
    )
  }
  return { mechanism, ...loginOf(properties) }
}

function loginOf(properties: Properties): { user: string; password: string } {
  const jaas = (properties.get('sasl.jaas.config') ?? '').replace(JAAS_TEXT_OR_COMMENT, (text) =>
    text.startsWith('/') ? ' ' : text,
  )
  const [user, password] = ['username', 'password'].map((option) => {
    const pattern = new RegExp(`\\b${option}\\s*=\\s*(?:(["'])((?:\\\\.|(?!\\1).)*)\\1|([^\\s;]+))`)
    const [, , quoted, bare] = pattern.exec(jaas) ?? []
    return quoted?.replace(/\\(.)/g, '$1') ?? bare ?? properties.get(`sasl.${option}`)
  })
  if (user !== undefined && password !== undefined) return { user, password }
  throw usageError('sasl.jaas.config has no username and password', 'add them to the properties file')
}

function tlsOf(properties: Properties): ConnectionOptions {
  const fileAt = (key: string): Buffer | undefined =>
    properties.get(key) ? readUserFile(properties.get(key)!) : undefined
  // The lines of an inline certificate may have been joined.
  const inline = (key: string): string | undefined =>
    properties.get(key)?.replace(/\s*(-----[A-Z ]+-----)\s*/g, '\n$1\n')
  const trustStore = fileAt('ssl.truststore.location') ?? authoritiesAt(properties.get('ssl.ca.location'))
  const ca = trustStore
    ? trustedIn(trustStore, properties)
    : (inline('ssl.truststore.certificates') ?? inline('ssl.ca.pem'))
  const keyStore = fileAt('ssl.keystore.location')
  const pem = keyStore?.includes('-----BEGIN') ? keyStore : undefined
  const [keyPassword, storePassword] = [properties.get('ssl.key.password'), properties.get('ssl.keystore.password')]
  const identity = {
    pfx: pem === undefined ? keyStore : undefined,
    cert:
      pem ??
      inline('ssl.keystore.certificate.chain') ??
      inline('ssl.certificate.pem') ??
      fileAt('ssl.certificate.location'),
    key: pem ?? inline('ssl.keystore.key') ?? inline('ssl.key.pem') ?? fileAt('ssl.key.location'),
    passphrase: keyStore && !pem ? storePassword || keyPassword : keyPassword || storePassword,
  }
  const ignoresHost = ['', 'none'].includes(properties.get('ssl.endpoint.identification.algorithm') ?? 'https')
  const rejectUnauthorized = !/^(false|f|0)$/i.test(properties.get('enable.ssl.certificate.verification') ?? '')
  const versions = TLS_VERSIONS.filter((each) => properties.get('ssl.enabled.protocols')?.includes(each))
  const ciphers =
    properties
      .get('ssl.cipher.suites')
      ?.split(/[\s,:]+/)
      .map(openSslNameOf)
      .join(':') || undefined
  const limits = { ciphers, crl: fileAt('ssl.crl.location'), minVersion: versions[0], maxVersion: versions.at(-1) }
  try {
    const secureContext = createSecureContext({ ca, allowPartialTrustChain: true, ...identity, ...limits })
    return { secureContext, rejectUnauthorized, ...(ignoresHost && { checkServerIdentity: () => undefined }) }
  } catch (error) {
    if (/cipher/i.test(messageOf(error))) throw usageError('ssl.cipher.suites has no known cipher suite', 'correct it')
    const hint =
      'check its password. JKS and the PKCS12 of Java 8 must be converted with a current Java: keytool -importkeystore -srckeystore OLD -destkeystore NEW.p12'
    throw usageError(`the key store cannot be read as PEM or PKCS12: ${messageOf(error)}`, hint)
  }
}

/** Java names the cipher suites of TLS 1.2 as IANA does. */
function openSslNameOf(suite: string): string {
  if (!suite.includes('_WITH_')) return suite
  return suite.replace(/^TLS_(RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, '').replaceAll('_', '-')
}

function trustedIn(store: Buffer, properties: Properties): string[] {
  const hint =
    'check ssl.truststore.password. The PKCS12 of Java 8 must be converted: keytool -list -rfc -keystore STORE > ca.pem'
  let certificates: string[]
  try {
    certificates = certificatesOf(store, properties.get('ssl.truststore.password') ?? '')
  } catch (error) {
    throw usageError(`the trust store cannot be read: ${messageOf(error)}`, hint)
  }
  if (certificates.length === 0) throw usageError('the trust store has no readable certificate', hint)
  return certificates
}

/** @param location a file, a directory, or `probe` for the default CAs. */
function authoritiesAt(location: string | undefined): Buffer | undefined {
  if (!location || location === 'probe') return undefined
  const statOf = (path: string) => statSync(path, { throwIfNoEntry: false })
  if (!statOf(location)?.isDirectory()) return readUserFile(location)
  const files = readdirSync(location).map((name) => join(location, name))
  // OpenSSL finds them by the hash of their subject, and so trusts no other file there.
  const hashed = files.filter((path) => /[\da-f]{8}\.\d+$/.test(path))
  const texts = (hashed.length > 0 ? hashed : files).flatMap((path) =>
    statOf(path)?.isFile() ? readUserFile(path) : [],
  )
  return Buffer.from(texts.filter((text) => text.includes('CERTIFICATE-----')).join('\n'))
}
