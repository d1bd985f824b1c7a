/** Stratalog's queues: `put`, `take` with `done`, and `run`. */
import { createQueue } from '@stratalog/consumer'
import type { OpenWorkQueue } from './work-queue.ts'

const RAW = { serialize: (bytes: Buffer): Buffer => bytes, deserialize: (bytes: Buffer): Buffer => bytes }

export const openStratalogQueue: OpenWorkQueue = async ({ address, queue: name }) => {
  const queue = createQueue<Buffer>({ bootstrap: address }, name, { serde: RAW })
  return {
    put: async (value) => void (await queue.put(value)),
    takeOne: async () => {
      const job = await queue.take()
      await job.done()
      return job.value
    },
    work: async (concurrency, handle) => {
      const stop = new AbortController()
      const handler = ({ value }: { readonly value: Buffer }): void => {
        if (!handle(value)) stop.abort()
      }
      await queue.run({ concurrency, signal: stop.signal, handler })
    },
    [Symbol.asyncDispose]: () => queue.close(),
  }
}
