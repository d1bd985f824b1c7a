/** Runs a function in a worker thread, for a test that blocks an event loop other than its own. */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

const PROGRAM = `
  const { parentPort, workerData } = require('node:worker_threads')
  import(workerData.module).then(async (module) => {
    parentPort.postMessage(await module[workerData.name](workerData.task))
    process.exit(0)
  })`

/**
 * Calls a function that a module exports, in a worker thread. Rejects with the function's error.
 *
 * @param module the module's URL; it must not define tests.
 */
export async function runInThread<Run extends (task: never) => Promise<unknown>>(
  module: URL,
  name: string,
  task: Parameters<Run>[0],
): Promise<Awaited<ReturnType<Run>>> {
  const worker = new Worker(PROGRAM, { eval: true, workerData: { module: module.href, name, task } })
  const [result] = await once(worker, 'message')
  return result
}
