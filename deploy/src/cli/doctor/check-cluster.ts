/**
 * The checks of `stratalog doctor` that use the cluster's own description: root causes of problems, disk space, broker
 * versions and notices. A development cluster fails those of fault tolerance and security on purpose.
 */
import type { BrokerHost, ClusterDescription, ClusterProblem } from '@stratalog/client'
import { BROKER_NOTICES, pluralize } from '@stratalog/proto'
import { brokersUpText } from '../cluster/broker-table.ts'
import { readerAreaOf } from '../cluster/health-text.ts'
import { problemText } from '../cluster/problem-text.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Finding, finding } from './finding.ts'

const SECURED: readonly (readonly [setting: string, value: string])[] = [
  ['tls', 'required'],
  ['auth', 'required'],
  ['authorization', 'on'],
]

const UPGRADE_COMMAND = 'stratalog cluster upgrade'

export function checkCluster(cluster: ClusterDescription): Finding[] {
  const incidents = cluster.incidents.map(({ problem }) => finding('warning', 'cluster', sentencesOf(problem)))
  return [
    ...incidents,
    ...checkCauses(cluster),
    ...checkStandbyHostCount(cluster),
    ...checkDisks(cluster),
    ...checkVersions(cluster),
    ...checkNotices(cluster),
  ]
}

function checkCauses({ causes, problems, untoldProblemCount, brokers, partitions }: ClusterDescription): Finding[] {
  const findings = causes.map((cause) => {
    const text = sentencesOf(cause)
    const readerArea = readerAreaOf(cause)
    if (readerArea !== null) return finding('warning', readerArea, text, cause.command)
    return finding('problem', cause.kind.startsWith('disk-') ? 'disks' : 'cluster', text, cause.command)
  })
  // A caller without Describe on the cluster receives no causes.
  if (causes.length === 0 && problems.length > 0) {
    findings.push(finding('problem', 'cluster', problemText(problems, untoldProblemCount), 'stratalog cluster health'))
  }
  // A problem with a disk explains missing replicas.
  const hasAllReplicas = partitions.leaderless + partitions.underReplicated === 0
  if (hasAllReplicas && !findings.some(({ area }) => area === 'cluster')) {
    const counts = `${brokersUpText(brokers)}, ${pluralize(partitions.total, 'partition')} with all their replicas`
    findings.push(finding('ok', 'cluster', counts))
  }
  return findings
}

/** A standby site with fewer than three brokers cannot take over the replicas of a fault-tolerant site in a switch. */
function checkStandbyHostCount({ brokers }: ClusterDescription): Finding[] {
  const hostsOf = (members: typeof brokers): Set<string> => new Set(members.map(({ hostName = '' }) => hostName))
  const standbys = brokers.filter(({ standby }) => standby)
  const activeHosts = hostsOf(brokers.filter(({ standby }) => !standby))
  if (standbys.length < 3 || activeHosts.size < 3 || hostsOf(standbys).size >= 3) return []
  const text =
    'the standby site has fewer than three hosts, so after a switch the failure of one can take partitions offline'
  return [finding('warning', 'cluster', text, 'stratalog broker list')]
}

function checkDisks({ brokers, causes }: ClusterDescription): Finding[] {
  const withDiskInfo = brokers.filter(({ diskBytes }) => diskBytes > 0)
  if (withDiskInfo.length === 0) return [finding('unknown', 'disks', 'no broker reported its disk space')]
  const withoutDiskInfo = brokers.filter(({ diskBytes, state }) => diskBytes === 0 && state !== 'unreachable')
  const findings = withoutDiskInfo.map(({ brokerId }) => finding('unknown', 'disks', `the disk of broker ${brokerId}`))
  const [fullest] = withDiskInfo.toSorted((a, b) => a.diskFreeBytes / a.diskBytes - b.diskFreeBytes / b.diskBytes)
  if (fullest === undefined || causes.some(({ kind }) => kind.startsWith('disk-'))) return findings
  const { brokerId, diskFreeBytes, diskBytes } = fullest
  const free = `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`
  return [...findings, finding('ok', 'disks', `the fullest disk (broker ${brokerId}) has ${free} free`)]
}

function checkVersions({ brokers, featureLevel }: ClusterDescription): Finding[] {
  const byVersion = Map.groupBy(brokers, ({ version }) => version)
  byVersion.delete('')
  const versions = Array.from(
    byVersion,
    ([version, list]) => `${version} on ${list.map((each) => each.brokerId).join(', ')}`,
  )
  if (versions.length > 1) {
    const text = `the brokers run different releases: ${versions.join('; ')}. Upgrade the others one by one`
    return [finding('warning', 'versions', text, 'stratalog cluster health')]
  }
  const [version = 'unknown'] = byVersion.keys()
  const levels = brokers.map(({ featureLevelMax }) => featureLevelMax)
  const supportedLevel = Math.min(...levels)
  if (supportedLevel > featureLevel) {
    const text = `every broker runs ${version} and supports feature level ${supportedLevel}; the cluster is at ${featureLevel}. Raising it cannot be undone`
    return [finding('note', 'versions', text, UPGRADE_COMMAND)]
  }
  const uncheckedRemark = levels.includes(0) ? ' (unreachable brokers were not checked)' : ''
  return [finding('ok', 'versions', `every broker runs ${version}${uncheckedRemark}; feature level ${featureLevel}`)]
}

/** A notice of single brokers ends with their ids. One about the cluster as a whole may end with its remedy. */
function checkNotices({ notices }: ClusterDescription): Finding[] {
  return notices.flatMap((notice) => {
    if (notice.startsWith(BROKER_NOTICES['disk-wait'])) return finding('warning', 'disks', notice, 'iostat -x 5')
    if (notice.startsWith(BROKER_NOTICES['set-aside'])) return finding('warning', 'disks', notice)
    if (notice.startsWith(BROKER_NOTICES.capacity)) return finding('warning', 'cluster', notice)
    if (/\(brokers? [\d, ]+\)$/.test(notice)) return finding('warning', 'security', notice)
    const [, text = notice, command = null] = /^(.*?)(?:\. Run)? `(stratalog [^`]+)`$/.exec(notice) ?? []
    // `checkVersions` reports the feature level.
    return command === UPGRADE_COMMAND ? [] : finding('warning', 'cluster', text.replace(/ run$/, ' run:'), command)
  })
}

function sentencesOf({ title, text }: ClusterProblem): string {
  return `${title.replace(/\.$/, '')}. ${text}`
}

export function checkTolerance({ tolerance }: ClusterDescription): Finding[] {
  if (tolerance === undefined || tolerance.hosts > 0) return []
  const unit = tolerance.brokers === 0 ? 'broker' : 'host'
  const text = `the failure of one ${unit} can cause an outage. Production needs three controllers and three replicas of each topic, on separate hosts`
  return [finding('note', 'cluster', text, 'stratalog cluster health')]
}

export function checkSecurity(hosts: readonly BrokerHost[]): Finding[] {
  const described = hosts.filter(({ error }) => error === null)
  if (described.length === 0) return []
  const unmet = SECURED.flatMap(([name, value]) => {
    const ids = described.filter(({ settings }) => settings[name] !== value).map(({ brokerId }) => brokerId)
    return ids.length === 0 ? [] : `${name}=${value} (not on ${ids.join(', ')})`
  })
  if (unmet.length === 0) return [finding('ok', 'security', 'every broker requires TLS, authentication and ACLs')]
  return [finding('note', 'security', `a secured cluster has ${unmet.join(', ')}`, 'stratalog security check')]
}
