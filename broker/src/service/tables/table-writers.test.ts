/** Tests the choice of owners, and the bounds of the writer registry. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import { chooseOwner, TableWriters, WRITER_COUNT_MAX, WRITER_TIMEOUT_MS } from './table-writers.ts'
import type { TopicTable } from './topic-tables.ts'

const config = resolveTopicConfig(new Map(), new Map())
const TABLES = Array.from({ length: 600 }, (_, index): TopicTable => {
  const topicId = index.toString(16).padStart(32, '0')
  return { topic: `t${index}`, topicId, partitionCount: 1, location: '/lake', config }
})

function ownersAmong(names: readonly string[], failing: readonly string[] = []): (string | undefined)[] {
  const candidates = names.map((name) => ({ name, hasError: failing.includes(name) }))
  return TABLES.map(({ topicId }) => chooseOwner(topicId, candidates)?.name)
}

test('tables are spread evenly, whatever the order of the writers', () => {
  const owners = ownersAmong(['w1', 'w2', 'w3'])
  assert.deepEqual(ownersAmong(['w3', 'w1', 'w2']), owners)
  for (const name of ['w1', 'w2', 'w3']) assert.ok(owners.filter((owner) => owner === name).length > 150, name)
})

test('when a writer leaves, only its tables move', () => {
  const [before, after] = [ownersAmong(['w1', 'w2', 'w3']), ownersAmong(['w1', 'w2'])]
  assert.ok(before.every((owner, index) => owner === 'w3' || owner === after[index]))
  assert.equal(chooseOwner('00', []), null)
})

test('writers with an error are skipped unless all have one', () => {
  const names = ['w1', 'w2', 'w3']
  assert.deepEqual(ownersAmong(names, ['w3']), ownersAmong(['w1', 'w2']))
  assert.deepEqual(ownersAmong(names, names), ownersAmong(names))
})

test('writers are bounded in number, and expire without heartbeats', () => {
  let nowMs = 0
  const writers = new TableWriters({ monotonicMs: () => nowMs })
  const table = TABLES[0]!
  for (let index = 0; index < WRITER_COUNT_MAX; index++) writers.register(`w${index}`, [table], [])
  assert.throws(() => writers.register('extra', [table], []), { code: 'OVERLOADED' })
  nowMs = WRITER_TIMEOUT_MS - 1
  writers.register('w7', [table], [])
  nowMs = WRITER_TIMEOUT_MS
  assert.deepEqual(writers.ownershipOf(table), { writerName: 'w7', writerCount: 1, error: null })
  assert.equal(writers.ownershipOf(TABLES[1]!).writerName, null)
})

test('error messages are bounded, but every error keeps its code', () => {
  const writers = new TableWriters({ monotonicMs: () => 0 })
  const message = 'x'.repeat(5000)
  writers.register(
    'w',
    TABLES,
    TABLES.map(({ topic }, index) => ({ topic, code: index === 0 ? 'ENOSPC' : 'TABLE_MISMATCH', message })),
  )
  const [first, ...others] = TABLES.map((table) => writers.ownershipOf(table).error!)
  assert.match(first!.message, /^ENOSPC: x/)
  assert.ok(others.every((error) => error.code === 'TABLE_MISMATCH' && error.message.length <= 1000))
  assert.doesNotMatch(others.at(-1)!.message, /xxx/)
})
