/** `stratalog doctor`: checks the cluster, its hosts and their reachability from this host, and suggests fixes. */
import { writeFile } from 'node:fs/promises'
import { gzipSync } from 'node:zlib'
import {
  type AdminClient,
  type BrokerDescription,
  type Client,
  type ClusterDescription,
  formatAddress,
  isStratalogError,
} from '@stratalog/client'
import { listQueues } from '@stratalog/consumer'
import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { CommandError, fallbackOnClusterError, rejectIf } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { probeConnection } from '../cluster/probe-connection.ts'
import { printList } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { checkCluster, checkSecurity, checkTolerance } from './check-cluster.ts'
import { checkHosts, type HostsReport } from './check-hosts.ts'
import { checkSettings } from './check-settings.ts'
import { FINDING_STATES, type Finding, finding } from './finding.ts'

/** The block size of a tar archive. */
const BLOCK_BYTES = 512

/** The name has at most 100 bytes. */
type ArchivedFile = readonly [name: string, content: string]

interface BundleContents {
  readonly cluster: ClusterDescription
  readonly hostsReport: HostsReport
  readonly findings: readonly Finding[]
}

/** Runs all checks and prints their findings. Errors: `UNHEALTHY` (exit status 6) if a check finds a problem. */
export async function runDoctor(options: ClusterOptions & { readonly bundle?: string }): Promise<void> {
  const { bundle, output } = options
  rejectIf(/\.(zip|json|txt)$/i.test(bundle ?? ''), 'a bundle is a tar.gz archive', 'end its name with .tar.gz')
  const findings = await withClient(options, async (client) => {
    const { admin } = client
    const [cluster, hostsReport] = await Promise.all([admin.describeCluster(), describeHosts(admin)])
    const found = [
      ...checkCluster(cluster),
      ...checkTolerance(cluster),
      ...checkSecurity(hostsReport.hosts),
      ...checkHosts(hostsReport, cluster, Date.now()),
      ...(await checkSettings(admin, cluster.brokers)),
      ...(await checkQueues(client)),
      ...(await checkPorts(cluster.brokers)),
    ].sort((a, b) => FINDING_STATES.indexOf(a.state) - FINDING_STATES.indexOf(b.state))
    if (bundle !== undefined) await writeBundle(bundle, admin, { cluster, hostsReport, findings: found }, Date.now())
    return found
  })
  printList(findings, () => renderFindings(findings), output)
  if (bundle !== undefined && output === 'table') writeOutput(`\nwrote ${bundle}\n`)
  const problems = findings.filter(({ state }) => state === 'problem')
  const [worst] = problems
  if (worst === undefined) return
  throw new CommandError(
    'UNHEALTHY',
    `${problems.length} of ${findings.length} checks found a problem`,
    worst.command === null ? 'see above' : `start with the first: ${worst.command}`,
    EXIT_STATUS.unhealthy,
    { areas: [...new Set(problems.map(({ area }) => area))].join(',') },
  )
}

export function renderFindings(findings: readonly Finding[]): string {
  const width = Math.max(...findings.map(({ area }) => area.length))
  return findings
    .map(({ state, area, text, command }) => {
      const line = `${state.padEnd(8)} ${area.padEnd(width)}  ${text}\n`
      return command === null ? line : `${line}${' '.repeat(width + 11)}${command}\n`
    })
    .join('')
}

async function describeHosts(admin: AdminClient): Promise<HostsReport> {
  const startedMs = performance.now()
  const { nowMs, hosts } = await admin.describeHosts()
  const roundTripMs = performance.now() - startedMs
  // The broker reads its clock just before it responds. The return trip is estimated as half the round trip.
  return { hosts, roundTripMs, clockAheadMs: nowMs - (Date.now() - roundTripMs / 2) }
}

/** Connects to each broker. Skips brokers that the cluster already reports as unreachable. */
async function checkPorts(brokers: readonly BrokerDescription[]): Promise<Finding[]> {
  const endpoints = brokers.flatMap(({ brokerId, address, state }) => {
    return address === null || state === 'unreachable' ? [] : [{ brokerId, address }]
  })
  const faults = await Promise.all(endpoints.map(({ address }) => probeConnection(address)))
  const found = endpoints.flatMap(({ brokerId, address }, i) => {
    const fault = faults[i] ?? null
    if (fault === null) return []
    const text = `clients on this host cannot connect to broker ${brokerId} at its advertised address ${formatAddress(address)}: ${fault}. Check its setting \`advertised\`, and firewalls`
    return [finding('problem', 'ports', text, 'stratalog broker list')]
  })
  return found.length > 0
    ? found
    : [finding('ok', 'ports', `this host reaches ${pluralize(endpoints.length, 'broker')} at the advertised address`)]
}

/**
 * The check of `stratalog doctor` for queues whose jobs are kept for a group without workers.
 * Finds nothing if the brokers cannot list queues; other checks report why.
 */
async function checkQueues(client: Client): Promise<Finding[]> {
  const queues = await listQueues(client).catch(fallbackOnClusterError([]))
  return queues.flatMap(({ name, groups }) => {
    const own = groups.find(({ group }) => group === name)
    if (groups.length < 2 || !own?.ready || own.taken !== 0 || own.waitingWorkers !== 0) return []
    const text = `queue ${name} keeps ${pluralize(own.ready, 'job')} for its own group, which has no workers: the oldest job matches no binding, or that group is in use. See "Groups and routing" in docs/queues.md`
    return finding('warning', 'consumers', text, cli`queue jobs ${name}`)
  })
}

/**
 * Writes a support bundle with the brokers' reports on themselves and the cluster. It contains no records or secrets:
 * brokers redact secret settings, and nothing is read from their disks.
 * Errors: `OUTPUT_EXISTS`, `OUTPUT_FAILED`.
 */
async function writeBundle(path: string, admin: AdminClient, contents: BundleContents, nowMs: number): Promise<void> {
  const { cluster, hostsReport, findings } = contents
  const directory = `stratalog-${new Date(nowMs).toISOString().replace(/[:.]/g, '-')}`
  const [quorum, partitions, groups] = await Promise.all([
    resultOrError(admin.describeQuorum({ retryTimeoutMs: 0 })),
    resultOrError(admin.describePartitions({ includeInternal: true })),
    resultOrError(admin.listGroups({ withProgress: true, retryTimeoutMs: 0 })),
  ])
  const command = { node: process.version, platform: `${process.platform} ${process.arch}`, atMs: nowMs }
  const parts = { findings, cluster, hosts: hostsReport, quorum, partitions, groups, command }
  const files = Object.entries(parts).map(
    ([name, data]): ArchivedFile => [`${directory}/${name}.json`, `${JSON.stringify(data, null, 2)}\n`],
  )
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
function resultOrError(response: Promise<unknown>): Promise<unknown> {
  return response.catch((error: unknown) => {
    if (!isStratalogError(error)) throw error
    return { error: `${error.code}: ${error.message}` }
  })
}

/**
 * Writes a POSIX `ustar` archive: for each file a 512-byte header, then the content padded to a whole block.
 * Builds the archive. `modifiedAtMs` is the modification time of all files, in ms since 1970.
 */
function tarOf(files: readonly ArchivedFile[], modifiedAtMs: number): Buffer {
  const blocks = files.flatMap(([name, content]) => {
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
