/**
 * Writes a client's subdirectory of the security directory: its certificate, and its profiles (files with connection
 * settings): one for the CLI and Node services, and one for Kafka's Java clients and tools. Certificates are inlined, so
 * that a profile works wherever it is copied.
 */

import { issueClientCertificate, type KeyedCertificate } from '@stratalog/broker'
import { formatAddress } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { allBrokers, type ClusterFile, type SecurityDirectory } from './security-directory.ts'

/** A client's credentials. */
type ClientCredentials = { readonly user: string; readonly password: string } | KeyedCertificate

interface ClientFile {
  /** `HOST:PORT[,...]` */
  readonly bootstrap: string
  /** The CA certificate, PEM. */
  readonly ca: string
  readonly credentials: ClientCredentials
}

export interface NewClient {
  readonly name: string
  /** How long the certificate is valid. */
  readonly days: number
  /** Null for a client that authenticates with its certificate. */
  readonly password: string | null
}

const PROFILE_FILES = ['client.env', 'client.properties'] as const

export async function writeClient(
  directory: SecurityDirectory,
  ca: KeyedCertificate,
  cluster: ClusterFile,
  { name, days, password }: NewClient,
): Promise<void> {
  const certificate = issueClientCertificate(ca, { name, days })
  const proof = password === null ? certificate : { user: name, password }
  const file = { bootstrap: bootstrapOf(cluster), ca: ca.certificate, credentials: proof }
  await directory.write(name, {
    'client.key': certificate.key,
    'client.pem': certificate.certificate,
    'ca.pem': ca.certificate,
    'client.env': renderProfile(file),
    'client.properties': renderJavaProperties(file),
  })
}

/**
 * Issues a new certificate. Profiles that authenticate with a password, as the administrator's do, stay as they are.
 */
export async function renewClient(
  directory: SecurityDirectory,
  ca: KeyedCertificate,
  cluster: ClusterFile,
  { name, days }: Omit<NewClient, 'password'>,
): Promise<void> {
  const profile = await directory.readIfPresent(`${name}/client.env`)
  if (profile?.includes('STRATALOG_TLS_CERT=')) {
    return await writeClient(directory, ca, cluster, { name, days, password: null })
  }
  const { key, certificate } = issueClientCertificate(ca, { name, days })
  await directory.write(name, { 'client.key': key, 'client.pem': certificate })
}

/**
 * Updates the bootstrap addresses in a client's profiles, unless the user has edited those addresses.
 * @returns the paths that changed.
 */
export async function updateBootstrap(
  directory: SecurityDirectory,
  name: string,
  before: ClusterFile,
  after: ClusterFile,
): Promise<string[]> {
  const changed: string[] = []
  for (const file of PROFILE_FILES) {
    const text = await directory.readIfPresent(`${name}/${file}`)
    const updated = text?.replace(/^(STRATALOG_BOOTSTRAP="|bootstrap\.servers=)([^"\r\n]*)/m, (line, start, value) =>
      value === bootstrapOf(before) ? `${start}${bootstrapOf(after)}` : line,
    )
    if (updated === undefined || updated === text) continue
    await directory.write(name, { [file]: updated })
    changed.push(`${name}/${file}`)
  }
  return changed
}

/** Validates a client name, which becomes a directory name next to those of the brokers. Errors: `USAGE`. */
export function checkClientName(name: string): void {
  if (/^\w[\w.@ -]{0,63}$/.test(name) && !/^(broker-\d+|ca\.(pem|key)|cluster\.json)$/.test(name)) return
  throw usageError(
    `invalid value ${JSON.stringify(name)} for --client: it cannot be the name of a client's directory`,
    'use up to 64 letters, digits, dots, dashes, @ and _',
  )
}

function bootstrapOf(cluster: ClusterFile): string {
  return allBrokers(cluster).map(formatAddress).join(',')
}

/** Renders `client.env`, a file of environment variables. */
function renderProfile({ bootstrap, ca, credentials }: ClientFile): string {
  const values = {
    BOOTSTRAP: bootstrap,
    TLS_CA: ca,
    ...('user' in credentials
      ? { USER: credentials.user, PASSWORD: credentials.password }
      : { TLS_CERT: credentials.certificate, TLS_KEY: credentials.key }),
  }
  const lines = Object.entries(values).map(([name, value]) => `STRATALOG_${name}="${value.trimEnd()}"\n`)
  return `# For the CLI: stratalog --profile FILE ...; for services: node --env-file=FILE ...\n${lines.join('')}`
}

function renderJavaProperties({ bootstrap, ca, credentials }: ClientFile): string {
  const authProperties =
    'user' in credentials
      ? {
          'security.protocol': 'SASL_SSL',
          'sasl.mechanism': 'SCRAM-SHA-512',
          'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required username=${quoteJaasString(credentials.user)} password=${quoteJaasString(credentials.password)};`,
        }
      : {
          'security.protocol': 'SSL',
          'ssl.keystore.type': 'PEM',
          'ssl.keystore.certificate.chain': credentials.certificate,
          'ssl.keystore.key': credentials.key,
        }
  const values = {
    'bootstrap.servers': bootstrap,
    ...authProperties,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': ca,
  }
  const lines = Object.entries(values).map(([name, value]) => `${name}=${escapePropertyValue(value)}\n`)
  return `# For Kafka's Java clients and tools: --command-config FILE. Java clients before 2.7 cannot read PEM.\n${lines.join('')}`
}

/** Quotes a JAAS string. */
function quoteJaasString(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}

/** Escapes a value for a properties file, which Java may read as ISO 8859-1. */
function escapePropertyValue(value: string): string {
  return value
    .trimEnd()
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll(/[^ -~]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
