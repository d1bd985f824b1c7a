/** Every kind of state survives a switch and a promotion, and so does an incremental backup. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually, TemporaryDirectory, testSeedRange } from '@stratalog/test-support'
import { BACKUP_SETTINGS, startBackupCluster } from '../backup/backup-fixture.ts'
import { History } from '../backup/history.ts'
import { observe } from '../backup/observations.ts'
import { assertEqual, assertSameBehaviorOverTime, endTransaction } from '../backup/random-history.ts'
import { STEPS } from '../backup/steps.ts'
import { caughtUp, startSites, switchTo } from './site-fixture.ts'

type State = Record<string, unknown>

const OPTIONS = { settingsOf: () => BACKUP_SETTINGS }

/** Changes every kind of state, and backs it up. Returns the resulting state. */
async function age(history: History, backup: string): Promise<State> {
  const { cluster } = history
  for (const step of Object.values(STEPS)) await step(history)
  await endTransaction(history)
  // A step may delete records that no run has saved.
  const { stderr } = await cluster.run(['backup', backup, '--allow-incomplete'])
  assert.doesNotMatch(stderr.replaceAll('warning: RECORDS_MISSED', ''), /warning/)
  // A new coordinator redelivers the jobs that are in flight, so a restart makes the states comparable.
  await cluster.restart()
  return await eventually(async () => {
    const state = await observe(cluster)
    assert.deepEqual(state['transaction'], { transactions: [], errors: [] })
    // A share group's records that were in flight have a short backoff after the restart.
    assert.doesNotMatch(JSON.stringify(state['share-group']), /"delayed":[1-9]/)
    assert.deepEqual(await observe(cluster), state)
    return state
  })
}

/** A recovery forgets the ids of enqueued jobs, so that lost jobs can be put again. */
function withoutDeduplicationIds(state: State): State {
  const queues = Object.entries(state['delayed-job'] as Record<string, { readonly isPut?: boolean }[]>)
  const waiting = queues.map(([queue, jobs]) => [queue, jobs.filter(({ isPut }) => !isPut)])
  return { ...state, 'delayed-job': Object.fromEntries(waiting) }
}

for (const seed of testSeedRange(1)) {
  test(`state and backups across a switch and a promotion, seed ${seed}`, async () => {
    using directory = new TemporaryDirectory()
    const backup = directory.join('with-sites')
    await using source = await startSites(OPTIONS)
    const history = new History(source, seed)

    const beforeSwitch = await age(history, backup)
    await switchTo(source, 'B')
    await eventually(async () => assert.deepEqual(await observe(source), beforeSwitch))

    const beforePromotion = await age(history, backup)
    await caughtUp(source)
    await source.lose('B')
    await source.run(['site', 'promote', 'A', '--yes'], { site: 'A' })
    await eventually(async () => assert.deepEqual(await observe(source), withoutDeduplicationIds(beforePromotion)))

    await age(history, backup)
    await source.run(['backup', 'verify', backup, '--allow-incomplete'])
    await using plain = await startBackupCluster()
    await plain.run(['restore', backup, '--allow-incomplete'])
    await assertEqual(source, plain, observe)

    await plain.run(['backup', directory.join('without-sites')])
    await using restored = await startSites(OPTIONS)
    await restored.run(['restore', directory.join('without-sites')])
    await switchTo(restored, 'B')
    await assertEqual(source, restored, observe)
    await assertSameBehaviorOverTime(source, restored)
  })
}
