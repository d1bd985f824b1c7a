/** The cutover of `stratalog import` while the leaders of the target change. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import { startBackupCluster } from '../backup/backup-fixture.ts'
import { ProcessCluster } from '../cluster/process-cluster.ts'
import { runCommand } from '../run-command.ts'

const random = testRandom('import-leader-changes')
const RECORD_COUNT = 400

for (const failure of ['a transfer', 'a crash']) {
  test(`the cutover continues after ${failure}`, async () => {
    await using source = await startBackupCluster(1)
    await using target = await ProcessCluster.start(3)
    await source.client.admin.createTopic({ name: 'orders', partitionCount: 1 })
    const value = random.bytes(300_000)
    for (let count = 0; count < RECORD_COUNT; count++) await source.producer.send({ topic: 'orders', value })
    const { admin } = target.client
    const args = ['import', '--from', source.bootstrap, '--stage', `${target.path}/stage`, '--replication-factor', '3']
    const importing = runCommand(args, { bootstrap: target.bootstrap })
    const endOffset = async (): Promise<number> =>
      (await admin.listOffsets([{ topic: 'orders', partition: 0, position: 'latest' }]))[0]!.highWatermark
    await target.until(async () => (await endOffset()) > 0, 'nothing is written')
    const [before] = await admin.describeTopics(['orders'])
    const { leaderId, replicas } = before!.partitions[0]!
    if (failure === 'a crash') await target.broker(leaderId!).kill()
    else await admin.transferLeader('orders', 0, replicas.find((each) => each !== leaderId)!)
    const { status, stderr } = await importing
    assert.equal(status, 0, stderr)
    const [after] = await admin.describeTopics(['orders'])
    assert.deepEqual(after!.topicId, before!.topicId)
  })
}
