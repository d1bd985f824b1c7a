/** BullMQ on Redis. Its jobs are JSON, so values are sent as strings. Finished jobs are removed. */

import { withResolvers } from '@stratalog/proto'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import type { OpenWorkQueue } from './work-queue.ts'

interface BullJob {
  readonly data: { readonly value: string }
  moveToCompleted(result: unknown, token: string, fetchNext: boolean): Promise<unknown>
}

interface BullWorker {
  getNextJob(token: string): Promise<BullJob | undefined>
  close(): Promise<void>
}

interface BullModule {
  readonly Queue: new (
    name: string,
    options: object,
  ) => { add(name: string, data: object, options: object): Promise<unknown>; close(): Promise<void> }
  readonly Worker: new (
    name: string,
    processor: ((job: BullJob) => Promise<void>) | null,
    options: object,
  ) => BullWorker
}

const ENCODING = 'latin1'
const LOCK_TOKEN = 'worker'

export const openBullmqQueue: OpenWorkQueue = async ({ address, queue: name }) => {
  const { Queue, Worker } = await importCompetitorPackage<BullModule>('bullmq')
  const [host, port] = address.split(':')
  const connection = { host, port: Number(port), maxRetriesPerRequest: null }
  const queue = new Queue(name, { connection })
  let manualWorker: BullWorker | null = null
  return {
    put: async (value) => {
      await queue.add('job', { value: value.toString(ENCODING) }, { removeOnComplete: true })
    },
    takeOne: async () => {
      manualWorker ??= new Worker(name, null, { connection, autorun: false })
      const job = await manualWorker.getNextJob(LOCK_TOKEN)
      if (job === undefined) throw new Error('BullMQ has no job')
      await job.moveToCompleted(null, LOCK_TOKEN, false)
      return Buffer.from(job.data.value, ENCODING)
    },
    work: async (concurrency, handle) => {
      const finished = withResolvers<void>()
      const process = async ({ data }: BullJob): Promise<void> => {
        if (!handle(Buffer.from(data.value, ENCODING))) finished.resolve()
      }
      const worker = new Worker(name, process, { connection, concurrency })
      await finished.promise
      await worker.close()
    },
    [Symbol.asyncDispose]: async () => {
      await manualWorker?.close()
      await queue.close()
    },
  }
}
