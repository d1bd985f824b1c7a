/** `stratalog doctor`: checks the cluster, its hosts and their reachability from this host, and suggests fixes. */

import { connect } from 'node:net'
import {
  type AdminClient,
  type BrokerDescription,
  type Client,
  formatAddress,
  isStratalogError,
} from '@stratalog/client'
import { listQueues } from '@stratalog/consumer'
import { pluralize } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printList } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { writeBundle } from './bundle.ts'
import { checkCluster, checkSecurity, checkTolerance } from './check-cluster.ts'
import { checkHosts, type HostsReport } from './check-hosts.ts'
import { checkSettings } from './check-settings.ts'
import { FINDING_STATES, type Finding, finding } from './finding.ts'

const TIMEOUT_MS = 3000

/** Runs all checks and prints their findings. Errors: `UNHEALTHY` (exit status 6) if a check finds a problem. */
export async function runDoctor(options: ClusterOptions & { readonly bundle?: string }): Promise<void> {
  const { bundle, output } = options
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
  const faults = await Promise.all(endpoints.map(({ address }) => probeConnection(address.host, address.port)))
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

/** Returns the reason why connecting failed, or null on success. */
function probeConnection(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, timeout: TIMEOUT_MS })
    const finish = (fault: string | null): void => {
      socket.destroy()
      resolve(fault)
    }
    socket.once('connect', () => finish(null))
    socket.once('timeout', () => finish(`no response within ${TIMEOUT_MS} ms`))
    socket.once('error', (error: NodeJS.ErrnoException) => finish(error.code ?? error.message))
  })
}

/**
 * The check of `stratalog doctor` for queues whose jobs are kept for a group without workers.
 * Finds nothing if the brokers cannot list queues; other checks report why.
 */
async function checkQueues(client: Client): Promise<Finding[]> {
  const queues = await listQueues(client).catch((error: unknown) => {
    if (isStratalogError(error)) return []
    throw error
  })
  return queues.flatMap(({ name, groups }) => {
    const own = groups.find(({ group }) => group === name)
    if (groups.length < 2 || !own?.ready || own.taken !== 0 || own.waitingWorkers !== 0) return []
    const text = `queue ${name} keeps ${pluralize(own.ready, 'job')} for its own group, which has no workers: the oldest job matches no binding, or that group is in use. See "Groups and routing" in docs/queues.md`
    return finding('warning', 'consumers', text, `stratalog queue jobs ${name}`)
  })
}
