/** Mutants of a leader that is ahead of its disk, and of the handling of a disk that is slow, hangs or fails. */
import type { DiskOutageKind } from '@stratalog/broker/simulation'
import { defineMutant, type Mutant, type MutantFocus } from './mutant.ts'

const ASSESSMENT = 'cluster/disk-assessment.ts'
const GROUP = 'replication/raft-group.ts'

/** A short run that goes straight to the outage. */
function outage(diskOutage: DiskOutageKind): MutantFocus {
  return { diskOutage, brokerCount: 3, partitionsPerTopic: 3, faults: ['transfer'], faultyMs: 2000 }
}

export const DISK_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'acknowledges-ahead-of-the-majority',
    'this project (raft-group.ts)',
    GROUP,
    'Math.min(node.commit, this.#log.logEndOffset)',
    'this.#log.logEndOffset',
    { faults: ['slow-disk', 'power-loss'] },
  ),
  defineMutant(
    'acknowledges-what-its-log-has-not-taken',
    'this project (raft-group.ts)',
    GROUP,
    'Math.min(node.commit, this.#log.logEndOffset)',
    'node.commit',
    { faults: ['full-disk', 'slow-disk', 'move', 'transfer'], produceEveryMs: 40, faultEveryMs: 1000 },
  ),
  defineMutant(
    'keeps-its-partitions-on-a-hung-disk',
    'this project (leader-balancer.ts)',
    'cluster/leader-balancer.ts',
    ' || hasDiskFault(brokerId) || isFull',
    ' || isFull',
    outage('hangs'),
  ),
  defineMutant(
    'keeps-the-metadata-on-a-hung-disk',
    'this project (quorum-member.ts)',
    'cluster/quorum-member.ts',
    'const isUrgent = hasDiskFault(brokerId)',
    'const isUrgent = false',
    outage('hangs'),
  ),
  defineMutant(
    'hands-leaderships-back-to-a-slow-disk',
    'this project (disk-assessment.ts)',
    ASSESSMENT,
    "if (condition === 'good') this.#peerFaults.delete(",
    "if (condition !== 'blocked') this.#peerFaults.delete(",
    outage('crawls'),
  ),
  defineMutant(
    'believes-the-reported-free-space',
    'this project (disk-assessment.ts)',
    ASSESSMENT,
    'if (this.#errors !== null && isFull) this.#errors.sinceMs',
    'if (this.#errors !== null) this.#errors.sinceMs',
    outage('refuses-writes'),
  ),
  defineMutant(
    'ignores-failed-reads',
    'this project (disk-assessment.ts)',
    ASSESSMENT,
    'this.#writeFault() ?? this.#readFault()',
    'this.#writeFault()',
    outage('fails-reads'),
  ),
  defineMutant(
    'blames-a-disk-when-all-are-slow',
    'this project (disk-assessment.ts)',
    ASSESSMENT,
    '    if (this.#stalledMs < HUNG_MS && 2 * fasterCount <= readings.length) return null\n',
    '',
    outage('all-crawl'),
  ),
  defineMutant(
    'never-trusts-a-disk-again',
    'this project (disk-assessment.ts)',
    ASSESSMENT,
    'hadFault && this.#nowMs - this.#faultSeenMs < RECOVERY_MS',
    'hadFault',
    outage('crawls'),
  ),
]
