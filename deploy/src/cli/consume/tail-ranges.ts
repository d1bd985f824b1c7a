/** Finds where the last records of a topic begin, for `consume --tail`. */
import type { Consumer } from '@stratalog/consumer'
import type { ReadRange } from './read-plan.ts'

interface Tail {
  readonly range: ReadRange
  /** The last records, oldest first. */
  readonly records: { readonly offset: number; readonly timestamp: number }[]
  start: number
}

/**
 * Moves the starts so that the ranges have the last `count` records by timestamp.
 * @param ranges each has an end.
 */
export async function tailStarts(
  consumer: Consumer,
  topic: string,
  ranges: readonly ReadRange[],
  count: number,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, number>> {
  const tails: Tail[] = []
  for (const range of ranges) tails.push(await readTail(consumer, topic, range, count, signal))
  const newestOf = ({ records }: Tail): number => records.at(-1)?.timestamp ?? Number.NEGATIVE_INFINITY
  for (let taken = 0; taken < count && tails.length > 0; taken++) {
    const tail = tails.reduce((newest, each) => (newestOf(each) > newestOf(newest) ? each : newest))
    tail.start = tail.records.pop()?.offset ?? tail.start
  }
  return new Map(tails.map(({ range, start }) => [range.partition, start]))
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
  return { range, records, start: range.end! }
}
