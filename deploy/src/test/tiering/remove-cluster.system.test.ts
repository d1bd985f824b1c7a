/** `bucket remove-cluster` deletes the history of a lost cluster, and nothing that is still needed. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { suite, test } from 'node:test'
import { eventually } from '@stratalog/test-support'
import { TieredCluster } from './tiered-cluster.ts'

suite('the history of a lost cluster', { concurrency: true }, () => {
  for (const successorId of ['new', 'old']) {
    test(`is removed once it is copied, by a cluster with ${successorId === 'old' ? 'the same' : 'another'} id`, async () => {
      await using lost = await TieredCluster.start({ settingsOf: () => ({ 'cluster.id': 'old' }) })
      for (const name of ['t', 'omitted']) await lost.createTopic(name)
      const [written] = await Promise.all([lost.write('t', 10), lost.write('omitted', 1)])
      await lost.run(['bucket', 'sync'])
      const { foundingId } = await lost.client.admin.describeCluster()
      const { topicId } = (await lost.client.admin.describeTopics(['t']))[0]!
      const settings = { 'cluster.id': successorId, 'remote.storage.url': lost.bucketUrl }
      await using successor = await TieredCluster.start({ settingsOf: () => settings })
      const removal = ['bucket', 'remove-cluster', lost.bucketUrl, '--cluster-id', foundingId!]
      const forced = [...removal, '--idle-for', '0s', '--yes']
      assert.match((await lost.run(forced, 1)).stderr, /HISTORY_IN_USE.*is connected to it/)
      assert.match((await successor.run(forced, 1)).stderr, /HISTORY_IN_USE.*accept connections/)
      await lost.brokers[0]!.stop()

      const releaseManifests = successor.faults.hold(({ kind, key }) => kind === 'put' && key.endsWith('.json'))
      await successor.run(['restore', lost.bucketUrl, '--exclude', 'omitted'])
      const keyCount = lost.keys().length
      assert.match((await successor.run(forced, 1)).stderr, /still need the objects.*: t of cluster/)
      const releaseObjects = successor.faults.hold(({ kind, key }) => kind === 'put' && key.endsWith('.log'))
      releaseManifests()
      await eventually(async () => assert.ok(lost.keys().length > keyCount))
      assert.match((await successor.run(forced, 1)).stderr, /still need the objects.*: t of cluster/)
      releaseObjects()
      const { stdout } = await eventually(() => successor.run([...forced, '--dry-run']))
      assert.match(stdout, /^omitted .* no\nt .* yes\n.*\nnothing was deleted/m)
      assert.match((await successor.run([...removal, '--yes'], 1)).stderr, /less than .* ago[\s\S]*--idle-for/)
      assert.match((await successor.run([...removal, '--idle-for', '0s'], 2)).stderr, /add --yes/)

      const lostKeys = (): string[] =>
        (readdirSync(lost.bucketPath, { recursive: true }) as string[]).filter((key) =>
          [foundingId!, topicId.toString('hex'), 'omitted'].some((part) => key.includes(part)),
        )
      assert.notDeepEqual(lostKeys(), [])
      assert.equal(JSON.parse((await successor.run([...forced, '--json'])).stdout).topics.length, 2)
      assert.deepEqual(lostKeys(), [])
      await successor.restart()
      assert.deepEqual(await successor.records('t'), written)
      await successor.run(['bucket', 'verify', lost.bucketUrl, '--deep'])
    })
  }
})
