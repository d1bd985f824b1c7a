import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createConsumer, directorySource, planReplay, replay } from './index.ts'

test('misspelled read options are rejected before any request is sent', async () => {
  await using consumer = createConsumer({ bootstrap: '127.0.0.1:1' })
  const refused = { code: 'INVALID_CONFIG' }
  assert.throws(() => createConsumer({}, { groupId: 'g' } as object), { message: /consumer\.subscribe/ })
  assert.throws(() => createConsumer({ verifyCrc: false } as object), { message: /clientOrOptions, \{ verifyCrc \}/ })
  await assert.rejects(consumer.assign({ topic: ['t'], from: 'earliest' } as object), refused)
  await assert.rejects(
    consumer.subscribe({ group: 'g', topics: ['t'], from: 'earliest', autocommit: false } as never),
    {
      message: /no option autocommit: did you mean autoCommit/,
    },
  )
  const sink = { kind: 'files', dir: '/nowhere', format: 'csv', feilds: [] } as never
  await assert.rejects(replay({ source: directorySource('/nowhere'), plan: { topics: ['t'] }, sink }), refused)
})

test('a topic string in place of a list is rejected, not split into characters', async () => {
  await using consumer = createConsumer({ bootstrap: '127.0.0.1:1' })
  const refused = { code: 'INVALID_CONFIG', message: /^topics of \S+ is "flights"; it must be a list/ }
  const topics = 'flights' as never
  await assert.rejects(consumer.assign({ topics, from: 'earliest' }), refused)
  await assert.rejects(consumer.subscribe({ group: 'g', topics, from: 'earliest' }), refused)
  await assert.rejects(consumer.client.admin.describePartitions({ topics }), refused)
  await assert.rejects(planReplay(directorySource('/nowhere'), { topics }), refused)
})
