/** A split worker produces the same output in a worker thread and, when bundled, in the main thread. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { directorySource, planReplay } from '../../index.ts'
import type { FromWorker, SplitResult, WorkerSetup } from '../../replay/engine/thread-messages.ts'
import { type SplitThread, startSplitThread } from '../../replay/engine/worker-pool.ts'
import { LogDirectoryBuilder } from './log-directory-builder.ts'

test('a split is read the same in a worker thread and in the main thread', async () => {
  await using directory = await LogDirectoryBuilder.create()
  for (let index = 0; index < 20; index++) directory.appendNumbers(10)
  await directory.finish()
  const source = directorySource(directory.dataDir)
  const { splits } = await planReplay(source, { topics: ['t'] })
  const setup: WorkerSetup = {
    source: source.spec,
    output: { kind: 'records' },
    filter: undefined,
    readPolicy: { prefetchBytes: 65_536 },
    rateLimit: null,
  }
  const read = async (entry?: null): Promise<{ result: SplitResult; bytes: number }> => {
    let bytes = 0
    let thread: SplitThread | null = null
    const result = await new Promise<SplitResult>((resolve, reject) => {
      const message = (message: FromWorker): void => {
        if (message.type === 'ready') thread?.send({ type: 'split', split: splits[0]!, withHeader: true })
        if (message.type === 'chunk') {
          bytes += message.bytes.length
          thread?.send({ type: 'credit', bytes: message.bytes.length })
        }
        if (message.type === 'done') resolve(message.result)
        if (message.type === 'failed') reject(new Error(message.error.message))
      }
      thread = startSplitThread(setup, { message, ended: reject }, entry)
    })
    await (thread as SplitThread | null)?.end()
    return { result, bytes }
  }
  const inThread = await read()
  assert.equal(inThread.result.recordCount, 200)
  assert.deepEqual(await read(null), inThread)
})
