/**
 * Measures the lowest latency that this machine allows, one record at a time.
 *
 * Each record makes a round trip to another thread over loopback TCP. It is then appended to a file, with `fdatasync`
 * if the durability class requires it. With several replicas, a second round trip simulates the one between leader and
 * follower. Only one sync is included, because leader and follower sync concurrently.
 */
import { once } from 'node:events'
import { open } from 'node:fs/promises'
import { createConnection, type Socket } from 'node:net'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { LoadJob } from './job.ts'
import { LatencyHistogram, type LatencySummary } from './latency-histogram.ts'
import type { Meter } from './meter.ts'
import { nowNs } from './pacer.ts'

const WARM_UP_COUNT = 200
const EXTENSION = import.meta.filename.slice(-3)

export async function measureLatencyFloor(job: LoadJob, meter: Meter): Promise<Record<string, LatencySummary>> {
  const produce = new LatencyHistogram()
  const value = Buffer.alloc(job.valueBytes, 'x')
  const isSynced = job.isSynced ?? true
  const hasFollowers = (job.copyCount ?? 1) > 1
  await using file = await open(join(job.directory, 'floor.log'), 'w')
  const echo = new Worker(new URL(`./tcp-thread${EXTENSION}`, import.meta.url), { workerData: 'echo' })
  const [port] = (await once(echo, 'message')) as [number]
  const socket = createConnection({ host: '127.0.0.1', port, noDelay: true })
  await once(socket, 'connect')
  for (let i = -WARM_UP_COUNT; i < job.recordCount; i++) {
    if (i === 0) meter.start()
    const startNs = nowNs()
    await roundTrip(socket, value)
    await file.write(value, 0, value.length, (i + WARM_UP_COUNT) * value.length)
    if (isSynced) await file.datasync()
    if (hasFollowers) await roundTrip(socket, value)
    if (i >= 0) produce.record(nowNs() - startNs)
  }
  socket.destroy()
  await echo.terminate()
  return { produce: produce.summary() }
}

function roundTrip(socket: Socket, value: Buffer): Promise<void> {
  socket.write(value)
  return new Promise((resolve) => {
    let remainingBytes = value.length
    const onData = (chunk: Buffer): void => {
      remainingBytes -= chunk.length
      if (remainingBytes > 0) return
      socket.off('data', onData)
      resolve()
    }
    socket.on('data', onData)
  })
}
