/** A certificate that all brokers of a run share, in the forms that Stratalog, Kafka and Kafka's clients read. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClusterAuthority, issueBrokerCertificate } from '@stratalog/broker'

export const TLS_CLUSTER_ID = 'bench'

/** Paths of PEM files. */
export interface TlsFiles {
  readonly ca: string
  readonly certificate: string
  readonly key: string
  /** Key and certificate in one file, as Kafka requires. */
  readonly keyStore: string
}

/** The paths that {@link writeTlsFiles} writes to. */
export function tlsFilesIn(directory: string): TlsFiles {
  const pathOf = (name: string): string => join(directory, 'tls', `${name}.pem`)
  return { ca: pathOf('ca'), certificate: pathOf('certificate'), key: pathOf('key'), keyStore: pathOf('key-store') }
}

export async function writeTlsFiles(directory: string): Promise<TlsFiles> {
  const authority = createClusterAuthority(TLS_CLUSTER_ID)
  const hosts = ['127.0.0.1', 'localhost']
  const { certificate, key } = issueBrokerCertificate(authority, { brokerId: 1, clusterId: TLS_CLUSTER_ID, hosts })
  const files = tlsFilesIn(directory)
  await mkdir(join(directory, 'tls'))
  await writeFile(files.ca, authority.certificate)
  await writeFile(files.certificate, certificate)
  await writeFile(files.key, key, { mode: 0o600 })
  await writeFile(files.keyStore, `${key}${certificate}`, { mode: 0o600 })
  return files
}
