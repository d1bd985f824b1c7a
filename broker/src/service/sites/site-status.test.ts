import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BrokerStatus, PartitionStatus, StandbyStatus } from '../../cluster/cluster-types.ts'
import { type BrokerImage, EMPTY_IMAGE, type MetadataImage } from '../../metadata/metadata-image.ts'
import { standbyProblems } from '../health/standby-problems.ts'
import { partitionStandby, summarizeLag } from './standby-lag.ts'
import { switchProgress } from './switch-progress.ts'

const IDS = [1, 2, 3]
const IMAGE: MetadataImage = {
  ...EMPTY_IMAGE,
  sites: { active: 'A', switch: null },
  brokers: new Map(IDS.map((brokerId) => [brokerId, { brokerId, site: brokerId === 1 ? 'A' : 'B' } as BrokerImage])),
}

/** A replica that lacks one byte for each second. */
function replica(brokerId: number, seconds: number): StandbyStatus {
  const lag = { logEndOffset: 1000 - seconds, lagOffsets: seconds, lagBytes: seconds, lagMs: seconds * 1000 }
  return { brokerId, generation: 0, role: 'learner', isLive: true, isCaughtUp: seconds === 0, ...lag }
}

function status(partition: number, ...standbys: StandbyStatus[]): PartitionStatus {
  const leader = { leaderId: 1, leaderEpoch: 1, replicas: [{ ...replica(1, 0), role: 'leader' as const }] }
  return { topic: 't', topicId: '', partition, ...leader, standbys, target: null, problems: [], log: null }
}

test('the best standby of each partition counts, and a missing one makes the totals unknown', () => {
  const statuses = [status(0, replica(2, 500), replica(3, 5)), status(1, replica(2, 90)), status(2)]
  const standbys = statuses.map((each) => partitionStandby(IMAGE, each))
  const metadata = partitionStandby(IMAGE, status(0, replica(2, 1)))
  const known = summarizeLag(standbys.slice(0, 2), metadata)
  assert.deepEqual([known.lagMs, known.lagBytes], [90_000, 96])
  const all = summarizeLag(standbys, metadata)
  assert.deepEqual([all.lagMs, all.missingCount, all.worstPartitions], [null, 1, standbys.toReversed()])
  const titles = Array.from(standbyProblems(IMAGE, [], statuses, null), ({ title }) => title)
  assert.deepEqual(titles, ['Standby site B has no replica of 1 partition', 'Standby site B is 1 min 30 s behind'])
})

test('a reachable standby whose lag is unknown is a problem', () => {
  const unverified = status(0, { ...replica(2, 0), lagMs: null, lagBytes: null })
  const titles = Array.from(standbyProblems(IMAGE, [], [unverified], null), ({ title }) => title)
  assert.deepEqual(titles, ['Standby site B has not confirmed its copy of 1 partition'])
})

test('only a broker that a switch needs blocks it', () => {
  const image: MetadataImage = { ...IMAGE, sites: { active: 'A', switch: { to: 'B', phase: 'copying' } } }
  const progressWithout = (downId: number) => {
    const brokers = IDS.map((brokerId) => ({ brokerId, isUp: brokerId !== downId }) as BrokerStatus)
    return switchProgress(image, brokers, [status(0, replica(2, 0)), status(1, replica(2, 9))], downId !== 1)!
  }
  assert.equal(progressWithout(3).obstacle, '1 partition must catch up in site B: t-1')
  assert.equal(progressWithout(3).hint, null)
  assert.match(progressWithout(2).hint!, /^start or decommission broker 2/)
  assert.match(progressWithout(1).hint!, /^start site A; .*site promote B/)
})
