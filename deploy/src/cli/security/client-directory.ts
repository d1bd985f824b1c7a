/**
 * Writes a client's subdirectory of the security directory: its certificate, and its profiles (files with connection
 * settings).
 */
import { issueClientCertificate, type KeyedCertificate } from '@stratalog/broker'
import { formatAddress } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'
import { renderJavaProperties, renderProfile } from './client-files.ts'
import { allBrokers, type ClusterFile, type SecurityDirectory } from './security-directory.ts'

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
  return allBrokers(cluster)
    .map((broker) => formatAddress(broker))
    .join(',')
}
