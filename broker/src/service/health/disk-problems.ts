/** Finds disks that are full or filling up. Brokers that share a disk on one host are reported as one problem. */
import { pluralize } from '@stratalog/proto'
import type { BrokerStatus, DiskSpaceForecast } from '../../cluster/cluster-types.ts'
import { formatBrokerIds, formatDuration, formatSize } from '../format-text.ts'
import { blockedMoveSentences, hasFullDisk, type Impact } from './partition-causes.ts'
import type { Problem } from './problem.ts'

/** A disk that will be full within this time causes a warning. */
const FULL_SOON_MS = 24 * 3_600_000
/**
 * Brokers are assumed to share a disk only if their free space differs by at most this fraction of the disk size. Some
 * difference is expected because they measure at different moments.
 */
const FREE_SPACE_TOLERANCE = 0.01
const TOPIC_LIST_COMMAND = 'stratalog topic list'

/**
 * Returns one problem for each disk that is full or filling up.
 * @param brokers the brokers that responded.
 * @param impacts the numbers of affected partitions, by broker id.
 * @param hostOf returns a broker's advertised host; null if unknown.
 */
export function diskProblems(
  brokers: readonly BrokerStatus[],
  impacts: ReadonlyMap<number, Impact>,
  hostOf: (brokerId: number) => string | null,
  nowMs: number,
): Problem[] {
  return groupByDisk(brokers, hostOf).flatMap((diskBrokers) => problemsOfDisk(diskBrokers, impacts, nowMs))
}

/** Groups brokers by disk. */
function groupByDisk(brokers: readonly BrokerStatus[], hostOf: (brokerId: number) => string | null): BrokerStatus[][] {
  const disks: BrokerStatus[][] = []
  for (const broker of brokers) {
    const sameDiskBrokers = disks.find(([first]) => first !== undefined && areOnSameDisk(first, broker, hostOf))
    if (sameDiskBrokers === undefined) disks.push([broker])
    else sameDiskBrokers.push(broker)
  }
  return disks
}

function areOnSameDisk(a: BrokerStatus, b: BrokerStatus, hostOf: (brokerId: number) => string | null): boolean {
  const [one, other] = [a.report?.disk, b.report?.disk]
  if (one === undefined || other === undefined || one.totalBytes !== other.totalBytes) return false
  const host = hostOf(a.brokerId)
  const differenceBytes = Math.abs(one.freeBytes - other.freeBytes)
  return host !== null && host === hostOf(b.brokerId) && differenceBytes <= one.totalBytes * FREE_SPACE_TOLERANCE
}

function problemsOfDisk(
  diskBrokers: readonly BrokerStatus[],
  impacts: ReadonlyMap<number, Impact>,
  nowMs: number,
): Problem[] {
  const ids = diskBrokers.map(({ brokerId }) => brokerId)
  const sumOf = (part: 'blocked' | 'lacking'): number =>
    ids.reduce((sum, id) => sum + (impacts.get(id)?.[part] ?? 0), 0)
  const [blockedPartitionCount, laggingReplicaCount] = [sumOf('blocked'), sumOf('lacking')]
  // `room` is a broker's forecast of its free disk space.
  const forecasts = diskBrokers.flatMap(({ report }) => report?.health?.room ?? [])
  const space = diskBrokers[0]?.report?.disk
  const freeText =
    space === undefined ? '' : `It has ${formatSize(space.freeBytes)} of ${formatSize(space.totalBytes)} free. `
  const disk = `The disk of ${formatBrokerIds(ids)}`
  const common = {
    place: ids.length === 1 ? { brokerId: ids[0]! } : {},
    command: TOPIC_LIST_COMMAND,
    sinceAtMs: earliestTime(forecasts, ({ sinceMs }) => sinceMs),
  }
  if (diskBrokers.some(hasFullDisk) || blockedPartitionCount > 0) {
    const writesText =
      blockedPartitionCount === 0
        ? 'No leader rejects writes for lack of space.'
        : `${pluralize(blockedPartitionCount, 'partition')} ${blockedPartitionCount === 1 ? 'rejects' : 'reject'} writes but can still be read.`
    const behindText =
      laggingReplicaCount > 0
        ? ` ${pluralize(laggingReplicaCount, 'replica')} there ${laggingReplicaCount === 1 ? 'is' : 'are'} behind.`
        : ''
    const text = [
      `${freeText}${writesText}${behindText}`,
      ...blockedMoveSentences(ids.flatMap((id) => impacts.get(id)?.blockedMoves ?? [])),
      'Delete records or topics, lower their retention, or add disk space.',
    ].join(' ')
    const consequence = blockedPartitionCount > 0 ? 'unavailable' : 'at-risk'
    return [{ kind: 'disk-full', consequence, title: `${disk} is full`, text, ...common }]
  }
  const fullAtMs = earliestTime(forecasts, (forecast) => forecast.fullAtMs)
  const remainingMs = fullAtMs === null ? Number.POSITIVE_INFINITY : Math.max(0, fullAtMs - nowMs)
  const isFilling = remainingMs < FULL_SOON_MS
  if (!isFilling && forecasts.every(({ level }) => level !== 'low')) return []
  const title = isFilling ? `${disk} will be full in about ${formatDuration(remainingMs)}` : `${disk} is nearly full`
  const text = `${freeText}A full disk rejects writes. Lower the retention of large topics, or add disk space.`
  return [{ kind: 'disk-filling', consequence: 'advisory', title, text, ...common }]
}

/** The earliest of the selected times; null if no forecast has one. */
function earliestTime(
  forecasts: readonly DiskSpaceForecast[],
  timeOf: (forecast: DiskSpaceForecast) => number | null,
): number | null {
  const times = forecasts.flatMap((forecast) => timeOf(forecast) ?? [])
  return times.length === 0 ? null : Math.min(...times)
}
