/** Promotions of a standby site that has received only a part of some logs. */
import assert from 'node:assert/strict'
import { basename } from 'node:path'
import { describe, test } from 'node:test'
import { CuttablePeerNetwork } from '@stratalog/broker/testing'
import { createQueue } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { SCHEMAS_TOPIC, TransactionsService } from '@stratalog/proto'
import { eventually } from '@stratalog/test-support'
import { BACKUP_SETTINGS } from '../backup/backup-fixture.ts'
import { History } from '../backup/history.ts'
import { COMPACTED_TOPIC_CONFIGS, openTransaction } from '../backup/topic-steps.ts'
import type { InProcessCluster } from '../cluster/in-process-cluster.ts'
import { caughtUp, startSites } from './site-fixture.ts'

const OFFSETS = '__consumer_offsets'
const TRANSACTIONS = '__transaction_state'
const SETTINGS = { ...BACKUP_SETTINGS, 'offsets.topic.partitions': 1, 'offsets.topic.checkpoint.bytes': 65_536 }

/** By Raft group, the offset from which no batch reaches the standby. The clusters share it, since topic ids are random. */
const withheldFrom = new Map<string, number>()

class WithholdingNetwork extends CuttablePeerNetwork {
  override send(message: Parameters<CuttablePeerNetwork['send']>[0]): void {
    const limit = withheldFrom.get(basename(String(message.group)))
    if (limit === undefined || message.type !== 'append' || message.entries.length === 0) super.send(message)
    else if (message.prev < limit)
      super.send({ ...message, entries: message.entries.filter(({ base }) => base < limit) })
  }
}

function startWithholding(): Promise<InProcessCluster> {
  return startSites({
    settingsOf: () => SETTINGS,
    dependenciesOf: () => ({ aroundNetwork: (network) => new WithholdingNetwork(network, () => false) }),
  })
}

async function partitionsOf({ client }: InProcessCluster, topics: readonly string[]) {
  return (await client.admin.describePartitions({ includeInternal: true })).filter(({ topic }) =>
    topics.includes(topic),
  )
}

/** Lets only the first batch of each log of these topics reach the standby from now on. */
async function withhold(sites: InProcessCluster, topics: readonly string[]): Promise<void> {
  for (const { topic, partition, logStartOffset } of await partitionsOf(sites, topics)) {
    const { topicId } = (await sites.client.admin.describeTopics([topic]))[0]!
    withheldFrom.set(`${topicId.toString('hex')}-${partition}`, logStartOffset! + 1)
  }
}

/** Waits until the standby has all but the withheld topics, and promotes it. */
async function promote(sites: InProcessCluster, withheld: readonly string[]): Promise<string> {
  await eventually(async () => {
    const { metadata, worstPartitions } = (await sites.client.admin.sites.describe()).standby!
    assert.deepEqual([metadata.lagBytes, worstPartitions.filter(({ topic }) => !withheld.includes(topic))], [0, []])
  })
  await sites.stop('A')
  return (await sites.run(['site', 'promote', 'B', '--yes'], { site: 'B' })).stdout
}

async function registerSchema(address: string, type: string): Promise<number> {
  const request = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: `"${type}"` }),
  }
  return await eventually(async () => {
    const response = await fetch(`http://${address}/subjects/${type}/versions`, request)
    assert.equal(response.status, 200)
    return ((await response.json()) as { id: number }).id
  })
}

/** Puts a job, and returns the jobs that are delivered up to that one. */
async function runJob({ client }: InProcessCluster, value: string): Promise<string[]> {
  await using queue = createQueue<string>(client, 'jobs', { partitionCount: 1 })
  await queue.put(value)
  const values: string[] = []
  while (!values.includes(value)) {
    const job = await queue.take()
    values.push(job.value)
    await job.done()
  }
  return values
}

async function commitRecord({ client }: InProcessCluster): Promise<void> {
  await using producer = createProducer(client)
  await producer.transaction((tx) => tx.send({ topic: 'ledger', value: 'last' }), { visible: true })
}

describe('a promotion', { concurrency: true }, () => {
  test('inside checkpoints and a rebuild reports the missing state, and uses the older copy', async () => {
    await using sites = await startWithholding()
    const { client } = sites
    const { admin } = client
    const put = (topic: string, key: string, value: string | null) =>
      admin.produceRecords({ topic, partition: 0, records: [{ key, value }] })
    await admin.createTopic({ name: 'ledger', partitionCount: 1 })
    for (const name of ['complete', 'rebuilt']) {
      await admin.createTopic({ name, partitionCount: 1, configs: COMPACTED_TOPIC_CONFIGS })
      for (const key of ['first', 'second', 'deleted']) await put(name, key, 'old')
    }
    await runJob(sites, 'first')
    await commitRecord(sites)
    await caughtUp(sites)
    await sites.stop('B')

    await put('complete', 'first', 'new')
    await put('rebuilt', 'deleted', null)
    await eventually(async () => {
      await put('rebuilt', 'filler', 'x')
      assert.ok((await sites.records('rebuilt')).every(({ key }) => key !== 'deleted'))
    })
    const isTrimmed = async (topic: string): Promise<boolean> =>
      (await partitionsOf(sites, [topic])).some(({ logStartOffset }) => logStartOffset! > 0)
    while (!(await isTrimmed(OFFSETS)))
      await admin.commitOffsets('billing', [{ topic: 'ledger', partition: 0, offset: 1, metadata: 'x'.repeat(4000) }])
    await admin.commitOffsets('billing', [{ topic: 'ledger', partition: 0, offset: 1 }])
    const { transactions } = await client.call(TransactionsService.init, { count: 64, timeoutMs: 600_000 })
    // The last round follows the trim, so that the log has more than one batch.
    for (let producerEpoch = 0, isLast = false; !isLast; producerEpoch++) {
      isLast = await isTrimmed(TRANSACTIONS)
      const endings = transactions.map(({ producerId }) => ({
        transaction: { producerId: producerId!, producerEpoch },
        commit: false,
      }))
      await client.call(TransactionsService.end, { endings })
    }
    const withheld = ['rebuilt', OFFSETS, TRANSACTIONS]
    await withhold(sites, withheld)
    await sites.restart('B')
    await eventually(async () => {
      // Another checkpoint may have moved a log start.
      await withhold(sites, withheld)
      for (const { topic, standbys, logStartOffset } of await partitionsOf(sites, withheld)) {
        if (topic === TRANSACTIONS && logStartOffset === 0) continue
        // A later round of compaction may overtake the stalled rebuild, which then starts again.
        const isRebuilt = topic === 'rebuilt'
        assert.ok(
          standbys?.some((each) => each.generation > 0 === isRebuilt && each.logEndOffset! > logStartOffset!),
          `${topic} from ${logStartOffset}: ${JSON.stringify(standbys)}`,
        )
      }
    })

    const plan = await promote(sites, withheld)
    assert.match(plan, /^__consumer_offsets-0 .*EARLIER GROUPS/m)
    assert.match(plan, /^__transaction_state-.*EARLIER PRODUCERS/m)
    assert.doesNotMatch(plan, /^(complete|ledger)-0 .*EARLIER/m)
    assert.doesNotMatch(plan, /keeps an older copy/)
    const keys = (await sites.records('rebuilt')).map(({ key }) => key)
    assert.deepEqual(keys, ['first', 'second', 'deleted'])
    await runJob(sites, 'last')
    await commitRecord(sites)
  })

  for (const { withheld, recordCount, jobs } of [
    { withheld: [SCHEMAS_TOPIC, OFFSETS, TRANSACTIONS], recordCount: 5, jobs: ['second', 'last'] },
    { withheld: ['ledger', 'jobs'], recordCount: 3, jobs: ['last'] },
  ]) {
    test(`leaves nothing hanging if ${withheld.join(', ')} are behind`, async () => {
      await using sites = await startWithholding()
      const history = new History(sites, 1)
      const { admin } = sites.client
      await admin.createTopic({ name: 'ledger', partitionCount: 1 })
      await registerSchema(sites.bootstrapOf('A'), 'int')
      await runJob(sites, 'first')
      const end = await openTransaction(history, 'ledger')
      await caughtUp(sites)

      await withhold(sites, withheld)
      const lateId = await registerSchema(sites.bootstrapOf('A'), 'long')
      await runJob(sites, 'second')
      await end(true)
      await (await openTransaction(history, 'ledger'))(true)
      await eventually(async () => assert.equal((await sites.records('ledger')).length, 4))
      await openTransaction(history, 'ledger')
      const plan = await promote(sites, withheld)
      assert.match(plan, /latest schemas may be lost/)

      const address = sites.bootstrapOf('B')
      assert.ok((await registerSchema(address, 'string')) > lateId)
      assert.equal(
        (await fetch(`http://${address}/schemas/ids/${lateId}`)).status,
        withheld.includes(SCHEMAS_TOPIC) ? 404 : 200,
      )
      assert.deepEqual(await runJob(sites, 'last'), jobs)
      await commitRecord(sites)
      await eventually(async () => assert.deepEqual((await admin.transactions.list()).transactions, []))
      assert.equal((await sites.records('ledger')).length, recordCount)
    })
  }
})
