import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { StratalogError, type stratalog } from '@stratalog/proto'
import { WorkOutbox } from './work-stream-handler.ts'

const CONTENT = { timestampMs: 1, key: null, value: Buffer.from('a'), headers: [] }
const delivery = (offset: number) => {
  return { partition: 0, offset, attempt: 1, epoch: 1, content: CONTENT, lockedUntilMs: 2, countedAttempts: 1 }
}

function opened() {
  const sent: stratalog.v1.WorkResponse.$Properties[] = []
  return { sent, outbox: new WorkOutbox({ write: (message) => sent.push(message) }) }
}

test('the output of one turn is one message, in which rejections identify their results', async () => {
  const { sent, outbox } = opened()
  const lost = new StratalogError('LOCK_LOST')
  outbox.addResultAcks([null, lost])
  outbox.addJobs([delivery(5)], false)
  outbox.addTakeResponse(7, [delivery(6)])
  outbox.addResultAcks([null, null, lost])
  equal(sent.length, 0)
  await nextTurn()
  equal(sent.length, 1)
  const { settledCount, refusals, jobs, taken } = sent[0]!
  equal(settledCount, 5)
  deepEqual(
    refusals?.map(({ index }) => index),
    [1, 4],
  )
  deepEqual(
    jobs?.map((job) => job.delivery?.offset),
    [5],
  )
  deepEqual(
    taken?.map(({ id }) => id),
    [7],
  )
})

test('a lost-job notice is sent after the job itself', () => {
  const { sent, outbox } = opened()
  outbox.addJobs([delivery(5)], false)
  outbox.sendNow({ lost: [delivery(5)] }, 0)
  deepEqual(
    sent.map(({ jobs = [], lost = [] }) => [jobs?.length, lost?.length]),
    [
      [1, 0],
      [0, 1],
    ],
  )
})

test('withdrawn jobs are not sent, but acknowledgements in the same message are', async () => {
  const { sent, outbox } = opened()
  outbox.addJobs([delivery(5)], true)
  outbox.addTakeResponse(7, [delivery(6)])
  outbox.addResultAcks([null])
  deepEqual(
    outbox.withdrawJobs().map(({ offset }) => offset),
    [5, 6],
  )
  await nextTurn()
  deepEqual(sent, [{ jobs: [], aheadCount: 0, taken: [], settledCount: 1, refusals: [] }])
})
