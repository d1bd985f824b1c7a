/**
 * Writes a support bundle with the brokers' reports on themselves and the cluster. It contains no records or secrets:
 * brokers redact secret settings, and nothing is read from their disks.
 */
import { writeFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import { type AdminClient, type ClusterDescription, isStratalogError } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import type { HostsReport } from './check-hosts.ts'
import type { Finding } from './finding.ts'
import { type ArchivedFile, tarOf } from './tar.ts'

export interface BundleContents {
  readonly cluster: ClusterDescription
  readonly hostsReport: HostsReport
  readonly findings: readonly Finding[]
}

/** Errors: `OUTPUT_EXISTS`, `OUTPUT_FAILED`. */
export async function writeBundle(
  path: string,
  admin: AdminClient,
  contents: BundleContents,
  nowMs: number,
): Promise<void> {
  const { cluster, hostsReport, findings } = contents
  const directory = `stratalog-${new Date(nowMs).toISOString().replace(/[:.]/g, '-')}`
  const file = (name: string, data: unknown): ArchivedFile => {
    return { name: `${directory}/${name}.json`, content: `${JSON.stringify(data, null, 2)}\n` }
  }
  const responses = await Promise.all([
    resultOrError(admin.describeQuorum({ retryTimeoutMs: 0 })),
    resultOrError(admin.describePartitions({ includeInternal: true })),
    resultOrError(admin.listGroups({ withProgress: true, retryTimeoutMs: 0 })),
  ])
  const [quorum, partitions, groups] = responses
  const files = [
    file('findings', findings),
    file('cluster', cluster),
    file('hosts', hostsReport),
    file('quorum', quorum),
    file('partitions', partitions),
    file('groups', groups),
    file('command', { node: process.version, platform: `${process.platform} ${process.arch}`, atMs: nowMs }),
  ]
  try {
    // Owner-only, because topic names and addresses may be confidential.
    await writeFile(path, gzipSync(tarOf(files, nowMs)), { flag: 'wx', mode: 0o600 })
  } catch (cause) {
    const { code = 'unknown' } = cause as NodeJS.ErrnoException
    if (code === 'EEXIST') throw new CommandError('OUTPUT_EXISTS', `${path} already exists`, 'choose another file')
    throw new CommandError(
      'OUTPUT_FAILED',
      `${path} cannot be written (${code})`,
      'check the directory and its permissions',
    )
  }
}

/** Substitutes the error for a part that cannot be fetched, because a partial bundle is better than none. */
async function resultOrError<Result>(response: Promise<Result>): Promise<Result | { readonly error: string }> {
  try {
    return await response
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return { error: `${error.code}: ${error.message}` }
  }
}
