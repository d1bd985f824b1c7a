/** Sentences about the health of the cluster and its groups. Each states only what the responses show. */

import { formatDuration } from '@stratalog/proto/duration'
import type { Cluster, FailureTolerance, Group, GroupList } from '@stratalog/proto/http-api'
import { counted, integerText } from '../format/numbers.ts'

type Health = Pick<Cluster, 'partitions' | 'problems' | 'incidents' | 'areProblemsHidden'>
type Lags = Pick<GroupList, 'errors'> & { readonly groups: readonly Pick<Group, 'lagMs' | 'lagRecords'>[] }

/** A group with less lag than this keeps up. */
const NOTABLE_LAG_MS = 10_000

export function healthHeadline({ problems, incidents, partitions, areProblemsHidden }: Health): string {
  if (areProblemsHidden) return 'Cluster health is not visible to you'
  if (problems.length > 0) return `${counted(problems.length, 'problem needs', 'problems need')} attention`
  if (partitions.leaderless + partitions.underReplicated > 0) return 'Partitions are recovering'
  return incidents.length === 0 ? 'Everything is healthy' : 'Healthy again, but records may have been lost'
}

export function availabilityText({ partitions: { total, leaderless }, problems, areProblemsHidden }: Health): string {
  if (leaderless > 0) {
    return `${integerText(leaderless)} of ${counted(total, 'partition')} ${leaderless === 1 ? 'accepts' : 'accept'} no reads and writes.`
  }
  // A partition with a leader still rejects writes if its disks are full.
  const mayRejectWrites = areProblemsHidden || problems.some(({ kind }) => kind === 'disk-full')
  return mayRejectWrites ? 'All partitions have a leader.' : 'All partitions accept reads and writes.'
}

export function toleranceText({ brokers, hosts, zones }: FailureTolerance): string {
  const ofZones = zones === null ? '' : `, ${counted(zones, 'zone')}`
  return `Failures tolerated: ${counted(brokers, 'broker')}, ${counted(hosts, 'host')}${ofZones}.`
}

/** Summarizes the lag of the listed groups. */
export function lagText({ groups, errors }: Lags): string {
  const highestLagMs = Math.max(0, ...groups.map(({ lagMs }) => lagMs ?? 0))
  if (highestLagMs >= NOTABLE_LAG_MS) return `highest lag ${formatDuration(highestLagMs)}`
  if (errors.length > 0) return 'the list is incomplete'
  const unknownCount = groups.filter(({ lagMs, lagRecords }) => lagMs === null && lagRecords !== 0).length
  return unknownCount === 0 ? 'all keep up' : `${integerText(unknownCount)} with unknown lag`
}
