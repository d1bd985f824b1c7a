import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { producerSettings } from './program-load.ts'

const BATCHING = { batchBytesMax: 65_536, lingerMs: 5, inFlightMax: 3, compression: 'lz4' } as const

test("every producer gets the workload's batching and waits for all replicas", () => {
  for (const program of ['java', 'librdkafka'] as const) {
    const settings = producerSettings(program, BATCHING)
    equal(settings['client.acks'], 'all')
    equal(settings['client.enable.idempotence'], true)
    equal(settings['client.batch.size'], 65_536)
    equal(settings['client.linger.ms'], 5)
    equal(settings['client.max.in.flight.requests.per.connection'], 3)
    equal(settings['client.compression.type'], 'lz4')
  }
})
