/** Backup and restore of queues and groups in the situations that the random histories do not reach. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { createClient, SILENT_LOGGER } from '@stratalog/client'
import { createQueue } from '@stratalog/consumer'
import { AlterShareGroupOffsets, DescribeShareGroupOffsets } from '@stratalog/kafka'
import { BackupService, QueuesService, type stratalog } from '@stratalog/proto'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { type InProcessCluster, textOf } from '../cluster/in-process-cluster.ts'
import { type CommandResult, runCommand } from '../run-command.ts'
import { connectToCoordinator, runIncomplete, startBackupCluster, waitUntilNoJobIsDue } from './backup-fixture.ts'
import { HOUR_MS } from './history.ts'

let source: InProcessCluster
let target: InProcessCluster
before(async () => {
  ;[source, target] = await Promise.all([startBackupCluster(), startBackupCluster()])
})
after(async () => {
  await source[Symbol.asyncDispose]()
  await target[Symbol.asyncDispose]()
})

async function delay(queue: string, jobs: stratalog.v1.DelayedJob.$Properties[]): Promise<void> {
  await source.client.call(QueuesService.createQueue, { queue })
  await source.client.call(QueuesService.delayJobs, { queue, jobs })
}

async function waiting({ client }: InProcessCluster, queue: string): Promise<(string | null)[]> {
  return (await client.call(QueuesService.peekJobs, { queue, count: 1000 })).jobs.map(({ value }) => textOf(value))
}

test('a renamed queue keeps its progress, its delayed jobs and its dead letters', async () => {
  using directory = new TemporaryDirectory()
  await using mail = createQueue<number>(source.client, 'mail')
  await mail.putMany([1, 2, 3])
  await mail.put(4, { delayMs: 1000 * HOUR_MS })
  await (await mail.take()).done()
  await (await mail.take()).fail('no such address')
  await eventually(async () => assert.deepEqual(await waiting(source, 'mail'), ['3']))
  await source.run(['backup', directory.path])
  await target.run(['restore', directory.path, '--topic', 'mail', '--topic', 'mail.dead', '--rename', 'mail=post'])
  assert.deepEqual(await waiting(target, 'post'), ['3'])
  assert.deepEqual(await waiting(target, 'post.dead'), ['2'])
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'post' })).scheduled, 1)
  await using post = createQueue<number>(target.client, 'post', { group: 'post' })
  await post.dead.retry()
  assert.deepEqual([(await post.take()).value, (await post.take()).value].sort(), [2, 3])
})

test('the start offset of a share group that has had no member is restored', async () => {
  using directory = new TemporaryDirectory()
  await source.client.admin.createTopic({ name: 'started', partitionCount: 1 })
  await source.producer.send({ topic: 'started', value: 'skipped' })
  const { offset } = await source.producer.send({ topic: 'started', value: 'first' })
  const topics = [{ topicName: 'started', partitions: [{ partitionIndex: 0, startOffset: offset }] }]
  await eventually(async () => {
    using kafka = await connectToCoordinator(source, 'starters')
    assert.equal((await kafka.call(AlterShareGroupOffsets, 0, { groupId: 'starters', topics })).errorCode, 0)
  })
  await source.run(['backup', directory.path])
  await using later = await startBackupCluster()
  await later.run(['restore', directory.path])
  using kafka = await connectToCoordinator(later, 'starters')
  const { groups } = await kafka.call(DescribeShareGroupOffsets, 1, { groups: [{ groupId: 'starters', topics: null }] })
  const { startOffset, lag } = groups[0]!.topics[0]!.partitions[0]!
  assert.deepEqual([startOffset, lag], [offset, 1])
})

test('a topic that became a queue keeps its unfinished jobs beyond its retention after a restore', async () => {
  using directory = new TemporaryDirectory()
  await source.client.admin.createTopic({
    name: 'adopted',
    partitionCount: 1,
    configs: { 'retention.ms': String(HOUR_MS) },
  })
  await using adopted = createQueue<number>(source.client, 'adopted')
  await adopted.putMany([1, 2])
  await (await adopted.take()).done()
  await source.run(['backup', directory.path, '--topic', 'adopted'])
  await using later = await startBackupCluster()
  await later.run(['restore', directory.path])
  await later.client.admin.createTopic({
    name: 'witness',
    partitionCount: 1,
    configs: { 'retention.ms': String(HOUR_MS) },
  })
  await later.producer.send({ topic: 'witness', value: 'expires' })
  later.passTime(2 * HOUR_MS)
  await eventually(async () => assert.deepEqual(await later.records('witness'), []))
  assert.deepEqual(await waiting(later, 'adopted'), ['2'])
})

test('the backed-up schedule replaces one left behind by the deleted queue', async () => {
  using directory = new TemporaryDirectory()
  const schedule = (text: string): Promise<void> =>
    delay('cron', [{ id: 'c', cron: '17 3 29 2 *', value: Buffer.from(text) }])
  await schedule('good')
  await source.run(['backup', directory.path, '--topic', 'cron'])
  await schedule('bad')
  await source.client.admin.deleteTopic('cron')
  await source.run(['restore', directory.path])
  const { jobs } = await source.client.call(BackupService.exportDelayedJobs, { queue: 'cron' })
  assert.deepEqual(
    jobs.map(({ value }) => textOf(value)),
    ['good'],
  )
})

test('a queue that is restored without its groups shows the jobs from its log start', async () => {
  using directory = new TemporaryDirectory()
  await delay(
    'trimmed',
    ['a', 'b', 'c'].map((text) => ({ value: Buffer.from(text) })),
  )
  await source.client.admin.deleteRecords({ topic: 'trimmed', partition: 0, beforeOffset: 2 })
  await source.run(['backup', directory.path, '--topic', 'trimmed'])
  await target.run(['restore', directory.path, '--no-groups'])
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'trimmed' })).ready, 1)
  assert.equal((await waiting(target, 'trimmed')).length, 1)
})

test('many delayed jobs, and large ones, take several pages', async () => {
  using directory = new TemporaryDirectory()
  const job = (value: Buffer): stratalog.v1.DelayedJob.$Properties => ({ value, delayMs: 1000 * HOUR_MS })
  for (let page = 0; page < 3; page++)
    await delay(
      'many',
      Array.from({ length: 900 }, () => job(Buffer.from('x'))),
    )
  for (let count = 0; count < 2; count++) await delay('many', [job(Buffer.alloc(3_000_000, count))])
  const { stdout } = await source.run(['backup', directory.path, '--topic', 'many', '--output', 'json'])
  assert.equal(JSON.parse(stdout).total.delayedJobCount, 2702)
  await target.run(['restore', directory.path])
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'many' })).scheduled, 2702)
})

test('a repeated restore neither fails on jobs that have become due nor enqueues them again', async () => {
  using directory = new TemporaryDirectory()
  const values = ['due', 'cancelled'].map((text) => Buffer.from(text))
  await delay('late', [
    { value: values[0]!, delayMs: HOUR_MS },
    { id: 'c', value: values[1]!, delayMs: 9 * HOUR_MS },
  ])
  await source.run(['backup', directory.path, '--topic', 'late'])
  target.passTime(2 * HOUR_MS)
  await target.run(['restore', directory.path])
  await waitUntilNoJobIsDue(target, 'late')
  await target.client.call(QueuesService.cancelJob, { queue: 'late', id: 'c' })
  await target.run(['restore', directory.path])
  assert.deepEqual(await waiting(target, 'late'), ['due'])
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'late' })).scheduled, 0)
})

test('a backup with the same delayed jobs as an earlier restore adds its records, or reports a conflict', async () => {
  using directory = new TemporaryDirectory()
  await delay('grown', [{ value: Buffer.from('reminder'), delayMs: 1000 * HOUR_MS }])
  const backUpAndRestore = async (value: string): Promise<CommandResult> => {
    await source.producer.send({ topic: 'grown', partition: 0, value })
    await source.run(['backup', directory.path, '--topic', 'grown'])
    return await runCommand(['restore', directory.path], { bootstrap: target.bootstrap })
  }
  for (const value of ['first', 'second']) assert.equal((await backUpAndRestore(value)).status, 0)
  assert.deepEqual(await waiting(target, 'grown'), ['first', 'second'])
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'grown' })).scheduled, 1)
  await target.producer.send({ topic: 'grown', partition: 0, value: 'other' })
  assert.match((await backUpAndRestore('third')).stderr, /TOPIC_ALREADY_EXISTS: grown-0/)
})

test('--exclude omits a queue with its dead letters and its group, which can be restored afterwards', async () => {
  using directory = new TemporaryDirectory()
  await using omitted = createQueue<number>(source.client, 'omitted')
  await omitted.putMany([1, 2])
  await (await omitted.take()).fail('invalid')
  await eventually(async () => assert.deepEqual(await waiting(source, 'omitted.dead'), ['1']))
  await source.client.admin.createTopic({ name: 'included' })
  await source.run(['backup', directory.path, '--topic', 'omitted', '--topic', 'included'])
  const restore = (...args: string[]): Promise<CommandResult> =>
    runCommand(['restore', directory.path, ...args], { bootstrap: target.bootstrap })
  assert.match((await restore('--exclude', 'omited')).stderr, /the backup has no topic omited/)
  assert.match((await restore('--exclude', 'omitted', '--topic', 'included')).stderr, /--exclude contradicts --topic/)
  const { stdout, stderr } = await restore('--exclude', 'omitted', '--output', 'json')
  const { topics, groups } = JSON.parse(String(stdout)) as { topics: { topic: string }[]; groups: string[] }
  assert.deepEqual([topics.map(({ topic }) => topic), groups.includes('omitted')], [['included'], false])
  assert.doesNotMatch(stderr, /TOPICS_LEFT_OUT/)
  const withoutLetters = await restore('--topic', 'omitted', '--exclude', 'omitted.dead', '--dry-run')
  assert.match(String(withoutLetters.stdout), /^omitted /m)
  assert.doesNotMatch(String(withoutLetters.stdout), /omitted\.dead/)
  await target.run(['restore', directory.path, '--topic', 'omitted'])
  assert.deepEqual(await waiting(target, 'omitted'), ['2'])
  assert.deepEqual(await waiting(target, 'omitted.dead'), ['1'])
})

test('a corrupt file of delayed jobs fails verify and restore, and none of its jobs is written', async () => {
  using directory = new TemporaryDirectory()
  await delay('corrupt', [{ value: Buffer.from('job'), delayMs: HOUR_MS }])
  await source.run(['backup', directory.path, '--topic', 'corrupt'])
  const names = readdirSync(directory.path, { recursive: true, encoding: 'utf8' })
  const file = directory.join(names.find((name) => name.endsWith('.jsonl'))!)
  writeFileSync(file, readFileSync(file, 'utf8').replace('"everyMs":0', '"everyMs":9'))
  for (const args of [['backup', 'verify'], ['restore']]) {
    const { stderr } = await target.run([...args, directory.path], { status: 6 })
    assert.match(stderr, /BACKUP_DAMAGED.*delayed-jobs/)
  }
  assert.equal((await target.client.call(QueuesService.describeQueue, { queue: 'corrupt' })).scheduled, 0)
})

test('no job is lost from a backup that is taken while workers finish, fail and delay jobs', async () => {
  using directory = new TemporaryDirectory()
  await using busy = createQueue<number>(source.client, 'busy')
  await source.client.admin.createTopic({ name: 'results', partitionCount: 1 })
  const jobs = Array.from({ length: 300 }, (_, index) => index)
  await busy.putMany(jobs)
  const stop = new AbortController()
  let handledCount = 0
  const working = busy.run({
    concurrency: 2,
    signal: stop.signal,
    onError: 'fail',
    handler: async ({ value }) => {
      handledCount++
      if (value % 3 === 0) throw new Error('a dead letter')
      if (value % 3 === 1) await source.producer.send({ topic: 'results', value: String(value) })
      else await busy.put(value, { delayMs: HOUR_MS })
    },
  })
  await eventually(async () => assert.ok(handledCount > 10))
  await source.run(['backup', directory.path, '--topic', 'busy', '--topic', 'busy.dead', '--topic', 'results'])
  stop.abort()
  await working
  await target.run(['restore', directory.path])
  await eventually(async () => {
    await Promise.all(['busy', 'busy.dead'].map((queue) => waitUntilNoJobIsDue(target, queue)))
    const results = (await target.records('results')).map(({ value }) => value)
    const found = new Set([...results, ...(await waiting(target, 'busy')), ...(await waiting(target, 'busy.dead'))])
    assert.deepEqual(
      jobs.filter((job) => !found.has(String(job))),
      [],
    )
  })
})

test('a user gets the groups it may describe, across pages, and a warning for settings it may not', async () => {
  using directory = new TemporaryDirectory()
  const password = 'a long enough password'
  writeFileSync(directory.join('password'), password)
  await using site = await startBackupCluster(1, {
    'super.users': 'User:ANONYMOUS',
    auth: 'optional',
    authorization: 'on',
  })
  const { admin } = site.client
  const { name: topic } = await admin.createTopic({ name: 'wide', partitionCount: 10 })
  const offsets = Array.from({ length: 10 }, (_, partition) => ({
    topic,
    partition,
    offset: 0,
    metadata: 'x'.repeat(4000),
  }))
  const groupIds = [...Array.from({ length: 120 }, (_, index) => `hidden-${index}`), 'a-visible', 'z-visible']
  for (const groupId of groupIds) await admin.commitOffsets(groupId, offsets)
  const settings = { settings: { 'share.auto.offset.reset': 'earliest' } }
  await site.client.call(BackupService.importGroupState, { groupId: 'z-visible', settings })
  await admin.security.setPassword('ann', password)
  const allowed = [
    ['topic', topic],
    ['group', 'a-visible'],
    ['group', 'z-visible'],
  ] as const
  await admin.security.createAcls(
    allowed.map(([resourceType, name]) => ({ resourceType, name, principal: 'User:ann', operation: 'read' })),
  )
  await using ann = createClient({ bootstrap: site.bootstrap, auth: { user: 'ann', password }, logger: SILENT_LOGGER })
  for (const partition of [0, 1]) {
    assert.doesNotMatch(JSON.stringify(await ann.call(BackupService.exportGroups, { cursor: { partition } })), /hidden/)
  }
  const login = ['--login', 'ann', '--password-file', directory.join('password')]
  const { stdout, stderr } = await runIncomplete(site, ['backup', directory.join('ann'), '--no-access', ...login])
  assert.match(stdout, / 2 groups/)
  for (const omitted of [
    /groups were not saved: z-visible/,
    /settings of wide were not saved/,
    /dynamic settings were not saved/,
  ]) {
    assert.match(stderr, omitted)
  }
  await admin.createTopic({ name: 'unseen', partitionCount: 1 })
  assert.match((await site.run(['backup', directory.join('all')])).stdout, /2 topics.* 122 groups/)
  // What a user may no longer see has not been deleted.
  const pruning = await runIncomplete(site, ['backup', directory.join('all'), '--no-access', '--prune', ...login])
  assert.match(pruning.stderr, /NOT_AUTHORIZED: unseen was not updated/)
  assert.match(pruning.stdout, /2 topics.* 122 groups/)
  await admin.security.createAcls([
    { resourceType: 'cluster', name: 'kafka-cluster', principal: 'User:ann', operation: 'all' },
  ])
  assert.match(
    (await runIncomplete(site, ['backup', directory.join('whole'), ...login])).stderr,
    /some topics may be missing/,
  )
})

test('invalid imports are rejected with the field and the limit', async () => {
  const { client } = target
  const { topicId } = await client.admin.createTopic({ name: 'strict', partitionCount: 1 })
  const state = (request: stratalog.v1.ImportGroupStateRequest.$Properties): Promise<unknown> =>
    client.call(BackupService.importGroupState, { groupId: 'g', ...request })
  const queue = { topicId, endOffset: 5, openOffsets: [5], attempts: [1], notBeforeMs: [0] }
  await assert.rejects(state({}), /state is missing/)
  await assert.rejects(state({ queue }), /open_offsets is 5; it must be 0 to 4/)
  await assert.rejects(state({ queue: { ...queue, attempts: [] } }), /must each have 1 entries/)
  await assert.rejects(state({ settings: { settings: { nope: '1' } } }), { code: 'INVALID_CONFIG' })
  const jobs = (request: stratalog.v1.ImportDelayedJobsRequest.$Properties): Promise<unknown> =>
    client.call(BackupService.importDelayedJobs, { queue: 'strict', importId: 'i', ...request })
  await assert.rejects(jobs({ jobs: [{ id: '' }] }), /length of id is 0; it must be 1 to 1024/)
  await assert.rejects(jobs({ jobs: [{ id: 'a', cron: 'often' }] }), /cron 'often' is not valid/)
  await assert.rejects(jobs({ jobs: [{ id: 'a' }], firstIndex: 3 }), /first_index is 3, but only 0 jobs/)
  await assert.rejects(client.call(BackupService.exportGroups, { cursor: { partition: 9 } }), /it must be 0 to 1/)
})
