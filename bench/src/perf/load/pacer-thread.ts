/** The worker thread of `pace`. It sleeps until each due time and then posts a message. */
import { parentPort, workerData } from 'node:worker_threads'
import { nowNs, type PacerPlan } from './pacer.ts'

const NS_PER_MS = 1e6

const { startNs, intervalNs, count } = workerData as PacerPlan
const neverNotified = new Int32Array(new SharedArrayBuffer(4))
for (let turn = 0; turn < count; turn++) {
  for (
    let remainingNs = startNs + turn * intervalNs - nowNs();
    remainingNs > 0;
    remainingNs = startNs + turn * intervalNs - nowNs()
  ) {
    Atomics.wait(neverNotified, 0, 0, remainingNs / NS_PER_MS)
  }
  parentPort?.postMessage(null)
}
