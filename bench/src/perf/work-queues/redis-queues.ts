/**
 * Redis as a work queue, in two variants that keep a job when its worker dies. One moves jobs to a second list while
 * they are in flight (`LMOVE`, `LREM`). The other uses a stream with a consumer group (`XREADGROUP`, `XACK`).
 */
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { type OpenWorkQueue, workByPolling } from './work-queue.ts'

type Argument = string | number | Buffer

interface Redis {
  callBuffer(command: string, ...args: readonly Argument[]): Promise<unknown>
  disconnect(): void
}

type StreamReply = readonly (readonly [name: Buffer, entries: readonly (readonly [id: Buffer, fields: Buffer[]])[]])[]

const GROUP = 'workers'

async function connect(address: string): Promise<Redis> {
  const { Redis } = await importCompetitorPackage<{ Redis: new (options: object) => Redis }>('ioredis')
  const [host, port] = address.split(':')
  return new Redis({ host, port: Number(port) })
}

export const openRedisList: OpenWorkQueue = async ({ address, queue }) => {
  const redis = await connect(address)
  const inFlightList = `${queue}:in-flight`
  const takeOne = async (): Promise<Buffer> => {
    const value = (await redis.callBuffer('LMOVE', queue, inFlightList, 'RIGHT', 'LEFT')) as Buffer
    await redis.callBuffer('LREM', inFlightList, -1, value)
    return value
  }
  return {
    put: async (value) => void (await redis.callBuffer('LPUSH', queue, value)),
    takeOne,
    work: (prefetch, handle) => workByPolling(prefetch, takeOne, handle),
    [Symbol.asyncDispose]: async () => redis.disconnect(),
  }
}

export const openRedisStream: OpenWorkQueue = async ({ address, queue }) => {
  const redis = await connect(address)
  await redis.callBuffer('XGROUP', 'CREATE', queue, GROUP, 0, 'MKSTREAM').catch((error: Error) => {
    if (!error.message.startsWith('BUSYGROUP')) throw error
  })
  const take = async (count: number): Promise<{ readonly ids: Buffer[]; readonly values: Buffer[] }> => {
    const args = ['GROUP', GROUP, 'worker', 'COUNT', count, 'STREAMS', queue, '>'] as const
    const [[, entries]] = (await redis.callBuffer('XREADGROUP', ...args)) as [StreamReply[number]]
    return { ids: entries.map(([id]) => id), values: entries.map(([, fields]) => fields[1]!) }
  }
  return {
    put: async (value) => void (await redis.callBuffer('XADD', queue, '*', 'v', value)),
    takeOne: async () => {
      const { ids, values } = await take(1)
      await redis.callBuffer('XACK', queue, GROUP, ...ids)
      return values[0]!
    },
    work: async (prefetch, handle) => {
      for (let shouldStop = false; !shouldStop; ) {
        const { ids, values } = await take(prefetch)
        for (const value of values) if (!handle(value)) shouldStop = true
        await redis.callBuffer('XACK', queue, GROUP, ...ids)
      }
    },
    [Symbol.asyncDispose]: async () => redis.disconnect(),
  }
}
