/** Finds where the last records of a topic begin, and orders them by time, for `consume --tail`. */
import type { Consumer, ConsumerBatch, ConsumerRecord } from '@stratalog/consumer'
import type { ReadRange } from './read-plan.ts'

/** Beyond this size, a tail is ordered in several parts. */
const ORDERED_BYTES_MAX = 64 * 1024 * 1024
/** The estimated memory of a record without its key and value. */
const RECORD_BYTES = 200

/** What `consume` needs of a batch. */
export type Records = Iterable<ConsumerRecord> & Pick<ConsumerBatch, 'mayHaveHeader'>

/** The records of a partition's tail, by their first and last offset. The range is empty if `last` is lower. */
export interface TailRange {
  readonly start: number
  readonly last: number
}

interface Tail {
  readonly range: ReadRange
  /** The last records, oldest first. */
  readonly records: { readonly offset: number; readonly timestamp: number }[]
  readonly last: number
  start: number
}

/**
 * Returns, by partition, the parts of the ranges that have the last `count` records by timestamp.
 * @param ranges each has an end.
 */
export async function findTails(
  consumer: Consumer,
  topic: string,
  ranges: readonly ReadRange[],
  count: number,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, TailRange>> {
  const tails: Tail[] = []
  for (const range of ranges) tails.push(await readTail(consumer, topic, range, count, signal))
  const newestOf = ({ records }: Tail): number => records.at(-1)?.timestamp ?? Number.NEGATIVE_INFINITY
  for (let taken = 0; taken < count && tails.length > 0; taken++) {
    const tail = tails.reduce((newest, each) => (newestOf(each) > newestOf(newest) ? each : newest))
    tail.start = tail.records.pop()?.offset ?? tail.start
  }
  return new Map(tails.map(({ range, start, last }) => [range.partition, { start, last }]))
}

/** Merges the batches by timestamp until all tails have arrived, and keeps each partition's order. Passes on the rest. */
export async function* inTimeOrder(
  batches: AsyncIterable<ConsumerBatch>,
  tails: ReadonlyMap<number, TailRange>,
): AsyncIterable<Records> {
  const awaited = new Map([...tails].filter(([, { start, last }]) => start <= last))
  const newestMs = new Map<number, number>()
  const held: { readonly record: ConsumerRecord; readonly orderMs: number }[] = []
  let heldBytes = 0
  const release = (): Records => {
    heldBytes = 0
    const ordered = held.splice(0).sort((a, b) => a.orderMs - b.orderMs)
    return Object.assign(
      ordered.map(({ record }) => record),
      { mayHaveHeader: () => true },
    )
  }
  for await (const batch of batches) {
    if (awaited.size === 0) {
      yield batch
      continue
    }
    for (const record of batch) {
      const { partition, offset, timestamp, key, value } = record
      const orderMs = Math.max(timestamp, newestMs.get(partition) ?? timestamp)
      newestMs.set(partition, orderMs)
      held.push({ record, orderMs })
      heldBytes += RECORD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
      if (offset >= (awaited.get(partition)?.last ?? 0)) awaited.delete(partition)
    }
    if (awaited.size === 0 || heldBytes > ORDERED_BYTES_MAX) yield release()
  }
  yield release()
}

/** Reads ever further back, because compaction and transactions leave offsets without records. */
async function readTail(
  consumer: Consumer,
  topic: string,
  range: ReadRange,
  count: number,
  signal: AbortSignal,
): Promise<Tail> {
  const { partition, start } = range
  let records: Tail['records'] = []
  for (let [end, span] = [range.end!, count]; end > start && records.length < count; span *= 4) {
    const offset = Math.max(start, end - span)
    const until = { offsets: { [topic]: { [partition]: end } } }
    await using subscription = await consumer.assign({ partitions: [{ topic, partition, offset }], until }, { signal })
    let earlier: Tail['records'] = []
    for await (const batch of subscription.batches({ signal })) {
      for (const { offset, timestamp } of batch) earlier.push({ offset, timestamp })
      earlier = earlier.slice(-count)
    }
    records = earlier.concat(records)
    end = offset
  }
  return { range, records, start: range.end!, last: records.at(-1)?.offset ?? -1 }
}
