/**
 * A service that reads orders and writes results, as described in docs/transactions.md: `consumer.run` with a producer
 * for its transactions.
 *
 * Some handler calls throw after they have sent a result, and are retried. When `consumer.run` fails with a transient
 * error, the service restarts it, like an application under a supervisor.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createConsumer, isStratalogError } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { whenAborted } from '@stratalog/proto/waiting'
import type { ClientMessage, RunningClient, ServeOrdersWorkload } from '../workload/job.ts'

const RETRY_MS = 200
const CONCURRENCY = 8
const SLOW_CHANCE = 0.2
const SLOW_MS_MAX = 20
const FAIL_CHANCE = 0.05
const ATTEMPTS = 20

/** The value of a result. */
export interface ResultValue {
  readonly order: number
  /** Name of the process that sent the result. */
  readonly by: string
  /** Whether the handler throws after sending the result, so that it must never be committed. */
  readonly isDropped: boolean
}

export function serveOrders(job: ServeOrdersWorkload): RunningClient {
  const stopping = new AbortController()
  const ended = serve(job, stopping.signal)
  return {
    ended,
    stop: async () => {
      stopping.abort()
      await ended
      return {}
    },
  }
}

async function serve(job: ServeOrdersWorkload, stopping: AbortSignal): Promise<void> {
  const { bootstrap, name } = job
  const producer = createProducer({ bootstrap, clientId: name })
  while (!stopping.aborted) {
    const consumer = createConsumer({ bootstrap, clientId: name })
    const stopListening = whenAborted(stopping, () => void consumer.close())
    try {
      await run(job, consumer, producer)
    } catch (error) {
      if (!isStratalogError(error) || !error.retriable) throw error
      console.error(new Date().toISOString(), error.code, error.message)
      await sleep(RETRY_MS)
    } finally {
      stopListening()
      await consumer.close()
    }
  }
  await producer.close()
}

async function run(
  { name, startCount, group, orders, results, sessionTimeoutMs }: ServeOrdersWorkload,
  consumer: ReturnType<typeof createConsumer>,
  transactions: ReturnType<typeof createProducer>,
): Promise<void> {
  const by = `${name}.${startCount}`
  let hasReportedWorking = false
  await consumer.run({
    group,
    topics: [orders],
    from: 'earliest',
    sessionTimeoutMs,
    concurrency: CONCURRENCY,
    onError: { retry: { attempts: ATTEMPTS, initialBackoffMs: 5 }, otherwise: 'fail' },
    // Deliveries are unlimited, because the scenario may kill processes repeatedly at the same, harmless record.
    maxDeliveries: null,
    transactions,
    handler: async ({ key, value }, { tx }) => {
      if (!hasReportedWorking) process.send?.({ kind: 'working' } satisfies ClientMessage)
      hasReportedWorking = true
      if (Math.random() < SLOW_CHANCE) await sleep(Math.random() * SLOW_MS_MAX)
      const isDropped = Math.random() < FAIL_CHANCE
      const result = JSON.stringify({ order: Number(value), by, isDropped } satisfies ResultValue)
      for (const topic of results) await tx.send({ topic, key, value: result })
      if (isDropped) throw new Error('on purpose')
    },
  })
}
