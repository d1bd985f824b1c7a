import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { EMPTY_IMAGE } from '../../metadata/metadata-image.ts'
import { OPEN_ACCESS } from '../../testing/open-access.ts'
import type { ServiceContext } from '../service-context.ts'
import { TopicApi } from './topic-api.ts'

test('changes in one event loop turn are reported once, and no listener remains without a watcher', async () => {
  const listeners = new Set<() => void>()
  const source = {
    image: EMPTY_IMAGE,
    all: () => [],
    get: () => new StratalogError('UNKNOWN_TOPIC_OR_PARTITION'),
    onChange: (listener: () => void) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
  const topics = new TopicApi({
    ...({ controller: () => source, cluster: source, registry: source } as unknown as ServiceContext),
    brokerId: 1,
    defaultPartitionCount: 1,
    defaultReplicationFactor: 1,
    topicDefaults: new Map(),
    clock: new ManualClock(),
    access: OPEN_ACCESS,
  })
  let count = 0
  const stop = topics.watch(() => count++)
  for (const notify of [...listeners, ...listeners]) notify()
  await nextTurn()
  assert.equal(count, 1)
  stop()
  assert.equal(listeners.size, 0)
})
