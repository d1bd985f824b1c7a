/** The workload of plain producers and consumers: its topics, its client processes, and the final reads. */

import type { BenchCluster } from './broker/bench-cluster.ts'
import { partitionsOf } from './broker/cluster-health.ts'
import type { FaultRun } from './fault-run.ts'
import type { LibraryName } from './libraries/client-library.ts'
import type { ClientProcess } from './workload/client-process.ts'

export interface ClientLoad {
  /** Values sent per second, by all producers together. */
  readonly rate: number
  /** Client libraries, assigned to the client processes in rotation; default: Stratalog's own. */
  readonly libraries?: readonly LibraryName[]
}

const RECORD_BYTES_MAX = 64 * 1024
/** The numbers that identify the consumers in the history. */
const CONSUMER_NUMBERS = [1, 2, 3]
export const TOPICS = [
  { name: 'alpha', partitionCount: 4, segmentBytes: 1024 * 1024 },
  { name: 'beta', partitionCount: 2, segmentBytes: 4 * 1024 * 1024 },
] as const
/** All partitions, each with the number that identifies it in the history. */
export const PARTITIONS = TOPICS.flatMap(({ name, partitionCount }) => partitionsOf(name, partitionCount)).map(
  (each, number) => ({ number, ...each }),
)

export async function createTopics(run: FaultRun<BenchCluster>): Promise<void> {
  const replicationFactor = Math.min(3, run.cluster.ids.length)
  for (const { name, partitionCount, segmentBytes } of TOPICS) {
    const configs = { 'segment.bytes': String(segmentBytes), 'max.message.bytes': String(RECORD_BYTES_MAX) }
    await run.cluster.client.admin.createTopic(
      { name, partitionCount, replicationFactor, configs },
      { timeoutMs: 30_000 },
    )
  }
}

export async function startClients(
  run: FaultRun<BenchCluster>,
  load: ClientLoad,
): Promise<[writers: ClientProcess[], readers: ClientProcess[]]> {
  const { libraries = ['stratalog'] } = load
  const libraryOf = (process: number): LibraryName => libraries[process % libraries.length]!
  const rate = load.rate / 4
  const producer = (number: number, deliveryTimeoutMs: number, acks: 'all' | 'leader' = 'all') => {
    return { producer: number, acks, rate, deliveryTimeoutMs, valueBytesMin: 32, valueBytesMax: 1024 }
  }
  // Values of the producer with the short timeout may have an unknown outcome; the others must never fail.
  const producersByProcess = [
    [producer(1, 120_000), producer(2, 120_000)],
    [producer(3, 2000), producer(4, 120_000, libraryOf(1) === 'stratalog' ? 'leader' : 'all')],
  ]
  const common = { partitions: PARTITIONS, recordBytesMax: RECORD_BYTES_MAX }
  const writers = await Promise.all(
    producersByProcess.map((producers, index) =>
      run.startClient(`writer-${index + 1}`, {
        kind: 'produce',
        library: libraryOf(index),
        ...common,
        producers,
      }),
    ),
  )
  const readers = libraries.map((library, index) => {
    const consumers = CONSUMER_NUMBERS.filter((_, reader) => reader % libraries.length === index)
    return run.startClient(`reader-${index + 1}`, {
      kind: 'consume',
      library,
      partitions: PARTITIONS,
      consumers,
      // At a low rate, end offsets are queried only as often as a partition gets a value.
      endOffsetPollMs: (1000 * PARTITIONS.length) / load.rate,
    })
  })
  return [writers, await Promise.all(readers)]
}

/** Reads all partitions from offset 0 to their end, into the history `final`. */
export async function readEverything(run: FaultRun<BenchCluster>, timeoutMs: number): Promise<void> {
  run.log('final reads')
  await run.runAndRecordFailure('final reads', async () => {
    const job = { kind: 'final-read', partitions: PARTITIONS, consumer: 9, timeoutMs } as const
    await (await run.startClient('final', job)).done
  })
}
