/**
 * Writes a support bundle with the brokers' reports on themselves and the cluster. It contains no records or secrets:
 * brokers redact secret settings, and nothing is read from their disks.
 */
import { writeFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import { type AdminClient, type ClusterDescription, isStratalogError } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import type { HostsReport } from './check-hosts.ts'
import type { Finding } from './finding.ts'

/** Writes a POSIX `ustar` archive: for each file a 512-byte header, then the content padded to a whole block. */
const BLOCK_BYTES = 512

interface ArchivedFile {
  /** At most 100 bytes. */
  readonly name: string
  readonly content: string
}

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
  const [quorum, partitions, groups] = await Promise.all([
    resultOrError(admin.describeQuorum({ retryTimeoutMs: 0 })),
    resultOrError(admin.describePartitions({ includeInternal: true })),
    resultOrError(admin.listGroups({ withProgress: true, retryTimeoutMs: 0 })),
  ])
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
    if (code === 'EEXIST')
      throw new CommandError('OUTPUT_EXISTS', `${path} already exists`, 'choose another file', EXIT_STATUS.failure)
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

/**
 * Writes a POSIX `ustar` archive: for each file a 512-byte header, then the content padded to a whole block.
 * Builds the archive. `modifiedAtMs` is the modification time of all files, in ms since 1970.
 */
function tarOf(files: readonly ArchivedFile[], modifiedAtMs: number): Buffer {
  const blocks = files.flatMap(({ name, content }) => {
    const bytes = Buffer.from(content)
    const padding = Buffer.alloc((BLOCK_BYTES - (bytes.length % BLOCK_BYTES)) % BLOCK_BYTES)
    return [headerOf(name, bytes.length, modifiedAtMs), bytes, padding]
  })
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)])
}

function headerOf(name: string, sizeBytes: number, modifiedAtMs: number): Buffer {
  const header = Buffer.alloc(BLOCK_BYTES)
  const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0')
  // The fields, in order: name, mode, uid, gid, size, modification time, checksum, file type, magic and version.
  header.write(name, 0, 100)
  header.write(octal(0o600, 7), 100)
  header.write(octal(0, 7), 108)
  header.write(octal(0, 7), 116)
  header.write(octal(sizeBytes, 11), 124)
  header.write(octal(Math.floor(modifiedAtMs / 1000), 11), 136)
  // The checksum is computed with its own field set to spaces.
  header.write(' '.repeat(8), 148)
  header.write('0', 156)
  header.write('ustar\0' + '00', 257)
  const sum = header.reduce((total, byte) => total + byte, 0)
  header.write(`${octal(sum, 6)}\0 `, 148)
  return header
}
