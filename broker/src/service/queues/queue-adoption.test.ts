import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { RequestContext } from '../request-context.ts'
import { QueueAdoption, type QueueAdoptionOptions } from './queue-adoption.ts'

const ANY_SHAPE = { partitionCount: 0, replicationFactor: 0, byKey: false, fair: false, priorities: false }

/** Adopts a topic twice in a cluster whose controller is unavailable. */
async function adopt(configs: Record<string, string>, wanted = ANY_SHAPE) {
  const topic = {
    name: 'mail',
    topicId: 'id',
    configs: new Map(Object.entries(configs)),
    partitions: [{ replicas: [1] }],
  }
  const logged: string[] = []
  const options = {
    access: { allows: () => true },
    deadLetterAccess: { isQueue: () => false, allowsConfiguring: () => true },
    topics: { alterConfig: () => Promise.reject(new StratalogError('REQUEST_TIMED_OUT')) },
    image: () => ({ topicsById: new Map() }),
    topicDefaults: new Map(),
    logger: { warn: (_: object, text: string) => logged.push(text) },
  }
  const adoption = new QueueAdoption(options as unknown as QueueAdoptionOptions)
  const run = () => adoption.adopt({} as RequestContext, topic as unknown as TopicImage, wanted)
  await run()
  return { warnings: (await run()).warnings, logged }
}

test('a topic that can delete jobs causes a warning in each response and once in the log', async () => {
  const { warnings, logged } = await adopt({})
  assert.match(String(warnings), /^retention can delete unfinished jobs of queue mail: /)
  assert.deepEqual(logged, warnings)
  assert.match(String((await adopt({ 'cleanup.policy': 'compact' })).warnings), /^compaction/)
  assert.deepEqual(await adopt({ 'retention.ms': '-1' }), { warnings: [], logged: [] })
})

test('a change that fails is a warning, so that the queue stays usable without a controller', async () => {
  assert.match(String((await adopt({})).warnings), /the change failed with REQUEST_TIMED_OUT/)
})

test('key order that cannot be applied is an error', async () => {
  const byKey = { ...ANY_SHAPE, byKey: true }
  await assert.rejects(adopt({ 'queue.order': 'fifo' }, byKey), { code: 'INVALID_CONFIG', message: /set to fifo$/ })
  await assert.rejects(adopt({}, byKey), { code: 'REQUEST_TIMED_OUT' })
})
