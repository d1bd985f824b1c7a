/**
 * The simulation of whole brokers in CI: seeds with every kind of fault, a few from `TEST_SEED`, power losses of the
 * whole cluster, and proof that a seed always runs the same way. `npm run sim -- --broker` runs more.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BROKER_FAULT_KINDS, DISK_OUTAGE_KINDS } from '@stratalog/broker/simulation'
import { fixedSeeds, testSeedRange } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import { EVERY_FAULT_SEED_COUNT } from './simulator.ts'

/** Each kind of fault in two of them. */
const EVERY_FAULT = Array.from({ length: 2 * EVERY_FAULT_SEED_COUNT }, (_, seed) => seed)
const REPEATED_SEED = 1
const RANDOM_COUNT = 1

test('seeds with every kind of fault violate no invariant and are deterministic', async () => {
  const reports = await assertSeeds({ seeds: EVERY_FAULT, faults: 'everyFault' })
  const sum = (value: (report: (typeof reports)[number]) => number): number =>
    reports.reduce((total, report) => total + value(report), 0)
  const missing = BROKER_FAULT_KINDS.filter((kind) => sum(({ faults }) => faults.get(kind) ?? 0) === 0)
  assert.deepEqual(missing, [], 'kinds of faults that never occur')
  assert.ok(sum(({ acknowledged }) => acknowledged) > 1_500, `${sum(({ acknowledged }) => acknowledged)} acknowledged`)
  assert.ok(sum(({ read }) => read) > 1_500, `${sum(({ read }) => read)} read`)
  assert.ok(sum(({ elections }) => elections) > 10 * reports.length, `${sum(({ elections }) => elections)} elections`)
  assert.ok(sum(({ journal }) => journal?.interruptedRounds ?? 0) > 0, 'no crash falls within a round')
  assert.ok(reports.every(({ recoveryMs }) => recoveryMs !== null))
  assert.equal(new Set(reports.map(({ hash }) => hash)).size, reports.length)
  const [repeated] = await assertSeeds({ seeds: [REPEATED_SEED], faults: 'everyFault' })
  assert.equal(repeated?.hash, reports[REPEATED_SEED]?.hash)
})

test('new seeds violate no invariant', async () => {
  await assertSeeds({ seeds: testSeedRange(RANDOM_COUNT), faults: 'drawn' })
})

test('nothing acknowledged is lost when all brokers lose power simultaneously, repeatedly', async () => {
  const reports = await assertSeeds({ seeds: [1], faults: 'powerLosses' })
  for (const { faults } of reports) assert.ok((faults.get('power-loss-all') ?? 0) > 5)
})

test('no acknowledged write is lost when a disk hangs, then fails, and reports the error only once', async () => {
  const reports = await assertSeeds({ seeds: fixedSeeds(1), faults: 'hangingDisks' })
  assert.ok(
    reports.some(({ failedSharedSyncs }) => failedSharedSyncs > 0),
    'no shared sync has failed',
  )
})

test('journals wrap, fill, span rolls and are replayed, and replicas that lose theirs catch up', async () => {
  const reports = await assertSeeds({ seeds: fixedSeeds(4), faults: 'lostJournals' })
  // These seeds have few crashes of single brokers, so the seeds with every kind of fault cover interrupted rounds.
  const counts = reports
    .flatMap(({ journal }) => Object.entries(journal!))
    .filter(([kind]) => kind !== 'interruptedRounds')
  const missing = counts.filter(([kind]) => !counts.some(([other, count]) => other === kind && count > 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('one disk that hangs, crawls or refuses writes stops nothing, and equally slow ones move nothing', async () => {
  const reports = await assertSeeds({ seeds: fixedSeeds(DISK_OUTAGE_KINDS.length), faults: 'diskOutages' })
  assert.deepEqual(new Set(reports.map(({ diskOutage }) => diskOutage?.kind)), new Set(DISK_OUTAGE_KINDS))
  assert.ok(
    reports.some(({ diskOutage }) => diskOutage!.shortLeaderCount > 0),
    'no leader has restarted with less than it had acknowledged',
  )
})

test('transactions are atomic under all broker faults', async () => {
  await assertSeeds({ seeds: [0, 1], faults: 'transactions' })
})

test('moves that are cancelled, replaced and decommissioned behind a cut-off controller lose no needed copy', async () => {
  const reports = await assertSeeds({ seeds: fixedSeeds(5), faults: 'moves' })
  const counts = reports.flatMap(({ moves }) => Object.entries(moves!))
  const missing = counts.filter(([kind]) => !counts.some(([other, count]) => other === kind && count > 0))
  assert.deepEqual(missing, [], 'steps and actions that never occur')
})

test('replicas that are corrupt in different batches repair each other', async () => {
  const reports = await assertSeeds({ seeds: fixedSeeds(3), faults: 'repairs' })
  assert.ok(reports.some(({ faults }) => faults.has('scattered-flips')))
})
