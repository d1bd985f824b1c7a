/** The timer thread of `pace` in pacer.ts. It posts `count` messages, one every `intervalNs`, starting at `startNs`. */
import { parentPort, workerData } from 'node:worker_threads'
import { nowNs, type PacerPlan } from './pacer.ts'

const NS_PER_MS = 1e6

const { startNs, intervalNs, count } = workerData as PacerPlan
const neverNotified = new Int32Array(new SharedArrayBuffer(4))
for (let tick = 0; tick < count; tick++) {
  for (
    let remainingNs = startNs + tick * intervalNs - nowNs();
    remainingNs > 0;
    remainingNs = startNs + tick * intervalNs - nowNs()
  ) {
    Atomics.wait(neverNotified, 0, 0, remainingNs / NS_PER_MS)
  }
  parentPort?.postMessage(null)
}
