/** Tests that each cause is reported as one problem when brokers, disks, replicas and consumers fail. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BrokerHealth, BrokerStatus, PartitionStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import { NO_PROBLEMS } from '../../cluster/cluster-types.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { type ClusterSnapshot, countPartitionsAtRisk, findProblems } from './find-problems.ts'
import type { RankedProblem } from './problem.ts'
import { ProblemTimes } from './problem-times.ts'

const NOW_MS = 1_800_000_000_000
const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

function brokerOf(brokerId: number, health: Partial<BrokerHealth> = {}, isUp = true): BrokerStatus {
  const counts = { leaderCount: 0, replicaCount: 0, logBytes: 0 }
  const disk = { freeBytes: 5 * 2 ** 30, totalBytes: 100 * 2 ** 30 }
  const process = { isStopping: false, pid: 1, version: '0.2.0', startedAtMs: 0 }
  const report = {
    ...process,
    ...counts,
    problems: [],
    disk,
    notices: [],
    health: { ...NO_PROBLEMS, ...health },
  }
  const flags = { isUp, isDrained: false, isDecommissioning: false, featureLevelMax: 6 }
  return { brokerId, ...flags, report: isUp ? report : null }
}

/** @param good brokers whose replicas are live and have the whole log; the first leads. */
function partitionOf(
  partition: number,
  brokerIds: readonly number[],
  good: readonly number[],
  problems?: PartitionStatus['problems'],
): PartitionStatus {
  const isLed = good.length > brokerIds.length / 2
  const replicas = brokerIds.map((brokerId): ReplicaStatus => {
    const isGood = good.includes(brokerId)
    const role = isLed ? (brokerId === good[0] ? 'leader' : 'voter') : 'missing'
    return { brokerId, generation: 0, role, logEndOffset: 0, lagOffsets: 0, isLive: isGood, isCaughtUp: isGood }
  })
  const found = !isLed ? ['leaderless' as const] : good.length < brokerIds.length ? ['under-replicated' as const] : []
  return {
    topic: 'orders',
    topicId: '0'.repeat(32),
    partition,
    leaderEpoch: 1,
    target: null,
    log: null,
    leaderId: isLed ? good[0]! : null,
    replicas,
    problems: problems ?? found,
  }
}

function groupOf(groupId: string, more: Partial<GroupProgress>): GroupProgress {
  const none = { topics: [], stalls: [], stop: null, emptySinceMs: null }
  return { groupId, state: 'stable', memberCount: 1, lagRecords: 0, lagMs: 0, ...none, ...more }
}

function problemsOf(facts: Partial<ClusterSnapshot>): RankedProblem[] {
  const controllers = { leaderId: 1, brokerIds: [1, 2, 3] }
  const hostOf = (brokerId: number) => `host-${brokerId}`
  return findProblems({
    brokers: [],
    partitions: [],
    groups: [],
    tableProblems: [],
    controllers,
    hostOf,
    nowMs: NOW_MS,
    ...facts,
  })
}

function kindsOf(facts: Partial<ClusterSnapshot>): string[] {
  return problemsOf(facts).map(({ kind }) => kind)
}

test('a lost broker is one problem, however many partitions it leaves under-replicated', () => {
  const lostAtMs = NOW_MS - 11 * MINUTE_MS
  const noticed = [{ lost: [{ brokerId: 4, sinceMs: lostAtMs + 50 }] }, { lost: [{ brokerId: 4, sinceMs: lostAtMs }] }]
  const partitions = Array.from({ length: 1642 }, (_, i) =>
    partitionOf(i, [1, 2, i < 642 ? 4 : 3], i < 642 ? [1, 2] : [1, 2, 3]),
  )
  const brokers = [brokerOf(1, noticed[0]), brokerOf(2, noticed[1]), brokerOf(3), brokerOf(4, {}, false)]
  assert.deepEqual(problemsOf({ brokers, partitions }), [
    {
      kind: 'broker-unreachable',
      severity: 'urgent',
      consequence: 'at-risk',
      title: 'Broker 4 is unreachable',
      text: '642 partitions have fewer replicas, but reads and writes still work. Another failure can cause an outage or lose records.',
      sinceAtMs: lostAtMs,
      place: { brokerId: 4 },
      command: 'stratalog broker list',
    },
  ])
  assert.equal(countPartitionsAtRisk(partitions), 642, 'partitions with two of three replicas are at risk')
})

test('a move is named in the problem of the target broker that blocks it', () => {
  const room = { level: 'exhausted', sinceMs: NOW_MS, fullAtMs: null } as const
  const brokers = [brokerOf(1), brokerOf(2), brokerOf(3), brokerOf(4, {}, false), brokerOf(5, { room }), brokerOf(6)]
  const partitions = [4, 4, 5, 6].map((id, i) => ({ ...partitionOf(i, [1, 2, 3], [1, 2, 3]), target: [1, 2, id] }))
  const textByKind = Object.fromEntries(problemsOf({ brokers, partitions }).map(({ kind, text }) => [kind, text]))
  assert.match(textByKind['broker-unreachable']!, /The moves of orders-0 and orders-1 are blocked; .*move-cancel/)
  assert.match(textByKind['disk-full']!, /The move of orders-2 is blocked/)
})

test('leaderless partitions are reported with the brokers that they need', () => {
  const lost = [
    { brokerId: 2, sinceMs: 5000 },
    { brokerId: 3, sinceMs: 9000 },
    { brokerId: 5, sinceMs: 1000 },
  ]
  const brokers = [brokerOf(1, { lost }), ...[2, 3, 5].map((id) => brokerOf(id, {}, false)), brokerOf(4)]
  const partitions = [
    partitionOf(0, [1, 2, 3], [1]),
    partitionOf(1, [1, 3, 2], [1]),
    partitionOf(2, [1, 4, 2], [1, 4]),
    partitionOf(3, [1, 4, 5], [1, 4]),
  ]
  const [urgent, warning, ...others] = problemsOf({ brokers, partitions })
  assert.deepEqual(others, [])
  assert.equal(urgent!.title, '2 partitions have no leader, as brokers 2 and 3 are unreachable')
  assert.match(urgent!.text, /until enough of them are back\. A further 1 partition has fewer replicas/)
  assert.deepEqual([urgent!.severity, urgent!.sinceAtMs, urgent!.place], ['urgent', 9000, {}])
  assert.deepEqual([warning!.kind, warning!.place], ['broker-unreachable', { brokerId: 5 }])
})

test('controllers that are lost together are reported as the cause of the missing controller', () => {
  const brokers = [brokerOf(1), brokerOf(2, {}, false), brokerOf(3, {}, false)]
  const controllers = { leaderId: null, brokerIds: [1, 2, 3] }
  const [problem, ...others] = problemsOf({ brokers, controllers })
  assert.deepEqual(others, [])
  assert.deepEqual([problem!.kind, problem!.sinceAtMs], ['no-controller', null])
  assert.match(problem!.title, /no active controller, as brokers 2 and 3 are unreachable/)
  assert.deepEqual(
    kindsOf({ brokers: [brokerOf(1)], controllers }),
    ['no-controller'],
    'no controller is reported during an election',
  )
})

test('a full disk is one problem, which counts the partitions that reject writes', () => {
  const room = { level: 'reserve' as const, sinceMs: 7000, fullAtMs: NOW_MS }
  const brokers = [brokerOf(1, { room }), brokerOf(2), brokerOf(3)]
  const full = [0, 1, 2].map((id) => partitionOf(id, [1, 2, 3], [2, 3], ['disk-full', 'under-replicated']))
  const [problem, ...others] = problemsOf({ brokers, partitions: full })
  assert.deepEqual(others, [])
  assert.deepEqual([problem!.kind, problem!.severity, problem!.sinceAtMs], ['disk-full', 'urgent', 7000])
  assert.match(problem!.text, /^It has 5 GiB of 100 GiB free\. 3 partitions reject writes but can still be read\./)
})

test('brokers that share a disk have one problem with it', () => {
  const room = { level: 'reserve' as const, sinceMs: 7000, fullAtMs: null }
  const brokers = [brokerOf(1, { room }), brokerOf(2, { room: { ...room, sinceMs: 6000 } }), brokerOf(3, { room })]
  const hostOf = (brokerId: number) => (brokerId === 3 ? 'other' : 'same')
  const [shared, own, ...others] = problemsOf({ brokers, hostOf })
  assert.deepEqual([shared!.title, shared!.sinceAtMs], ['The disk of brokers 1 and 2 is full', 6000])
  assert.deepEqual([own!.title, others], ['The disk of broker 3 is full', []])
})

test('a disk that will be full within a day is a warning', () => {
  const outlook = (fullInMs: number | null, level: 'ample' | 'low' = 'ample') => ({
    brokers: [brokerOf(2, { room: { level, sinceMs: null, fullAtMs: fullInMs === null ? null : NOW_MS + fullInMs } })],
  })
  const [filling] = problemsOf(outlook(9.5 * HOUR_MS))
  assert.deepEqual(
    [filling!.title, filling!.severity],
    ['The disk of broker 2 will be full in about 9 h 30 min', 'warning'],
  )
  assert.deepEqual(kindsOf(outlook(25 * HOUR_MS)), [])
  assert.deepEqual(
    problemsOf(outlook(null, 'low')).map(({ title }) => title),
    ['The disk of broker 2 is nearly full'],
  )
})

test('corrupt and rebuilding replicas are reported as the cause of under-replicated partitions', () => {
  const damaged = [{ topic: 'orders', partition: 0, reason: 'CORRUPT_MESSAGE: the batch at 17 is damaged' }]
  const brokers = [
    brokerOf(1, { damaged, damagedCount: 1 }),
    brokerOf(2),
    brokerOf(3, { rebuild: 'its folder was empty' }),
  ]
  const [first, second, ...others] = problemsOf({
    brokers,
    partitions: [partitionOf(0, [1, 2, 3], [2, 3]), partitionOf(1, [1, 2, 3], [1, 2])],
  })
  assert.deepEqual(others, [])
  assert.equal(first!.title, 'The replica of orders-0 on broker 1 is not served')
  assert.equal(
    first!.text,
    'Other brokers serve these partitions. Another failure can cause an outage or lose records. CORRUPT_MESSAGE: the batch at 17 is damaged.',
  )
  assert.equal(
    second!.text,
    'Its folder was empty. Until it is done, 1 partition has fewer replicas. Another failure can cause an outage or lose records.',
  )
  const alone = problemsOf({ brokers, partitions: [partitionOf(0, [1], [])] })
  assert.deepEqual([alone[0]!.kind, alone[0]!.severity], ['damaged-replicas', 'urgent'])
})

test('corruption is named in the title, and is urgent although a lost broker explains the missing leader too', () => {
  const damaged = [{ topic: 'orders', partition: 0, reason: 'PARTITION_DAMAGED: the batch at 17 is corrupt' }]
  const brokers = [brokerOf(1), brokerOf(2, { damaged, damagedCount: 1 }), brokerOf(3, {}, false)]
  const [outage, corruption] = problemsOf({ brokers, partitions: [partitionOf(0, [1, 2, 3], [1])] })
  assert.equal(outage!.kind, 'leaderless-partitions')
  assert.equal(
    corruption!.title,
    'The replica of orders-0 on broker 2 is not served because of corruption or data loss',
  )
  assert.equal(corruption!.severity, 'urgent')
  assert.match(corruption!.text, /^1 partition cannot be written or read/)
})

test('a problem from several brokers is reported once, and an unexplained one is reported as is', () => {
  const others = ['its certificate expires in 12 days: replace the file']
  const [remark] = problemsOf({
    brokers: [brokerOf(1, { others }), brokerOf(2, { others, otherKinds: ['certificate-outdated'] })],
  })
  assert.deepEqual(
    [remark!.title, remark!.text],
    [
      'Brokers 1 and 2: its certificate expires in 12 days',
      'Replace the file. Connections work until the certificate expires.',
    ],
  )
  const brokers = [brokerOf(1), brokerOf(2), brokerOf(3)]
  const behind = [partitionOf(0, [1, 2, 3], [1, 2]), partitionOf(1, [1, 2, 3], [1, 2])]
  assert.deepEqual(
    problemsOf({ brokers, partitions: behind }).map(({ title }) => title),
    ['2 replicas on broker 3 are behind'],
  )
  assert.deepEqual(kindsOf({ brokers, partitions: [partitionOf(0, [1, 2, 3], [])] }), ['leaderless-partitions'])
})

test('a stuck group is reported with its record, and a stalled group with its partition', () => {
  const place = { topic: 'invoices', partition: 7, offset: 481 }
  const since = (minutes: number) => ({ ...place, sinceAtMs: NOW_MS - minutes * MINUTE_MS })
  const stalls = [{ memberId: 'writer-3', ...since(11) }]
  const [stuck, ...others] = problemsOf({
    groups: [groupOf('writer', { stalls, stop: since(60), lagRecords: 26_409 })],
  })
  assert.deepEqual(others, [])
  assert.deepEqual([stuck!.kind, stuck!.severity], ['stuck-group', 'warning'])
  assert.deepEqual(stuck!.place, { group: 'writer', ...place, memberId: 'writer-3' })
  assert.match(stuck!.text, /offset 481 for 11 min\. The group's lag is 26,409 records/)
  assert.deepEqual(kindsOf({ groups: [groupOf('g', { stalls: [{ memberId: 'm', ...since(0.5) }] })] }), [])
  assert.deepEqual(kindsOf({ groups: [groupOf('g', { stop: since(11), lagRecords: 5 })] }), ['lagging-group'])
  assert.deepEqual(kindsOf({ groups: [groupOf('g', { stop: since(9), lagRecords: 5 })] }), [])
})

test('a group with lag and no members is a warning, and many such groups are summarized', () => {
  const empty = { memberCount: 0, state: 'empty' as const, emptySinceMs: NOW_MS - HOUR_MS }
  const [problem] = problemsOf({ groups: [groupOf("it's", { ...empty, lagRecords: 3 })] })
  assert.deepEqual([problem!.severity, problem!.command], ['warning', "stratalog group describe 'it'\\''s'"])
  assert.deepEqual(kindsOf({ groups: [groupOf('g', empty)] }), [], 'a group without lag is not a problem')
  const many = Array.from({ length: 300 }, (_, i) => groupOf(`g${i}`, { ...empty, lagRecords: 3 }))
  const [sum, ...others] = problemsOf({ groups: many })
  assert.deepEqual(others, [])
  assert.equal(sum!.title, '300 consumer groups have no members but have unread records')
  assert.equal(sum!.text, 'g0, g1, g2, g3, g4 and 295 more.')
})

test('problems are ranked by their consequence', () => {
  const emptyGroup = groupOf('a', { memberCount: 0, emptySinceMs: 0, lagRecords: 1 })
  const stuck = groupOf('b', { stalls: [{ memberId: 'm', topic: 't', partition: 0, offset: 1, sinceAtMs: 0 }] })
  const others = ['tiered storage: no upload', 'something new', 'tiered storage: an object is missing']
  const otherKinds = ['uploads-stopped', 'kind-of-a-later-release', 'objects-lost']
  const brokers = [brokerOf(1, { others, otherKinds }), brokerOf(2), brokerOf(3, {}, false)]
  const problems = problemsOf({ brokers, partitions: [partitionOf(0, [3], [])], groups: [emptyGroup, stuck] })
  assert.deepEqual(
    problems.map(({ consequence, severity, title }) => `${consequence}, ${severity}: ${title}`),
    [
      'records-lost, urgent: Broker 1: tiered storage has lost objects',
      'unavailable, urgent: 1 partition has no leader, as broker 3 is unreachable',
      'at-risk, urgent: Broker 1: tiered storage has stopped uploading',
      'degraded, warning: Broker 1: something new',
      'degraded, warning: Consumer group b is stuck on t-0',
      'advisory, warning: Consumer group a has no members',
    ],
  )
})

test('the start time of a problem is known if a check ran shortly before it began', () => {
  const times = new ProblemTimes()
  const [problem] = problemsOf({ partitions: [partitionOf(0, [1], [])] })
  const at = (nowMs: number, problems = [problem!]) => times.addStartTimes(problems, nowMs)[0]?.sinceAtMs
  assert.equal(at(1000), null, 'the problem may predate the first check')
  assert.equal(at(2000), null)
  assert.equal(at(3000, []), undefined)
  assert.equal(at(4000), 4000)
  assert.equal(at(50_000), 4000)
  assert.equal(at(900_000), null, 'the problem may have ended and returned')
  assert.equal(at(910_000, []), undefined)
  assert.equal(at(999_000), null)
})
