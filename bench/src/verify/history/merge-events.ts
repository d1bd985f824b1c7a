/** Merges the histories of several clients by time. Each input must be sorted by `at`; ties keep the input order. */
import type { HistoryEvent } from './history-event.ts'

/** Keeps only one event of each input in memory. */
export async function* mergeEvents(inputs: readonly AsyncIterable<HistoryEvent>[]): AsyncGenerator<HistoryEvent> {
  const heads: { readonly iterator: AsyncIterator<HistoryEvent>; event: HistoryEvent }[] = []
  for (const input of inputs) {
    const iterator = input[Symbol.asyncIterator]()
    const { done, value } = await iterator.next()
    if (done !== true) heads.push({ iterator, event: value })
  }
  while (heads.length > 0) {
    let earliestIndex = 0
    for (let index = 1; index < heads.length; index++) {
      if (heads[index]!.event.at < heads[earliestIndex]!.event.at) earliestIndex = index
    }
    const head = heads[earliestIndex]!
    yield head.event
    const { done, value } = await head.iterator.next()
    if (done === true) heads.splice(earliestIndex, 1)
    else head.event = value
  }
}
