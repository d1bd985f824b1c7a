import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { TOPIC_CONFIG_KEYS } from '../../config/topic-config.ts'
import { BrokerCore } from '../../testing/broker-core.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../testing/disk/memory-store.ts'
import { kafkaHandlers } from './kafka-handlers.ts'

const PAGE = readFileSync(new URL('../../../../docs/kafka.md', import.meta.url), 'utf8')

test('docs/kafka.md lists the requests that are served, with their versions', async () => {
  const parts = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start(parts)
  const handlers = kafkaHandlers({ services: core.clients, identity: { clusterId: 'test', brokerId: 1 } })
  const served = handlers.map(({ api, versions: [first, last] }) => {
    return `${api.name} ${first === last ? first : `${first}-${last}`}`
  })
  await core.stop()
  const listed = [...PAGE.matchAll(/^\| ([A-Z]\w+) \| (\d+(?:-\d+)?) \|/gm)].map(
    ([, name, versions]) => `${name} ${versions}`,
  )
  assert.deepEqual(listed.sort(), served.sort())
})

test('docs/kafka-settings.md names every topic setting', () => {
  const page = readFileSync(new URL('../../../../docs/kafka-settings.md', import.meta.url), 'utf8')
  for (const { key } of TOPIC_CONFIG_KEYS) assert.ok(page.includes(`\`${key}\``), key)
})
