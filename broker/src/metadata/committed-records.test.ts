/** Tests that contradictory commands are skipped alike, however the records are grouped. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replayCommitted } from './committed-records.ts'
import { EMPTY_IMAGE } from './metadata-image.ts'
import type { MetadataRecord } from './metadata-records.ts'

const [ORIGINAL, DUPLICATE] = ['a'.repeat(32), 'b'.repeat(32)]
const created = (topicId: string): MetadataRecord => ({
  type: 'topic-created',
  name: 'orders',
  topicId,
  partitions: [],
  configs: {},
})
const changed = (topicId: string, key: string): MetadataRecord => ({
  type: 'topic-config-changed',
  topicId,
  set: { [key]: '1' },
  unset: [],
})

const COMMANDS = [
  [created(ORIGINAL)],
  [changed(ORIGINAL, 'skipped with its command'), created(DUPLICATE)],
  [changed(ORIGINAL, 'kept')],
  [changed(DUPLICATE, 'depends on a skipped command')],
].map((records, index): MetadataRecord[] => [
  ...records,
  { type: 'command-executed', commandId: `c${index}`, result: {} },
])

test('the earlier record wins, and the commands that contradict it are skipped whole', () => {
  const { image, records, contradictions } = replayCommitted(EMPTY_IMAGE, COMMANDS.flat(), 20)
  assert.deepEqual([...image.topicsById.keys()], [ORIGINAL])
  assert.deepEqual([...image.topicsByName.get('orders')!.configs.keys()], ['kept'])
  assert.deepEqual(records, [...COMMANDS[0]!, ...COMMANDS[2]!])
  assert.equal(contradictions.length, 2)
  assert.match(contradictions[0]!, /topic orders is created twice/)
  const oneByOne = COMMANDS.reduce((before, command) => replayCommitted(before, command, 20).image, EMPTY_IMAGE)
  assert.deepEqual(oneByOne, image)
})
