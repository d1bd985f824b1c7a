/** The entry point of a replay's worker thread, which does all but the planning: reads, filters, encodes and writes. */
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '@stratalog/proto'
import { startSplitWorker } from './split-worker.ts'
import type { FromWorker, ToWorker, WorkerSetup } from './thread-messages.ts'

const port = parentPort
invariant(port !== null, 'this file must run in a worker thread')

const send = (message: FromWorker): void => {
  // Chunks are large, so their memory is transferred instead of copied.
  port.postMessage(message, message.type === 'chunk' ? [message.bytes.buffer as ArrayBuffer] : [])
}

const worker = await startSplitWorker(workerData as WorkerSetup, send)
if (worker !== null) {
  port.on('message', (message: ToWorker) => {
    if (message.type === 'stop') void worker.stop().then(() => port.close())
    else worker.receive(message)
  })
}
