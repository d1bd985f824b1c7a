/** A test broker in its own thread, which keeps running while the test's event loop is blocked. */
import { Worker } from 'node:worker_threads'

const PROGRAM = `
  const { parentPort } = require('node:worker_threads')
  import(${JSON.stringify(new URL(import.meta.url.endsWith('.ts') ? './test-broker.ts' : './test-broker.js', import.meta.url).href)}).then(async ({ startTestBroker }) => {
    const broker = await startTestBroker()
    parentPort.once('message', async () => {
      await broker[Symbol.asyncDispose]()
      process.exit(0)
    })
    parentPort.postMessage(broker.bootstrap)
  })`

export interface BrokerThread extends AsyncDisposable {
  readonly bootstrap: string
}

/** Starts the broker thread. Dispose of the result to stop it. */
export async function startBrokerThread(): Promise<BrokerThread> {
  const worker = new Worker(PROGRAM, { eval: true })
  const bootstrap = await new Promise<string>((resolve, reject) => {
    worker.once('message', resolve).once('error', reject)
  })
  return {
    bootstrap,
    async [Symbol.asyncDispose]() {
      const ended = new Promise((resolve) => worker.once('exit', resolve))
      worker.postMessage('stop')
      await ended
    },
  }
}

/** Lets pending output leave the process, then blocks the event loop. */
export async function blockEventLoop(ms: number): Promise<void> {
  for (let turn = 0; turn < 4; turn++) await new Promise((resolve) => setImmediate(resolve))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
