import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { MemoryStore } from '../testing/index.ts'
import type { RequestOptions } from './object-store.ts'
import { type AttemptReport, RetryingStore } from './retrying-store.ts'

const BODY = Buffer.alloc(3200)
const RETRY_TIMEOUT_MS = 20_000

/** A store with a manual clock, whose PUTs have scripted outcomes. */
class Fixture extends MemoryStore {
  readonly reports: AttemptReport[] = []
  readonly attempts: { readonly atMs: number; readonly signal: AbortSignal }[] = []
  readonly clock = new ManualClock(0)
  readonly retrying: RetryingStore
  /** `hang` ignores the signal. The last outcome repeats. */
  outcomes: readonly (ErrorName | 'ok' | 'hang')[] = ['ok']

  constructor(random: () => number = () => 0.999_999) {
    super()
    this.retrying = new RetryingStore(this, {
      retryTimeoutMs: RETRY_TIMEOUT_MS,
      clock: this.clock,
      random,
      onAttempt: (report) => this.reports.push(report),
    })
  }

  get attemptTimesMs(): number[] {
    return this.attempts.map(({ atMs }) => atMs)
  }

  override async put(key: string, body: Buffer, { signal }: RequestOptions = {}): Promise<void> {
    const outcome = this.outcomes[this.attempts.length] ?? this.outcomes.at(-1)!
    this.attempts.push({ atMs: this.clock.nowMs(), signal: signal! })
    if (outcome === 'hang') await new Promise(() => undefined)
    else if (outcome !== 'ok') throw new StratalogError(outcome, `attempt ${this.attempts.length}`)
    await super.put(key, body)
  }

  /** Sends a PUT, and advances the clock until no timer is left. */
  async runPut(options?: RequestOptions): Promise<void> {
    const putting = this.retrying.put('key', BODY, options)
    putting.catch(() => undefined)
    do await nextTurn()
    while (await this.clock.step())
    await putting
  }
}

test('until the store has responded, there are three attempts', async () => {
  const fixture = new Fixture()
  fixture.outcomes = ['BUCKET_UNAVAILABLE']
  await assert.rejects(fixture.runPut(), { code: 'BUCKET_UNAVAILABLE', message: 'attempt 3' })
})

test('afterwards, attempts back off exponentially up to 5 s, until the retry timeout', async () => {
  const fixture = new Fixture()
  await assert.rejects(fixture.retrying.get('missing'), { code: 'OBJECT_NOT_FOUND' })
  fixture.outcomes = ['BUCKET_UNAVAILABLE']
  await assert.rejects(fixture.runPut(), { code: 'BUCKET_UNAVAILABLE' })
  assert.deepEqual(fixture.attemptTimesMs, [0, 100, 300, 700, 1500, 3100, 6300, 11_300, 16_300, 21_300])
})

test('jitter shortens a delay by up to half', async () => {
  const fixture = new Fixture(() => 0)
  fixture.outcomes = ['BUCKET_UNAVAILABLE', 'BUCKET_UNAVAILABLE', 'ok']
  await fixture.runPut()
  assert.deepEqual(fixture.attemptTimesMs, [0, 50, 150])
})

test('only BUCKET_UNAVAILABLE is retried', async () => {
  for (const code of ['BUCKET_REQUEST_REJECTED', 'OBJECT_NOT_FOUND', 'OBJECT_CORRUPT', 'INVALID_CONFIG'] as const) {
    const fixture = new Fixture()
    fixture.outcomes = [code, 'ok']
    await assert.rejects(fixture.runPut(), { code, message: 'attempt 1' })
  }
})

test('an attempt that hangs is aborted at a deadline that grows with its size, and is retried', async () => {
  const fixture = new Fixture()
  fixture.outcomes = ['hang']
  const message = 'PUT s3://memory/key did not complete within 60100 ms'
  await assert.rejects(fixture.runPut(), { code: 'BUCKET_UNAVAILABLE', message })
  assert.deepEqual(fixture.attemptTimesMs, [0, 60_200, 120_500])
  assert.ok(fixture.attempts.every(({ signal }) => signal.aborted))
})

test('each attempt is reported, and leaves no listener on the signal', async () => {
  const fixture = new Fixture()
  const { signal } = new AbortController()
  fixture.outcomes = ['BUCKET_UNAVAILABLE', 'ok', 'BUCKET_REQUEST_REJECTED']
  await fixture.runPut({ signal })
  await assert.rejects(fixture.runPut({ signal }))
  await fixture.retrying.get('key', { signal })
  await assert.rejects(fixture.retrying.get('missing', { signal }))
  assert.deepEqual(
    fixture.reports.map(({ kind, outcome, bytes }) => `${kind} ${outcome} ${bytes}`),
    ['put unavailable 0', 'put ok 3200', 'put rejected 0', 'get ok 3200', 'get not-found 0'],
  )
  assert.deepEqual(getEventListeners(signal, 'abort'), [])
})

for (const [stage, outcome] of [
  ['an attempt', 'hang'],
  ['a backoff delay', 'BUCKET_UNAVAILABLE'],
] as const) {
  for (const cause of ['a signal', 'close()']) {
    test(`${cause} cancels a request during ${stage}, and leaves no timer`, async () => {
      const fixture = new Fixture()
      const controller = new AbortController()
      fixture.outcomes = [outcome]
      const putting = assert.rejects(fixture.retrying.put('key', BODY, controller), { code: 'CANCELLED' })
      await nextTurn()
      if (cause === 'a signal') controller.abort()
      else await fixture.retrying.close()
      assert.equal(fixture.clock.timerCount, 0)
      await putting
      await assert.rejects(fixture.retrying.put('key', BODY, controller), { code: 'CANCELLED' })
      assert.equal(fixture.attempts.length, 1)
    })
  }
}
