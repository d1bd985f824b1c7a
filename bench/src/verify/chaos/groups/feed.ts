/** Writes the input records of a consumer group fault-injection run at a steady rate, to the partitions in turn. */
import { createProducer } from '@stratalog/producer'
import type { FeedWorkload, RunningClient } from '../workload/job.ts'
import { type GroupHistory, openGroupHistory } from './group-history.ts'
import { loadRealisticValues } from './real-records.ts'

const TICK_MS = 10
const OUTSTANDING_MAX = 20_000
const DELIVERY_TIMEOUT_MS = 120_000

/** Starts writing. The result's `ended` resolves when all records are acknowledged, and rejects if a write fails. */
export async function startGroupProducer(job: FeedWorkload): Promise<RunningClient> {
  const { bootstrap, historyPath, topic, partitionCount, recordCount, rate, input } = job
  const values = await loadRealisticValues(input)
  const history = openGroupHistory(historyPath)
  const acknowledged = new AcknowledgedRanges(history)
  const producer = createProducer(
    { bootstrap, clientId: 'group-feed' },
    { acks: 'all', idempotent: true, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS, lingerMs: 20 },
  )
  const startedMs = performance.now()
  let sentCount = 0
  let acknowledgedCount = 0
  let isStopped = false
  let timer: NodeJS.Timeout | null = null

  const ended = new Promise<void>((resolve, reject) => {
    const tick = (): void => {
      const dueCount = isStopped ? sentCount : Math.min(recordCount, ((performance.now() - startedMs) * rate) / 1000)
      while (sentCount < dueCount && sentCount - acknowledgedCount < OUTSTANDING_MAX) send()
      acknowledged.flush()
      if ((isStopped || sentCount >= recordCount) && acknowledgedCount === sentCount) resolve()
    }
    const send = (): void => {
      const value = values[sentCount % values.length]!
      const partition = sentCount % partitionCount
      sentCount++
      producer.send({ topic, partition, value }).then(({ offset }) => {
        acknowledgedCount++
        acknowledged.add(partition, offset)
      }, reject)
    }
    timer = setInterval(tick, TICK_MS)
  })
  return {
    ended,
    stop: async () => {
      isStopped = true
      await ended
      if (timer !== null) clearInterval(timer)
      await producer.close()
      history.close()
      return { written: acknowledgedCount }
    },
  }
}

/** Writes acknowledged offsets to the history, with one event for each range of consecutive offsets of a partition. */
class AcknowledgedRanges {
  readonly #history: GroupHistory
  readonly #ranges = new Map<number, { readonly first: number; count: number }>()

  constructor(history: GroupHistory) {
    this.#history = history
  }

  add(partition: number, offset: number): void {
    const range = this.#ranges.get(partition)
    if (range !== undefined && offset === range.first + range.count) {
      range.count++
      return
    }
    if (range !== undefined) this.#history.append({ kind: 'written', partition, ...range })
    this.#ranges.set(partition, { first: offset, count: 1 })
  }

  flush(): void {
    for (const [partition, range] of this.#ranges) this.#history.append({ kind: 'written', partition, ...range })
    this.#ranges.clear()
  }
}
