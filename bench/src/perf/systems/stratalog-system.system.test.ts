import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { stratalogCluster, stratalogSystem } from './stratalog-system.ts'

test('an interrupted run kills its brokers before it removes their directory', async (t) => {
  const parent = temporaryDirectory(t)
  const listenerCount = process.listenerCount('exit')
  await inScratchDirectory(parent, async (directory) => {
    const options = {
      durabilityClass: 'single-fsync',
      brokerCount: 1,
      client: 'stratalog',
      brokerSettings: {},
    } as const
    await using system = await stratalogSystem.start({ ...options, directory, nodeFlags: [] })
    const { exited } = stratalogCluster(system).broker(1)
    const [first] = process.listeners('exit')
    first?.call(process, 1)
    equal(await exited, 'was ended by SIGKILL')
  })
  equal(process.listenerCount('exit'), listenerCount)
})
