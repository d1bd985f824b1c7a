/** The ageing test with Kafka's Java client, librdkafka and sarama beside our consumer. Needs Java, Maven, Python and Go. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { clientNames, prepareClient } from '../kafka-compat/client-programs.ts'
import { runAgeingHistory } from './history.ts'
import { programReader, stratalogReader } from './readers.ts'
import { EVENT_NAMES, runLostHistories } from './test/lost-histories.ts'
import { programClient, STRATALOG_CLIENTS } from './test/running-clients.ts'

const CLIENTS = /^(kafka-clients 4|confluent-kafka|sarama)/
const RUNNING_CLIENTS = /^(kafka-clients 4|confluent-kafka)/

test("groups of Kafka's clients skip no record as a topic ages", async (t) => {
  const readers = [stratalogReader('stratalog')]
  for (const name of clientNames()) if (CLIENTS.test(name)) readers.push(programReader(await prepareClient(name)))
  assert.equal(readers.length, 4)
  for (const seed of testSeedRange(3)) {
    await t.test(`seed ${seed}`, async (each) => {
      const { resumeCount, resetCount } = await runAgeingHistory(seed, readers)
      each.diagnostic(`${resumeCount} resumptions, ${resetCount} of them after unread records were deleted`)
    })
  }
})

test("Kafka's running clients lose and skip nothing of the surviving history", async (t) => {
  const starts = [...STRATALOG_CLIENTS]
  for (const name of clientNames())
    if (RUNNING_CLIENTS.test(name)) starts.push(programClient(await prepareClient(name)))
  const events = EVENT_NAMES.filter((name) => name !== 'rollback-with-the-same-epochs')
  for (const seed of testSeedRange(1)) await t.test(`seed ${seed}`, () => runLostHistories(seed, starts, events))
})
