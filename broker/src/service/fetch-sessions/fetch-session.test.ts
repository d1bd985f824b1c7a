import assert from 'node:assert/strict'
import { test } from 'node:test'
import { scaled } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import { Listeners } from '../../runtime/listeners.ts'
import {
  FetchSession,
  nextEpoch,
  type SessionOutcome,
  type SessionPartitionKey,
  type SessionRange,
} from './fetch-session.ts'

interface Wanted extends SessionPartitionKey {
  readonly offset: number
}

const PARTITION_COUNT = 5

/** Partitions of one topic, and a client that reads them through a session. */
class World {
  readonly session = new FetchSession<Wanted>()
  readonly logs = Array.from({ length: PARTITION_COUNT }, () => ({
    range: { start: 0, end: 0, stableEnd: 0 },
    hasError: false,
    listeners: new Listeners(),
  }))
  /** The offsets that a client without a session would request. */
  readonly offsets = new Map<number, number>()
  /** The client's view, from all responses so far. */
  readonly known = new Map<number, SessionRange | null>()
  watchCount = 0
  readCount = 0

  want(partition: number, offset: number): void {
    this.offsets.set(partition, offset)
    this.session.update([{ topicKey: 't', partition, offset }], [])
  }

  forget(partition: number): void {
    this.offsets.delete(partition)
    this.known.delete(partition)
    this.session.update([], [{ topicKey: 't', partition }])
  }

  change(partition: number, kind: Change): void {
    const log = this.logs[partition]!
    const { start, end, stableEnd } = log.range
    if (kind === 'append') log.range = { start, end: end + 1, stableEnd }
    if (kind === 'commit') log.range = { start, end, stableEnd: end }
    if (kind === 'trim') log.range = { start: stableEnd, end, stableEnd }
    if (kind === 'toggle-error') log.hasError = !log.hasError
    log.listeners.notify()
  }

  /** The result of a read without a session and without limits. */
  read(partition: number, offset: number): SessionOutcome {
    const { range, hasError } = this.logs[partition]!
    if (hasError || offset < range.start)
      return { range: null, hasRecords: false, needsClientAction: false, isCaughtUp: false }
    return {
      range,
      hasRecords: offset < range.stableEnd,
      needsClientAction: false,
      isCaughtUp: offset >= range.stableEnd,
    }
  }

  /**
   * @param limit partitions that may get records.
   * @param meanwhile runs while the request waits.
   * @returns the response.
   */
  fetch(
    limit: number,
    meanwhile = (): void => undefined,
    afterRead = (): void => undefined,
  ): Map<number, SessionOutcome> {
    const round = this.session.begin(({ partition }, listener) => {
      const stop = this.logs[partition]!.listeners.add(listener)
      this.watchCount++
      return () => {
        this.watchCount--
        stop()
      }
    })
    const taken = round.take()
    const stopListening = round.onDue(() => taken.push(...round.take()))
    meanwhile()
    stopListening()
    let left = limit
    const outcomes = taken.map(({ partition, offset }) => {
      const outcome = this.read(partition, offset)
      return outcome.hasRecords && left-- <= 0 ? { ...outcome, hasRecords: false } : outcome
    })
    this.readCount += taken.length
    afterRead()
    const included = round.complete(outcomes)!
    const response = new Map(
      taken.flatMap(({ partition }, i) => (included[i] ? [[partition, outcomes[i]!] as const] : [])),
    )
    for (const [partition, { range }] of response) this.known.set(partition, range)
    return response
  }
}

const CHANGES = ['append', 'commit', 'trim', 'toggle-error', 'nothing'] as const
type Change = (typeof CHANGES)[number]

const partitions = fc.nat(PARTITION_COUNT - 1)
const changes = fc.array(fc.tuple(partitions, fc.constantFrom(...CHANGES)), { maxLength: 3 })
const steps = fc.record({
  wanted: fc.array(fc.tuple(partitions, fc.nat(3)), { maxLength: 2 }),
  forgotten: fc.array(partitions, { maxLength: 1 }),
  before: changes,
  meanwhile: changes,
  afterRead: changes,
  limit: fc.nat(PARTITION_COUNT),
  consumes: fc.boolean(),
})

test('a client with a session learns exactly what it would learn from full requests', async () => {
  const property = fc.property(fc.array(steps, { maxLength: 40, size: 'max' }), (all) => {
    const world = new World()
    const apply = (list: readonly (readonly [number, Change])[]): void => {
      for (const [partition, kind] of list) world.change(partition, kind)
    }
    for (const { wanted, forgotten, before, meanwhile, afterRead, limit, consumes } of all) {
      for (const [partition, offset] of wanted) world.want(partition, offset)
      for (const partition of forgotten) world.forget(partition)
      apply(before)
      const knownBefore = new Map(world.known)
      const full = new Map<number, SessionOutcome>()
      const readAll = (): void => {
        for (const [partition, offset] of world.offsets) full.set(partition, world.read(partition, offset))
        apply(afterRead)
      }
      const response = world.fetch(limit, () => apply(meanwhile), readAll)
      assert.deepEqual(world.known, new Map([...full].map(([partition, { range }]) => [partition, range])))
      const withRecords = (outcomes: typeof full) => [...outcomes].filter(([, { hasRecords }]) => hasRecords)
      assert.equal(withRecords(response).length, Math.min(limit, withRecords(full).length))
      for (const [partition, { range }] of full)
        assert.ok(range !== null || response.has(partition), 'errors are repeated in every response')
      for (const [partition, { range, hasRecords }] of response) {
        if (range !== null && !hasRecords) assert.notDeepEqual(range, knownBefore.get(partition))
      }
      if (consumes) for (const [partition, { range }] of withRecords(response)) world.want(partition, range!.stableEnd)
      assert.ok(world.watchCount <= world.session.size)
    }
    world.session.close()
    assert.equal(world.watchCount, 0)
  })
  await fc.assert(property, { numRuns: scaled(150) })
})

function worldOfAll(): World {
  const world = new World()
  for (let partition = 0; partition < PARTITION_COUNT; partition++) world.want(partition, 0)
  world.fetch(0)
  return world
}

test('idle partitions are not read until they change', () => {
  const world = worldOfAll()
  world.fetch(1)
  assert.equal(world.readCount, PARTITION_COUNT)
  assert.deepEqual([...world.fetch(1, () => world.change(3, 'append')).keys()], [3])
  assert.equal(world.readCount, PARTITION_COUNT + 1)
  world.session.makeAllDue()
  assert.equal(world.fetch(1).size, 0)
  assert.equal(world.readCount, 2 * PARTITION_COUNT + 1)
})

test('under a limit, partitions get records in turn', () => {
  const world = worldOfAll()
  for (const partition of [4, 0, 2]) for (const kind of ['append', 'commit'] as const) world.change(partition, kind)
  const served = Array.from({ length: 6 }, () => [...world.fetch(1)].find(([, { hasRecords }]) => hasRecords)![0])
  assert.deepEqual(served, [0, 2, 4, 0, 2, 4])
})

test('a later request supersedes a waiting one and takes over its partitions', () => {
  const world = worldOfAll()
  world.change(1, 'append')
  const waiting = world.session.begin(() => () => undefined)
  assert.equal(waiting.take().length, 1)
  assert.deepEqual([...world.fetch(1).keys()], [1])
  assert.equal(waiting.complete([world.read(1, 0)]), null)
})

test('a request that waits while its session is closed reads all partitions, and watches none', () => {
  const world = worldOfAll()
  world.fetch(1, () => world.session.close())
  assert.deepEqual([world.readCount, world.watchCount], [2 * PARTITION_COUNT, 0])
})

test('the epoch wraps to 1', () => {
  assert.deepEqual([0, 1, 2 ** 31 - 1].map(nextEpoch), [1, 2, 1])
})
