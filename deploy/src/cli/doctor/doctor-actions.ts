/** `stratalog doctor`: checks the cluster, its hosts and their reachability from this host, and suggests fixes. */

import type { AdminClient } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../../diagnostics/exit-status.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printList } from '../output/printer.ts'
import { writeOutput } from '../output/standard-streams.ts'
import { writeBundle } from './bundle.ts'
import { checkCluster } from './check-cluster.ts'
import { checkHosts, type HostsReport } from './check-hosts.ts'
import { checkPorts } from './check-ports.ts'
import { checkSecurity, checkTolerance } from './check-production.ts'
import { checkQueues } from './check-queues.ts'
import { checkSettings } from './check-settings.ts'
import { FINDING_STATES, type Finding } from './finding.ts'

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
