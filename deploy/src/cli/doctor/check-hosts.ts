/** The checks that `stratalog doctor` runs on the brokers' hosts: clocks, operating system limits and certificates. */
import type { BrokerHost, ClusterDescription } from '@stratalog/client'
import { formatDuration } from '../output/quantity.ts'
import { type Finding, finding } from './finding.ts'

export interface HostsReport {
  readonly hosts: readonly BrokerHost[]
  /** How far the responding broker's clock is ahead of this host's; accurate to half the round-trip time. */
  readonly clockAheadMs: number
  readonly roundTripMs: number
}

/** The largest acceptable clock skew. More than this affects tokens, retention and record timestamps. */
const SKEW_MS_MAX = 1000
/** An open file limit below this causes a warning. A broker needs two file descriptors per partition it writes to. */
const OPEN_FILES_MIN = 4096
const OPEN_FILES_FRACTION_MAX = 0.8
const THREAD_POOL_MIN = 24
const DAY_MS = 86_400_000
const EXPIRY_WARNING_DAYS = 30

/** @param nowMs ms since 1970. */
export function checkHosts(report: HostsReport, cluster: ClusterDescription, nowMs: number): Finding[] {
  const responsiveHosts = report.hosts.filter(({ error }) => error === null)
  return [
    ...report.hosts.flatMap((host) => checkResponded(host, cluster)),
    ...checkClocks(responsiveHosts, report),
    ...checkLimits(responsiveHosts),
    ...checkCertificates(responsiveHosts, nowMs),
  ]
}

function checkResponded({ brokerId, error }: BrokerHost, { brokers }: ClusterDescription): Finding[] {
  if (error === null) return []
  const { version = '' } = brokers.find((broker) => broker.brokerId === brokerId) ?? {}
  const reason = version === '' ? `broker ${brokerId} cannot be reached` : `broker ${brokerId}: ${error.message}`
  return [finding('unknown', 'limits', `clock, limits and certificates: ${reason}`)]
}

function checkClocks(hosts: readonly BrokerHost[], { clockAheadMs, roundTripMs }: HostsReport): Finding[] {
  if (hosts.length === 0) return []
  const sorted = hosts.toSorted((a, b) => a.clockAheadMs - b.clockAheadMs)
  const [mostBehind, mostAhead] = [sorted[0]!, sorted.at(-1)!]
  const command = 'timedatectl set-ntp true'
  const skewMs = mostAhead.clockAheadMs - mostBehind.clockAheadMs
  const uncertaintyMs = (mostAhead.roundTripMs + mostBehind.roundTripMs) / 2
  if (skewMs - uncertaintyMs > SKEW_MS_MAX) {
    const text = `the clock of broker ${mostAhead.brokerId} is ${formatDuration(skewMs)} ahead of broker ${mostBehind.brokerId}, which affects record timestamps, retention and authentication. Run on the host with the wrong time`
    return [finding('problem', 'clocks', text, command)]
  }
  const localSkewMs = Math.abs(clockAheadMs)
  if (localSkewMs - roundTripMs / 2 > SKEW_MS_MAX) {
    const direction = clockAheadMs > 0 ? 'behind' : 'ahead of'
    const text = `the clock of this host is ${formatDuration(localSkewMs)} ${direction} the brokers`
    return [finding('warning', 'clocks', text, command)]
  }
  return [finding('ok', 'clocks', `the clocks of the brokers and this host differ by less than ${SKEW_MS_MAX} ms`)]
}

function checkLimits(hosts: readonly BrokerHost[]): Finding[] {
  const found = hosts.flatMap(({ brokerId, openFiles, openFilesMax, threadPoolSize }): Finding[] => {
    const raiseCommand = 'ulimit -n 65536'
    const advice = 'raise the limit where it is started, or LimitNOFILE of its systemd unit'
    const isNearFileLimit = openFilesMax > 0 && openFiles > openFilesMax * OPEN_FILES_FRACTION_MAX
    const openFilesText = `broker ${brokerId} has ${openFiles} files open and may open ${openFilesMax}`
    const findings: Finding[] = []
    if (isNearFileLimit) findings.push(finding('problem', 'limits', `${openFilesText}: ${advice}`, raiseCommand))
    else if (openFilesMax > 0 && openFilesMax < OPEN_FILES_MIN)
      findings.push(finding('warning', 'limits', `${openFilesText}, which is low: ${advice}`, raiseCommand))
    if (threadPoolSize < THREAD_POOL_MIN) {
      const text = `broker ${brokerId} reads and syncs files with ${threadPoolSize} threads, which is slow with several disks or many partitions: set this in its environment`
      findings.push(finding('warning', 'limits', text, 'UV_THREADPOOL_SIZE=24'))
    }
    return findings
  })
  if (found.length > 0 || hosts.length === 0) return found
  const lowestLimit = Math.min(...hosts.map(({ openFilesMax }) => openFilesMax || Number.POSITIVE_INFINITY))
  const threads = `every broker has at least ${THREAD_POOL_MIN} threads for file I/O; no open file limit is reported`
  const files = `every broker may open ${lowestLimit} files or more`
  return [finding('ok', 'limits', Number.isFinite(lowestLimit) ? files : threads)]
}

function checkCertificates(hosts: readonly BrokerHost[], nowMs: number): Finding[] {
  const all = hosts.flatMap(({ brokerId, certificates }) => certificates.map((each) => ({ brokerId, ...each })))
  if (all.length === 0) return [finding('ok', 'certificates', 'no broker uses a certificate')]
  const nextMs = Math.min(...all.map(({ expiresAtMs }) => expiresAtMs))
  // The cluster reports a problem once the certificate is due for renewal, which for a short-lived one is later.
  const state = nextMs - nowMs < EXPIRY_WARNING_DAYS * DAY_MS ? 'note' : 'ok'
  return [finding(state, 'certificates', `the earliest expiry is on ${new Date(nextMs).toISOString().slice(0, 10)}`)]
}
