import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { DecisionCluster } from '../testing/decision-cluster.ts'
import { catchUpAtStart } from './start-catch-up.ts'

test('a starting broker that receives no metadata logs a warning, and the wait can be aborted', async () => {
  const clock = new ManualClock()
  const warnings: unknown[] = []
  const stop = new AbortController()
  const metadataLog = {
    whenApplied: () => new Promise<void>(() => undefined),
    onAdvance: () => () => undefined,
    image: { ...EMPTY_IMAGE, metadataOffset: 3 },
  }
  const registration = { run: 'a', metadataOffset: 12, metadataGeneration: 0 }
  const logger = { warn: (details: object) => void warnings.push(details) }
  const waiting = catchUpAtStart(metadataLog, registration, { brokerId: 1, clock, logger }, stop.signal)
  await clock.advance(11_000)
  assert.deepEqual(warnings, [
    { appliedEnd: 3, registeredAt: 12 },
    { appliedEnd: 3, registeredAt: 12 },
  ])
  stop.abort()
  await assert.rejects(waiting, (error) => isStratalogError(error, 'SHUTTING_DOWN'))
  await clock.advance(60_000)
  assert.equal(warnings.length, 2)
})

test('a registration that the restored controllers have lost is outdated', async () => {
  const { image } = new DecisionCluster(['a'])
  const metadataLog = { whenApplied: async () => undefined, onAdvance: () => () => undefined, image }
  const context = { brokerId: 1, clock: new ManualClock(), logger: { warn: () => undefined } }
  const outcomeOf = (run: string) =>
    catchUpAtStart(
      metadataLog,
      { run, metadataOffset: image.metadataOffset, metadataGeneration: 0 },
      context,
      undefined,
    )
  assert.deepEqual([await outcomeOf(image.brokers.get(1)!.run), await outcomeOf('lost')], ['applied', 'outdated'])
})

test('a registration is outdated if the log stays below its offset', async () => {
  const { image } = new DecisionCluster(['a'])
  const clock = new ManualClock()
  const metadataLog = { whenApplied: () => new Promise<void>(() => undefined), onAdvance: () => () => undefined, image }
  const registration = { run: 'lost', metadataOffset: image.metadataOffset + 10, metadataGeneration: 0 }
  const context = { brokerId: 1, clock, logger: { warn: () => undefined } }
  const outcome = catchUpAtStart(metadataLog, registration, context, undefined)
  await clock.advance(30_000)
  assert.equal(await outcome, 'outdated')
})
