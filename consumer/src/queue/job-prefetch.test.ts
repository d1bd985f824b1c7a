import { deepEqual, equal, ok } from 'node:assert/strict'
import { test } from 'node:test'
import { stratalog } from '@stratalog/proto'
import type { HeldJob } from './job-locks.ts'
import type { JobMessage } from './job-messages.ts'
import { JobPrefetch } from './job-prefetch.ts'

const job = (offset: number, bytes = 10): JobMessage =>
  stratalog.v1.Job.create({ delivery: { offset }, value: Buffer.alloc(bytes) })

function opened(countMax = 10_000) {
  const held = new Set<HeldJob>()
  const givenBack: number[] = []
  const stream = {
    hold: (each: HeldJob) => void held.add(each),
    release: (each: HeldJob) => void held.delete(each),
    giveBack: async ({ delivery }: JobMessage) => void givenBack.push(delivery?.offset ?? 0),
  }
  return { held, givenBack, prefetch: new JobPrefetch(stream, countMax) }
}

/** Handlers one after the other. */
function handle(prefetch: JobPrefetch, count: number, ms: number): void {
  for (let i = 1; i <= count; i++) prefetch.recordHandlerFinished(1000 + (i - 1) * ms, 1000 + i * ms)
}

test('prefetches as many jobs as are handled in 50 ms, and none when handlers are slow', () => {
  const { prefetch } = opened()
  equal(prefetch.missingCount, 0)
  handle(prefetch, 100, 1)
  equal(prefetch.missingCount, 50)
  prefetch.add(job(1))
  equal(prefetch.missingCount, 49)
  handle(prefetch, 100, 30)
  ok(prefetch.missingCount <= 0)
})

test("prefetch is bounded by the worker's limit and by 4 MiB", () => {
  const few = opened(7).prefetch
  handle(few, 100, 0.5)
  equal(few.missingCount, 7)
  const { prefetch } = opened()
  for (let offset = 0; offset < 100; offset++) prefetch.add(job(offset, 1024 * 1024))
  while (prefetch.take() !== null);
  handle(prefetch, 100, 0.5)
  equal(prefetch.missingCount, 4)
})

test('a job whose lock was lost is skipped', () => {
  const { prefetch, held } = opened()
  for (const offset of [1, 2, 3]) prefetch.add(job(offset))
  const [, second] = held
  held.delete(second!)
  second!.lose(new Error() as never)
  deepEqual(
    [prefetch.take(), prefetch.take(), prefetch.take()].map((each) => each?.delivery?.offset),
    [1, 3, undefined],
  )
  equal(held.size, 0)
})

test('prefetched jobs are returned when none has started for a while', () => {
  const { prefetch, givenBack } = opened()
  for (const offset of [1, 2, 3]) prefetch.add(job(offset))
  prefetch.take()
  prefetch.giveBackIfStuck()
  deepEqual(givenBack, [])
  prefetch.giveBackIfStuck()
  deepEqual(givenBack, [2, 3])
})
