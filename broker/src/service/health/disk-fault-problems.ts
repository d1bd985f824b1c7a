/** Finds the brokers whose disks are slow, hang or fail, and what cannot be written because of them. */
import { pluralize } from '@stratalog/proto'
import type { BrokerStatus, PartitionStatus } from '../../cluster/cluster-types.ts'
import type { DiskFault } from '../../cluster/disk-assessment.ts'
import { quorumOf } from '../../controller/commands.ts'
import { capitalize } from '../format-text.ts'
import { PARTITION_PROBLEMS_COMMAND } from './broker-problems.ts'
import { type Controllers, hasBlockedDisk, isDown } from './partition-causes.ts'
import type { Problem } from './problem.ts'

const PREDICATES: Readonly<Record<DiskFault['kind'], string>> = {
  slow: 'is slow',
  hung: 'hangs',
  failing: 'fails',
  unreadable: 'cannot be read',
  recovering: 'is recovering',
}

export function diskFaultProblems(
  brokers: readonly BrokerStatus[],
  partitions: readonly PartitionStatus[],
  controllers: Controllers,
): Problem[] {
  const workingIds = new Set(brokers.flatMap((each) => (isDown(each) || hasBlockedDisk(each) ? [] : each.brokerId)))
  /** Whether a Raft group of these voters lacks a majority, and has one of them on this broker. */
  const isStoppedBy = (brokerId: number, voterIds: readonly number[]): boolean =>
    voterIds.includes(brokerId) && voterIds.filter((id) => workingIds.has(id)).length < quorumOf(voterIds.length)
  return brokers.flatMap((broker): Problem[] => {
    const { brokerId, report } = broker
    const fault = report?.health.diskFault
    if (fault === undefined) return []
    const isBlocked = hasBlockedDisk(broker)
    const stoppedCount = isBlocked ? partitions.filter((each) => isStoppedBy(brokerId, voterIdsOf(each))).length : 0
    const stopsController = isBlocked && isStoppedBy(brokerId, controllers.brokerIds)
    const stopped = [
      ...(stoppedCount > 0 ? [`${pluralize(stoppedCount, 'partition')} cannot be written.`] : []),
      ...(stopsController ? ['Topics, settings and cluster membership cannot be changed.'] : []),
    ]
    const effect =
      stopped.length > 0 ? stopped : ['Other brokers lead its partitions where they can, and writes still work.']
    const risk = isBlocked ? 'at-risk' : 'degraded'
    return [
      {
        kind: 'disk-fault',
        consequence: stopped.length > 0 ? 'unavailable' : risk,
        title: `The disk of broker ${brokerId} at ${fault.directory} ${PREDICATES[fault.kind]}`,
        text: [`${capitalize(fault.detail)}.`, ...effect, 'Check the volume and the kernel log.'].join(' '),
        sinceAtMs: fault.sinceMs,
        place: { brokerId },
        command: PARTITION_PROBLEMS_COMMAND,
      },
    ]
  })
}

function voterIdsOf({ replicas }: PartitionStatus): number[] {
  return replicas.flatMap(({ brokerId, role }) => (role === 'learner' ? [] : brokerId))
}
