import { deepEqual, equal, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import type { LoadResult } from '../load/job.ts'
import type { RunningSystem, SystemLoad } from '../systems/system.ts'
import { writeAndRead } from './write-and-read.ts'

const RESULT = { records: 1 } as LoadResult
const WRITER: SystemLoad = {
  kind: 'paced-produce',
  topic: '',
  partitionCount: 1,
  directory: '',
  valueBytes: 100,
  recordCount: 1,
}
const READER: SystemLoad = { ...WRITER, kind: 'timed-consume' }

/** A system with the given writer, and a reader that waits until it is stopped. */
function systemThat(write: () => Promise<LoadResult | null>) {
  const reader = { isEnded: false }
  const load: RunningSystem['runLoad'] = async ({ kind }, signal) => {
    if (kind === 'paced-produce') return write()
    if (signal?.aborted === false) await once(signal, 'abort')
    reader.isEnded = true
    throw new Error('ended')
  }
  const system: RunningSystem = {
    settings: {},
    pids: () => ({}),
    createTopic: async () => {},
    runLoad: load,
    [Symbol.asyncDispose]: async () => {},
  }
  return { system, reader }
}

test('a writer failure stops the reader and is reported', async () => {
  const { system, reader } = systemThat(() => Promise.reject(new Error('refused')))
  await rejects(writeAndRead(system, WRITER, READER), /refused/)
  equal(reader.isEnded, true)
})

test('without a writer there is nothing to read', async () => {
  const { system, reader } = systemThat(() => Promise.resolve(null))
  deepEqual(await writeAndRead(system, WRITER, READER), { written: null, read: null })
  equal(reader.isEnded, true)
})

test('a system without a reader has the figures of its writer', async () => {
  const { system } = systemThat(() => Promise.resolve(RESULT))
  const load: RunningSystem['runLoad'] = async ({ kind }) => (kind === 'paced-produce' ? RESULT : null)
  deepEqual(await writeAndRead({ ...system, runLoad: load }, WRITER, READER), { written: RESULT, read: null })
})
