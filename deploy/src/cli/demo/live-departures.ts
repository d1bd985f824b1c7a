/**
 * The demo's live workload: dozens of departures per second, a group that reads them, a queue of delay notices, and a table.
 * Retention bounds all of it.
 */
import { resolve } from 'node:path'
import { type Client, createClient, isStratalogError, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { delay } from '@stratalog/proto/waiting'
import { readFlights } from './flights.ts'

export const DEPARTURES_TOPIC = 'departures'
const GROUP = 'departure-board'
const QUEUE = 'delay-notices'
const RETENTION_MS = String(3_600_000)
const STEP_MS = 1000
/** The rate swings between 10 and 130 records per second in about six minutes. */
const [RATE_MEAN, RATE_SWING, SWING_MS] = [70, 60, 60_000]
const NOTICE_DELAY_MINUTES = 120
const CLOSE_TIMEOUT_MS = 2000

/** Runs until the signal aborts, or something fails. Always rejects. */
export async function runDepartures(bootstrap: string, dataDir: string, stop: AbortSignal): Promise<void> {
  // Warnings about redeliveries would only disturb the demo's output.
  await using client = createClient({ bootstrap, clientId: GROUP, logger: SILENT_LOGGER })
  const ended = new AbortController()
  const signal = AbortSignal.any([stop, ended.signal])
  // A re-created topic needs a location of its own.
  await createTopic(client, resolve(dataDir, 'tables', `${DEPARTURES_TOPIC}-${Date.now()}`), signal)
  const [producer, consumer, notices] = [createProducer(client), createConsumer(client), createQueue(client, QUEUE)]
  const produce = async (): Promise<never> => {
    const flights = await readFlights()
    for (let next = 0; ; await delay(STEP_MS, signal)) {
      const length = Math.round(RATE_MEAN + RATE_SWING * Math.sin(Date.now() / SWING_MS))
      const records = Array.from({ length }, () => ({ topic: DEPARTURES_TOPIC, ...flights[next++ % flights.length]! }))
      await producer.sendBatch(records, { signal })
    }
  }
  const board = consumer.run({
    group: GROUP,
    topics: [DEPARTURES_TOPIC],
    from: 'earliest',
    sessionTimeoutMs: 6000,
    closeTimeoutMs: CLOSE_TIMEOUT_MS,
    onError: 'skip',
    signal,
    handler: async ({ value }) => {
      const flight: { delay: number } = JSON.parse(String(value))
      if (flight.delay >= NOTICE_DELAY_MINUTES) await notices.put(flight, { delayMs: 10 * STEP_MS, signal })
    },
  })
  try {
    await Promise.all([produce(), board, notices.run({ signal, handler: () => delay(STEP_MS / 2) })])
  } finally {
    ended.abort()
    await Promise.allSettled([producer, consumer, notices].map((each) => each.close({ timeoutMs: CLOSE_TIMEOUT_MS })))
  }
}

async function createTopic(client: Client, tableLocation: string, signal: AbortSignal): Promise<void> {
  const configs = {
    'retention.ms': RETENTION_MS,
    'segment.ms': '600000',
    'table.location': tableLocation,
    'table.commit.interval.ms': '20000',
    'table.retention.ms': RETENTION_MS,
    'table.snapshot.retention.ms': '600000',
  }
  await client.admin.createTopic({ name: DEPARTURES_TOPIC, partitionCount: 3, configs }, { signal }).catch((error) => {
    if (!isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) throw error
  })
}
