/** `bucket remove-cluster` deletes the history of a lost cluster, and nothing that is still needed. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { suite, test } from 'node:test'
import { eventually } from '@stratalog/test-support'
import { bucketKeys, createTiered, readKeys, startTiered, writeKeys } from './tiering-fixture.ts'

suite('the history of a lost cluster', { concurrency: true }, () => {
  for (const successorId of ['new', 'old']) {
    test(`is removed once it is copied, by a cluster with ${successorId === 'old' ? 'the same' : 'another'} id`, async () => {
      await using lost = await startTiered({ settingsOf: () => ({ 'cluster.id': 'old' }) })
      for (const name of ['t', 'omitted']) await createTiered(lost, name)
      const [written] = await Promise.all([writeKeys(lost, 't', 10), writeKeys(lost, 'omitted', 1)])
      await lost.run(['bucket', 'sync'])
      const { foundingId } = await lost.client.admin.describeCluster()
      const { topicId } = (await lost.client.admin.describeTopics(['t']))[0]!
      const settings = { 'cluster.id': successorId, 'remote.storage.url': lost.bucketUrl }
      await using successor = await startTiered({ settingsOf: () => settings })
      const removal = ['bucket', 'remove-cluster', lost.bucketUrl, '--cluster-id', foundingId!]
      const forced = [...removal, '--idle-for', '0s', '--yes']
      assert.match((await lost.run(forced, { status: 1 })).stderr, /HISTORY_IN_USE.*is connected to it/)
      assert.match((await successor.run(forced, { status: 1 })).stderr, /HISTORY_IN_USE.*accept connections/)
      await lost.brokers[0]!.stop()

      const releaseManifests = successor.faults.hold(({ kind, key }) => kind === 'put' && key.endsWith('.json'))
      await successor.run(['restore', lost.bucketUrl, '--exclude', 'omitted'])
      const keyCount = bucketKeys(lost).length
      assert.match((await successor.run(forced, { status: 1 })).stderr, /still need the objects.*: t of cluster/)
      const releaseObjects = successor.faults.hold(({ kind, key }) => kind === 'put' && key.endsWith('.log'))
      releaseManifests()
      await eventually(async () => assert.ok(bucketKeys(lost).length > keyCount))
      assert.match((await successor.run(forced, { status: 1 })).stderr, /still need the objects.*: t of cluster/)
      releaseObjects()
      const { stdout } = await eventually(() => successor.run([...forced, '--dry-run']))
      assert.match(stdout, /^omitted .* no\nt .* yes\n.*\nnothing was deleted/m)
      assert.match(
        (await successor.run([...removal, '--yes'], { status: 1 })).stderr,
        /less than .* ago[\s\S]*--idle-for/,
      )
      assert.match((await successor.run([...removal, '--idle-for', '0s'], { status: 2 })).stderr, /add --yes/)

      const lostKeys = (): string[] =>
        (readdirSync(lost.bucketPath, { recursive: true }) as string[]).filter((key) =>
          [foundingId!, `/t/${topicId.toString('hex')}`, 'omitted'].some((part) => key.includes(part)),
        )
      assert.notDeepEqual(lostKeys(), [])
      assert.equal(JSON.parse((await successor.run([...forced, '--json'])).stdout).topics.length, 2)
      assert.deepEqual(lostKeys(), [])
      await successor.restart()
      assert.deepEqual(await readKeys(successor, 't'), written)
      await successor.run(['bucket', 'verify', lost.bucketUrl, '--deep'])
    })
  }
})
