/** The life cycle of a task thread: results, errors, cancellation, crashes and closing. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { completes, until } from '@stratalog/test-support'
import { workerEntry } from './start-worker.ts'
import { TaskThread, type TaskThreadOptions } from './task-thread.ts'
import type { SampleTask } from './test/sample-worker.ts'

const ENTRY = workerEntry(import.meta.url, 'test/sample-worker')!

function openThread(t: TestContext, options: Partial<TaskThreadOptions> = {}): TaskThread<SampleTask, number, string> {
  const thread = new TaskThread<SampleTask, number, string>(ENTRY, { name: 'sample', ...options })
  t.after(() => thread.stop())
  return thread
}

test('there is no entry for a missing file, or for code without a file URL', () => {
  assert.equal(workerEntry(import.meta.url, 'missing-worker'), null)
  assert.equal(workerEntry(undefined, 'test/sample-worker'), null)
  assert.equal(workerEntry('data:text/javascript,', 'test/sample-worker'), null)
})

test('a failed task keeps the fields of its error, and does not affect the thread', async (t) => {
  const thread = openThread(t)
  assert.equal(await thread.run({ kind: 'count' }), 1)
  await assert.rejects(thread.run({ kind: 'fail' }), { code: 'INVALID_REQUEST', hint: 'h', topic: 't', partition: 0 })
  assert.equal(await thread.run({ kind: 'count' }), 2)
})

test('a waiting task reports progress, delays no other, and is cancelled by its signal', async (t) => {
  const thread = openThread(t)
  const controller = new AbortController()
  const reports: string[] = []
  const waiting = thread.run({ kind: 'wait' }, { signal: controller.signal, onProgress: (each) => reports.push(each) })
  await thread.run({ kind: 'count' })
  assert.deepEqual(reports, ['waiting'])
  controller.abort()
  await assert.rejects(waiting, { code: 'CANCELLED' })
  await assert.rejects(thread.run({ kind: 'wait' }, { signal: controller.signal }), { code: 'CANCELLED' })
})

for (const [kind, message] of [
  ['exit', /^crashed: thread sample has exited/],
  ['throw', /^crashed: uncaught/],
] as const) {
  test(`a crash (${kind}) fails all running tasks, and the next task starts a new thread`, async (t) => {
    let stopCount = 0
    const crashError = (cause: Error): Error => new Error(`crashed: ${cause.message}`)
    const thread = openThread(t, { crashError, onStopped: () => stopCount++ })
    await thread.run({ kind: 'count' })
    const tasks = [thread.run({ kind: 'wait' }), thread.run({ kind })]
    await Promise.all(tasks.map((task) => assert.rejects(task, { message })))
    assert.deepEqual([await thread.run({ kind: 'count' }), stopCount], [1, 1])
  })
}

test('an idle thread stops, unless another task starts', async (t) => {
  const thread = openThread(t)
  await thread.run({ kind: 'count' })
  thread.stopIfIdleFor(0)
  assert.equal(await thread.run({ kind: 'count' }), 2)
  thread.stopIfIdleFor(0)
  await until(() => !thread.isRunning)
  assert.equal(await thread.run({ kind: 'count' }), 1)
})

test('close() fails running and later tasks', async (t) => {
  const thread = openThread(t)
  const error = new Error('closed')
  await Promise.all([assert.rejects(thread.run({ kind: 'wait' }), error), thread.close(error)])
  await assert.rejects(thread.run({ kind: 'count' }), error)
  assert.equal(thread.isRunning, false)
})

test('threads start under --input-type, and keep a script alive only while they have tasks', async () => {
  const script = `
    import { TaskThread } from ${JSON.stringify(import.meta.resolve('./task-thread.ts'))}
    const open = () => new TaskThread(new URL(${JSON.stringify(ENTRY.href)}), { name: 'sample' })
    open().start()
    console.log(String(await open().run({ kind: 'count' })))`
  const running = promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script])
  assert.equal((await completes(running, 'the script')).stdout, '1\n')
})
