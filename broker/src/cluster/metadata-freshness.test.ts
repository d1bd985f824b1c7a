import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { MetadataFreshness } from './metadata-freshness.ts'

const LIMIT_MS = 10_000
const NOTHING = (): void => undefined

/** Broker 1 and its view of the controllers. */
class Scene {
  readonly clock = new ManualClock()
  readonly freshness: MetadataFreshness
  readonly changes: boolean[] = []
  reachable: readonly number[] = [1, 2, 3, 4]
  committedOffset = 0
  appliedOffset = 0
  limitMs = LIMIT_MS

  constructor(controllerIds = [2, 3, 4], isTracked = true) {
    const controllers = controllerIds.map((brokerId) => ({ brokerId, generation: 0 }))
    this.freshness = new MetadataFreshness({
      brokerId: 1,
      image: () => ({ controllers, metadataOffset: this.appliedOffset }),
      ageMsMax: isTracked ? () => this.limitMs : null,
      appliedOffsetOf: async (id) => (this.reachable.includes(id) ? this.committedOffset : null),
      clock: this.clock,
      logger: { info: NOTHING, warn: NOTHING, error: NOTHING },
    })
    this.freshness.onChange(() => this.changes.push(this.freshness.isStale))
    this.freshness.start()
  }
}

test('an idle broker stays current with a majority of the controllers, and becomes stale without one', async () => {
  const scene = new Scene()
  scene.reachable = [2, 3]
  await scene.clock.advance(3 * LIMIT_MS)
  assert.deepEqual(scene.changes, [])
  scene.reachable = [2]
  await scene.clock.advance(LIMIT_MS + 500)
  assert.equal(scene.freshness.stalenessError()?.retriable, true)
  scene.reachable = [2, 4]
  await scene.clock.advance(500)
  assert.deepEqual(scene.changes, [true, false])
})

test('a broker that lags behind constant changes is current, and one that stops applying them is not', async () => {
  const scene = new Scene()
  for (let step = 0; step < 60; step++) {
    scene.appliedOffset = scene.committedOffset++
    await scene.clock.advance(500)
  }
  assert.deepEqual(scene.changes, [])
  await scene.clock.advance(LIMIT_MS + 500)
  assert.deepEqual(scene.changes, [true])
})

test('a lowered limit leaves time for a poll, but no more than the previous limit did', async () => {
  for (const previousMs of [0, 900_000]) {
    const [healthy, cutOff] = [new Scene(), new Scene()]
    cutOff.reachable = []
    for (const scene of [healthy, cutOff]) {
      scene.limitMs = previousMs
      await scene.clock.advance(9000)
      scene.limitMs = 5000
      assert.equal(scene.freshness.isStale, false)
      await scene.clock.advance(5500)
    }
    assert.deepEqual([healthy.changes, cutOff.changes], [[], [true]])
  }
  const scene = new Scene()
  scene.reachable = []
  await scene.clock.advance(LIMIT_MS - 500)
  scene.limitMs = 5000
  await scene.clock.advance(1000)
  assert.equal(scene.freshness.isStale, true)
  scene.limitMs = 6000
  assert.equal(scene.freshness.isStale, true)
})

test('a pause makes the metadata stale before any timer runs, except on the only controller', () => {
  const scenes = [new Scene([1, 2, 3]), new Scene([1])]
  for (const { clock } of scenes) clock.suspend(LIMIT_MS + 1)
  assert.deepEqual(
    scenes.map(({ freshness }) => freshness.isStale),
    [true, false],
  )
})

test('without a limit there is only a warning, and without access control not even a timer', async () => {
  const scene = new Scene()
  scene.limitMs = 0
  scene.reachable = []
  await scene.clock.advance(61_000)
  assert.equal(scene.freshness.isStale, false)
  assert.match(scene.freshness.problems()[0]!.text, /may be outdated: .* 61 s ago$/)
  const open = new Scene([2, 3, 4], false)
  open.clock.suspend(100 * LIMIT_MS)
  assert.deepEqual([open.freshness.isStale, open.freshness.ageMs, open.clock.timerCount], [false, null, 0])
})

test('a broker that serves has applied every change that is older than the limit', async () => {
  const step = fc.record({
    reachable: fc.subarray([2, 3, 4]),
    commits: fc.boolean(),
    appliesCount: fc.nat(2),
    isPaused: fc.boolean(),
    ms: fc.nat(LIMIT_MS / 2),
  })
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 20 }), async (steps) => {
      const scene = new Scene()
      const committedAtMs: number[] = []
      for (const { reachable, commits, appliesCount, isPaused, ms } of steps) {
        scene.reachable = reachable
        scene.appliedOffset = Math.min(scene.committedOffset, scene.appliedOffset + appliesCount)
        if (commits) scene.committedOffset = committedAtMs.push(scene.clock.monotonicMs())
        if (isPaused) scene.clock.suspend(ms)
        else await scene.clock.advance(ms)
        const missedForMs = scene.clock.monotonicMs() - (committedAtMs[scene.appliedOffset] ?? Number.POSITIVE_INFINITY)
        assert.ok(scene.freshness.isStale || missedForMs <= LIMIT_MS)
      }
    }),
  )
})
