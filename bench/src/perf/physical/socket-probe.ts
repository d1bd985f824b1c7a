/** Measures throughput over loopback TCP to another thread, for several write sizes. CPU time includes both ends. */
import { once } from 'node:events'
import { createConnection, type Socket } from 'node:net'
import { Worker } from 'node:worker_threads'
import { measureThroughput, type Probe, type ProbeSample } from './probe.ts'

const KIBIBYTE = 1024
const FRAME_SIZES_BYTES = [16 * KIBIBYTE, 64 * KIBIBYTE, 1024 * KIBIBYTE]
const TOTAL_BYTES = 1e9
const EXTENSION = import.meta.filename.slice(-3)

export const socketProbe: Probe = async ({ scale }) => {
  const sink = new Worker(new URL(`../load/tcp-thread${EXTENSION}`, import.meta.url), { workerData: 'sink' })
  const [port] = (await once(sink, 'message')) as [number]
  const samples: ProbeSample[] = []
  for (const frameBytes of FRAME_SIZES_BYTES) {
    const frameCount = Math.ceil((TOTAL_BYTES * scale) / frameBytes)
    const socket = createConnection({ host: '127.0.0.1', port, noDelay: true })
    await once(socket, 'connect')
    samples.push(
      await measureThroughput(`socket, ${frameBytes / KIBIBYTE} KiB writes`, frameCount * frameBytes, () =>
        sendAll(socket, Buffer.alloc(frameBytes, 'x'), frameCount),
      ),
    )
  }
  await sink.terminate()
  return samples
}

/** Resolves when the other end has read everything and closed. */
async function sendAll(socket: Socket, frame: Buffer, frameCount: number): Promise<void> {
  const closed = once(socket.resume(), 'close')
  for (let sent = 0; sent < frameCount; sent++) {
    if (!socket.write(frame)) await once(socket, 'drain')
  }
  socket.end()
  await closed
}
