/** Deleting, undeleting and purging topics through the CLI, against three broker processes. */
import assert from 'node:assert/strict'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { createQueue } from '@stratalog/consumer'
import { ProcessCluster } from './process-cluster.ts'

let cluster: ProcessCluster

before(async () => {
  cluster = await ProcessCluster.start()
})
after(() => cluster[Symbol.asyncDispose]())

/** Runs the CLI, checks its exit status, and returns its output or error. */
async function cli(line: string, status = 0): Promise<string> {
  const { stdout, stderr } = await cluster.run(line.split(' '), { status })
  return status === 0 ? stdout : stderr
}

async function retainedDirectories(): Promise<string[]> {
  const listings = await Promise.all([1, 2, 3].map((id) => readdir(join(cluster.dataDir(id), 'topics'))))
  return listings.flat().filter((name) => name.endsWith('.retained'))
}

test('a topic returns with its records, settings and group offsets, also after its name was reused', async () => {
  const { admin } = cluster.client
  const offsets = async (): Promise<string[]> =>
    (await admin.fetchOffsets('billing')).map(({ topic, partition, offset }) => `${topic}-${partition}@${offset}`)
  await cli('topic create orders --partitions 3 --config retention.ms=86400001')
  await cluster.send('orders', 30)
  await admin.commitOffsets('billing', [{ topic: 'orders', partition: 1, offset: 4 }])
  assert.match(await cli('topic delete orders --yes'), /undo it with: stratalog topic undelete orders/)
  assert.match(await cli('topic list --deleted'), /^orders +[0-9a-f]{32} +3 /m)
  await cluster.until(async () => (await offsets()).length === 0, 'the offsets of the deleted topic are visible')
  assert.match(await cli('topic undelete orders --dry-run'), /can be undeleted/)
  assert.equal(await cli('topic undelete orders'), 'undeleted topic orders with 3 partitions\n')
  await cluster.send('orders', 30)
  await cluster.assertNoRecordLost('orders')
  assert.deepEqual(await offsets(), ['orders-1@4'])

  await cli('topic delete orders --yes')
  const [{ topicId }] = JSON.parse(await cli('topic list --deleted --output json'))
  await cli('topic create orders')
  await admin.produceRecords({ topic: 'orders', records: [{ value: Buffer.from('new') }] })
  assert.match(await cli('topic undelete orders', 4), /another topic is now named orders/)
  await cli('topic delete orders --yes')
  assert.match(await cli('topic undelete orders', 1), /2 deleted topics are named orders/)
  await cli(`topic undelete orders --id ${topicId} --as restored`)
  await cluster.assertNoRecordLost('restored')
  assert.deepEqual(await offsets(), ['restored-1@4'])
  assert.equal((await admin.describeTopics(['restored']))[0]!.configs['retention.ms'], '86400001')

  await cli('topic purge orders --yes')
  assert.equal(await cli('topic delete restored --permanent --yes'), 'deleted topic restored\n')
  for (const name of ['orders', 'restored']) assert.match(await cli(`topic undelete ${name}`, 3), /no deleted topic/)
  await cluster.until(async () => (await retainedDirectories()).length === 0, 'the purged topic still has directories')
})

test('a queue returns with its unfinished and delayed jobs, and finished jobs stay finished', async () => {
  {
    await using queue = createQueue<string>(cluster.client, 'emails', { partitionCount: 1 })
    await queue.putMany(['finished', 'open'])
    await (await queue.take()).done()
    await queue.put('delayed', { delayMs: 3_600_000 })
  }
  await cli('topic delete emails --yes')
  await cli('topic undelete emails')
  await using queue = createQueue<string>(cluster.client, 'emails')
  assert.equal((await queue.take()).value, 'open')
  const { ready, scheduled } = await queue.stats()
  assert.deepEqual({ ready, scheduled }, { ready: 0, scheduled: 1 })
})

test('delayed jobs and schedules return under another name, also after a new queue has had its own', async () => {
  const fill = async (name: string, value: string): Promise<void> => {
    await using queue = createQueue<string>(cluster.client, name, { partitionCount: 1 })
    await queue.put(value, { delayMs: 3_600_000 })
    await queue.put(value, { id: 'daily', everyMs: 86_400_000 })
  }
  const valuesOf = async (name: string): Promise<string[]> => {
    await using queue = createQueue<string>(cluster.client, name)
    const values: string[] = []
    for (const jobs of [queue.delayedJobs(), queue.schedules()]) for await (const { value } of jobs) values.push(value)
    return values
  }
  await fill('reminders', 'old')
  await cli('topic delete reminders --yes')
  await cli('topic undelete reminders --as renamed')
  assert.deepEqual(await valuesOf('renamed'), ['old', 'old'])
  await cli('topic delete renamed --yes')
  await fill('renamed', 'new')
  await cli('topic undelete renamed --as reminders')
  assert.deepEqual(await valuesOf('reminders'), ['old', 'old'])
  assert.deepEqual(await valuesOf('renamed'), ['new', 'new'])
})

test("a queue that is undeleted under another name keeps its own group's progress and controls", async () => {
  {
    await using queue = createQueue<string>(cluster.client, 'pay', { partitionCount: 1 })
    await queue.putMany(['postponed', 'finished', 'open'])
    const [postponed, finished] = await queue.take({ count: 2 })
    await postponed!.postpone(3_600_000)
    await finished!.done()
    await queue.pause()
  }
  await cli('topic delete pay --yes')
  await using successor = createQueue<string>(cluster.client, 'pay')
  await successor.putMany(['first', 'second'])
  await (await successor.take()).done()
  await cli('topic undelete pay --as paid')
  await using renamed = createQueue<string>(cluster.client, 'paid')
  assert.equal((await renamed.controls()).paused, true)
  await renamed.resume()
  assert.equal((await renamed.take()).value, 'open')
  assert.equal((await renamed.stats()).ready, 0)
  assert.equal((await successor.take()).value, 'second')
  assert.doesNotMatch(await cli('queue list'), /^paid +pay /m)
})

test('the replication factor is changed online, and describe shows when partitions differ', async () => {
  await cli('topic create events --partitions 3 --replication-factor 1')
  await cli('partition move events 1 --to 1,2 --wait')
  assert.match(await cli('topic describe events'), /^replication factor: +1 to 2 \(differs between partitions\)$/m)
  assert.match(await cli('topic list'), /^events +3 +1-2 /m)
  assert.match(await cli('topic alter events --replication-factor 2 --dry-run'), /would change 2 partitions/)
  assert.match(await cli('topic alter events --replication-factor 4', 2), /must be 1 to 3/)
  await cli('topic alter events --replication-factor 2 --config retention.ms=1', 2)
  await cli('topic create others --partitions 1 --replication-factor 1')
  await cli('topic alter others missing --config retention.ms=1', 3)
  assert.doesNotMatch(await cli('topic describe others'), /^retention\.ms +1 /m)
  assert.equal(
    await cli('topic alter events others --replication-factor 3 --wait'),
    'topic events has replication factor 3\ntopic others has replication factor 3\n',
  )
  await cli('topic delete others --permanent --yes')
  assert.match(await cli('topic describe events'), /^replication factor: +3$/m)
})
