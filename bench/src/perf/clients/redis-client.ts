/**
 * Benchmark client for `ioredis`, which is loaded from the competitors' install directory. Each partition is a Redis
 * stream, and each record is a stream entry.
 *
 * Each batch is added by one script call, which measured 3 to 7 times as fast as a pipeline of `XADD` commands. A
 * pipeline is slow because the server processes it 16 KiB at a time and, with `appendfsync always`, syncs after each
 * piece.
 */
import { partitionForKey } from '@stratalog/proto'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import type { Client, ClientTarget, ValueHandler } from './client.ts'
import { RequestWriter } from './request-writer.ts'

interface Redis {
  call(command: string, args: readonly (string | number | Buffer)[]): Promise<unknown>
  /** Runs `XREAD` and returns the strings of the reply as buffers, or null on a timeout. */
  xreadBuffer(...args: readonly (string | number)[]): Promise<readonly StreamReply[] | null>
  disconnect(): void
}

type StreamReply = readonly [name: Buffer, entries: readonly (readonly [id: Buffer, fields: readonly Buffer[]])[]]

const ADD_BATCH_SCRIPT = "for _, value in ipairs(ARGV) do redis.call('XADD', KEYS[1], '*', 'v', value) end"
const STREAM_START_ID = '0'
const READ_COUNT = 1000
const NO_TIMEOUT = 0

export const redisClient: Client = {
  openWriter: async (target) => {
    const { partitionCount, batching } = target
    const redis = await connect(target)
    const streams = streamsOf(target)
    return new RequestWriter({
      batching,
      // A script call writes to one stream. Giving each partition a different "leader" keeps their requests separate.
      leaders: streams.map((_, partition) => partition),
      inFlightRequestsMax: batching.inFlightMax,
      partitionOfKey: (key) => partitionForKey(key ?? Buffer.alloc(0), partitionCount),
      sendRequest: async (records) => {
        await redis.call('EVAL', [
          ADD_BATCH_SCRIPT,
          1,
          streams[records[0]!.partition]!,
          ...records.map(({ value }) => value),
        ])
      },
      close: async () => redis.disconnect(),
    })
  },
  openReader: async (target) => {
    const redis = await connect(target)
    return {
      read: (take) => readStreams(redis, streamsOf(target), take),
      [Symbol.asyncDispose]: async () => redis.disconnect(),
    }
  },
}

async function connect({ address }: ClientTarget): Promise<Redis> {
  const { Redis } = await importCompetitorPackage<{ Redis: new (options: object) => Redis }>('ioredis')
  const [host, port] = address.split(':')
  return new Redis({ host, port: Number(port) })
}

function streamsOf({ topic, partitionCount }: ClientTarget): string[] {
  return Array.from({ length: partitionCount }, (_, partition) => `${topic}-${partition}`)
}

async function readStreams(redis: Redis, streams: readonly string[], take: ValueHandler): Promise<void> {
  const lastIds = streams.map(() => STREAM_START_ID)
  const readNext = () => redis.xreadBuffer('COUNT', READ_COUNT, 'BLOCK', NO_TIMEOUT, 'STREAMS', ...streams, ...lastIds)
  let next = readNext()
  for (;;) {
    const reply = (await next) ?? []
    const partitions = reply.map(([name]) => streams.indexOf(name.toString()))
    for (const [i, [, entries]] of reply.entries()) lastIds[partitions[i]!] = entries.at(-1)![0].toString()
    // Request the next entries now, so that the server sends them while this reply is processed.
    next = readNext()
    for (const [i, [, entries]] of reply.entries()) {
      for (const [, fields] of entries) if (!take(partitions[i]!, fields[1]!)) return void next.catch(() => {})
    }
  }
}
