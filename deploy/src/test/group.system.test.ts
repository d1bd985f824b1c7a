import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { startCommand } from './command-process.ts'
import { type CommandResult, runCommand } from './run-command.ts'

let broker: Awaited<ReturnType<typeof startTestBroker>>
before(async () => {
  broker = await startTestBroker()
})
after(() => broker[Symbol.asyncDispose]())

function command(...args: string[]): Promise<CommandResult> {
  return runCommand(args, { bootstrap: broker.bootstrap })
}

async function json(...args: string[]): Promise<ReturnType<typeof JSON.parse>> {
  const { status, stdout, stderr } = await command(...args, '--output', 'json')
  assert.equal(status, 0, stderr)
  return JSON.parse(String(stdout))
}

/** Creates a topic with `count` records `<partition>:<number>` in each partition. */
async function fill(topic: string, partitions: number, count: number): Promise<void> {
  const created = await command('topic', 'create', topic, '--partitions', String(partitions))
  assert.equal(created.status, 0, created.stderr)
  await produce(topic, partitions, 0, count)
}

async function produce(topic: string, partitions: number, from: number, count: number): Promise<void> {
  const lines = Array.from({ length: partitions * count }, (_, index) => {
    const partition = index % partitions
    return `${JSON.stringify({ partition, value: `${partition}:${from + Math.floor(index / partitions)}` })}\n`
  })
  const given = { bootstrap: broker.bootstrap, input: lines.join('') }
  const { status, stderr } = await runCommand(['produce', topic, '--format', 'jsonl'], given)
  assert.equal(status, 0, stderr)
}

/** A member that runs until it is stopped, and its output. */
class Member {
  readonly child: ChildProcess
  stdout = ''
  stderr = ''

  constructor(...args: string[]) {
    this.child = startCommand(['consume', ...args, '--follow'], { bootstrap: broker.bootstrap })
    this.child.stdout?.on('data', (chunk: Buffer) => {
      this.stdout += chunk.toString()
    })
    this.child.stderr?.on('data', (chunk: Buffer) => {
      this.stderr += chunk.toString()
    })
  }

  get lines(): string[] {
    return this.stdout.split('\n').slice(0, -1)
  }

  /** Runs even if the test failed, because a running child would keep this process alive. */
  [Symbol.dispose](): void {
    this.child.kill('SIGKILL')
  }

  async stop(): Promise<void> {
    this.child.kill('SIGINT')
    const [status] = await once(this.child, 'close')
    assert.equal(status, 130, this.stderr)
  }
}

async function read(...args: string[]): Promise<string[]> {
  const { status, stdout, stderr } = await command('consume', ...args)
  assert.equal(status, 0, stderr)
  return String(stdout).split('\n').slice(0, -1)
}

test('a group resumes where it stopped, after a count, the end of the log, or a closed output', async () => {
  await fill('resumed', 3, 10)
  const first = await read('resumed', '--group', 'resume', '--count', '7')
  assert.equal(first.length, 7)
  const rest = await read('resumed', '--group', 'resume')
  assert.equal(new Set([...first, ...rest]).size, 30)
  assert.equal(first.length + rest.length, 30, 'each record is read once')
  assert.deepEqual(await read('resumed', '--group', 'resume'), [])
  await produce('resumed', 3, 10, 1)
  assert.deepEqual((await read('resumed', '--group', 'resume')).sort(), ['0:10', '1:10', '2:10'])
  const summary = JSON.parse(
    (await command('consume', 'resumed', '--group', 'other', '--output', 'json')).stderr.split('\n').at(-2)!,
  )
  assert.deepEqual(summary.nextOffsets, { 'resumed-0': 11, 'resumed-1': 11, 'resumed-2': 11 })
  assert.equal(summary.recordCount, 33)
})

test('two members share the partitions, hand them over, and leave immediately', async () => {
  await fill('shared', 4, 5)
  using first = new Member('shared', '--group', 'share')
  await until(
    () => first.lines.length === 20,
    () => `read ${first.lines.length}: ${first.stderr}`,
  )
  using second = new Member('--pattern', 'shar.d', '--group', 'share', '--instance-id', 'steady')
  const owners = async (): Promise<string[]> => {
    const { partitions, state } = await json('group', 'describe', 'share')
    return state === 'stable' ? partitions.map(({ ownerMemberId }: Record<string, unknown>) => ownerMemberId) : []
  }
  let last: string[] = []
  await until(
    async () => {
      last = await owners()
      return last.length === 4 && new Set(last).size === 2
    },
    () => `${last}: ${second.stderr}`,
  )
  await produce('shared', 4, 5, 5)
  await until(
    () => first.lines.length + second.lines.length === 40,
    () => `read ${first.lines} and ${second.lines}`,
  )
  assert.equal(new Set([...first.lines, ...second.lines]).size, 40, 'each record is read once')
  assert.equal(second.lines.length, 10, 'the second member reads two of the four partitions')
  // What is read is committed within a second.
  await until(
    async () => (await json('group', 'lag', 'share')).total.lagRecords === 0,
    () => 'what was read was not committed',
  )
  const table = String((await command('group', 'describe', 'share')).stdout)
  assert.match(table, /^members: +2$/m)
  assert.match(table, /^steady +stratalog-command /m)
  assert.match(table, /^shared +\d +steady +10 +10 +0 /m)

  const busy = await command('group', 'delete', 'share', '--yes')
  assert.match(busy.stderr, /^error: GROUP_NOT_EMPTY: /)
  assert.match((await command('group', 'seek', 'share', '--to', 'earliest')).stderr, /^error: GROUP_NOT_EMPTY: /)
  const subscribed = await command('group', 'delete-offsets', 'share', '--topic', 'shared', '--yes')
  assert.match(subscribed.stderr, /^error: GROUP_SUBSCRIBED_TO_TOPIC: /)
  await first.stop()
  // It has left the group, instead of letting its session expire.
  assert.match(String((await command('group', 'describe', 'share')).stdout), /^members: +1$/m)
  assert.match(first.stderr, /INTERRUPTED: stopped after 30 records; group share resumes from shared-\d at 10/)
  await until(
    async () => new Set(await owners()).size === 1,
    () => 'the partitions of the member that left were not reassigned',
  )
  await second.stop()
  assert.equal((await json('group', 'lag', 'share')).total.lagRecords, 0)
})

test('records that did not reach the reader of the output are redelivered', async () => {
  // The output must exceed the buffers of the pipe.
  await fill('cut', 1, 100_000)
  const args = ['--conditions=typescript-source', new URL('../main.ts', import.meta.url).pathname]
  const env = { ...process.env, STRATALOG_BOOTSTRAP: broker.bootstrap }
  const child = spawn(process.execPath, [...args, 'consume', 'cut', '--group', 'cut', '--quiet'], { env })
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  child.stdout.once('data', () => child.stdout.destroy())
  const [status] = await once(child, 'close')
  assert.deepEqual([status, stderr], [0, ''])
  const { members, partitions } = await json('group', 'describe', 'cut')
  assert.deepEqual(members, [], 'the member has left the group')
  const rest = await read('cut', '--group', 'cut')
  assert.equal(rest.length, 100_000 - (partitions[0].committedOffset ?? 0))
  assert.equal(rest.at(-1), '0:99999')
})

test('groups are listed by state, as a table and as JSON', async () => {
  await fill('listed', 1, 1)
  await read('listed', '--group', 'listed-1')
  const listed = await json('group', 'list', '--state', 'empty')
  const own = listed.find(({ groupId }: Record<string, unknown>) => groupId === 'listed-1')
  assert.deepEqual(own, {
    groupId: 'listed-1',
    state: 'empty',
    memberCount: 0,
    coordinatorId: 1,
    protocolType: 'consumer',
    isClassic: false,
  })
  assert.match(String((await command('group', 'list')).stdout), /^listed-1 +empty +0 +1 +consumer$/m)
  assert.deepEqual(await json('group', 'list', '--state', 'reconciling'), [])
})

test('a seek shows a preview, requires confirmation, and moves all offsets or none', async () => {
  await fill('sought', 2, 100)
  await read('sought', '--group', 'seek')
  const moves = async (...args: string[]): Promise<unknown[]> => {
    const { resets } = await json('group', 'seek', 'seek', ...args)
    return resets.map(({ partition, fromOffset, toOffset }: Record<string, unknown>) => [
      partition,
      fromOffset,
      toOffset,
    ])
  }
  assert.deepEqual(await moves('--to', 'earliest', '--dry-run'), [
    [0, 100, 0],
    [1, 100, 0],
  ])
  const unasked = await command('group', 'seek', 'seek', '--to', 'earliest')
  assert.equal(unasked.status, 2)
  assert.match(String(unasked.stdout), /^sought +0 +100 +0 +-100$/m)
  assert.match(unasked.stderr, /nothing was moved\nhint: add --yes/)
  assert.equal((await json('group', 'lag', 'seek')).total.lagRecords, 0, 'nothing was moved')

  assert.deepEqual(await moves('--to', '-30', '--topic', 'sought:1', '--yes'), [[1, 100, 70]])
  assert.deepEqual(await moves('--to', '10', '--yes'), [
    [0, 100, 10],
    [1, 70, 10],
  ])
  assert.deepEqual(await moves('--to', '1h', '--yes'), [
    [0, 10, 0],
    [1, 10, 0],
  ])
  assert.deepEqual(await moves('--to', '2099-01-01', '--yes'), [
    [0, 0, 100],
    [1, 0, 100],
  ])
  const there = await command('group', 'seek', 'seek', '--to', 'latest')
  assert.equal(there.status, 0)
  assert.match(String(there.stdout), /group seek is already at these offsets/)
  assert.deepEqual(await moves('--to', '+5', '--dry-run'), [
    [0, 100, 100],
    [1, 100, 100],
  ])

  await produce('sought', 1, 100, 50)
  const beyond = await command('group', 'seek', 'seek', '--to', '120', '--yes')
  assert.equal(beyond.status, 1)
  assert.match(beyond.stderr, /^error: OFFSET_OUT_OF_RANGE: sought-1 cannot be moved there: .*; nothing was moved\n/)
  assert.deepEqual(await moves('--to', '120', '--topic', 'sought:0', '--yes'), [[0, 100, 120]])
  const copied = await json('group', 'seek', 'copy', '--to', 'group:seek', '--yes')
  assert.deepEqual(
    copied.resets.map(({ toOffset }: Record<string, unknown>) => toOffset),
    [120, 100],
  )
  assert.equal((await read('sought', '--group', 'copy')).length, 30)
})

test('lag is reported in records and time, and limits set the exit status', async () => {
  await fill('late', 2, 10)
  await read('late', '--group', 'late', '--count', '1')
  const { total, partitions } = await json('group', 'lag', 'late')
  assert.equal(total.lagRecords, 19)
  assert.ok(total.lagMs > 0)
  assert.deepEqual(
    partitions.map(({ visibleEnd }: Record<string, unknown>) => visibleEnd),
    [10, 10],
  )
  assert.match(String((await command('group', 'lag', 'late')).stdout), /^total: 19 records, .* behind$/m)
  assert.equal((await command('group', 'lag', 'late', '--max-records', '19', '--max-time', '1d')).status, 0)
  const above = await command('group', 'lag', 'late', '--max-records', '18', '--output', 'json')
  assert.equal(above.status, 6)
  assert.equal(JSON.parse(String(above.stdout)).total.lagRecords, 19)
  const { error } = JSON.parse(above.stderr)
  assert.deepEqual([error.code, error.metadata.lagRecords], ['LAGGING', '19'])
  assert.equal((await command('group', 'lag', 'late', '--max-time', '1ms')).status, 6)
  assert.equal((await command('group', 'lag', 'late', '--topic', 'late:1')).status, 0)
  assert.equal((await command('group', 'lag', 'late', '--topic', 'late:7')).status, 2)
})

test('the lag of all groups is reported, highest first, and limits apply to each', async () => {
  await fill('every', 1, 10)
  for (const [group, count] of [
    ['every-a', '9'],
    ['every-b', '2'],
    ['every-c', '10'],
  ] as const) {
    await read('every', '--group', group, '--count', count)
  }
  const all = (await json('group', 'lag', '--topic', 'every')) as {
    groupId: string
    memberCount: number
    total: { lagRecords: number }
  }[]
  assert.deepEqual(all.map(({ groupId, memberCount, total }) => [groupId, memberCount, total.lagRecords]).sort(), [
    ['every-a', 0, 1],
    ['every-b', 0, 8],
    ['every-c', 0, 0],
  ])
  assert.equal(all.at(-1)?.groupId, 'every-c', 'the group without lag is listed last')
  const above = await command('group', 'lag', '--topic', 'every', '--max-records', '5')
  assert.equal(above.status, 6)
  assert.match(String(above.stdout), /^every-b +empty +0 +8 /m)
  assert.match(above.stderr, /LAGGING: 1 of 3 groups are too far behind: every-b by 8 records\n/)
  assert.equal((await command('group', 'lag', '--topic', 'every', '--max-records', '8')).status, 0)
})

test('after a crash the next member names the owner of the partitions, and waits', async () => {
  await fill('crashed', 1, 1)
  using first = new Member('crashed', '--group', 'crash')
  await until(
    () => first.lines.length === 1,
    () => first.stderr,
  )
  await until(
    async () => (await json('group', 'lag', 'crash')).total.lagRecords === 0,
    () => 'what was read was not committed',
  )
  first.child.kill('SIGKILL')
  await produce('crashed', 1, 1, 2)
  const next = startCommand(['consume', 'crashed', '--group', 'crash'], { bootstrap: broker.bootstrap })
  let stderr = ''
  next.stderr?.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  const waitingMessage =
    /^waiting: member \S+ of \S+ has sent no heartbeat for \d.* holds crashed:0; the group reassigns them in \d/m
  await until(
    () => waitingMessage.test(stderr),
    () => stderr,
  )
  next.kill('SIGINT')
  assert.deepEqual(await once(next, 'close'), [130, null])
})

test('partitions of a live member are reported and left to it', async () => {
  await fill('held', 1, 1)
  using first = new Member('held', '--group', 'hold')
  await until(
    () => first.lines.length === 1,
    () => first.stderr,
  )
  // Its output is not read any more, so that it falls behind.
  first.child.stdout?.pause()
  const input = 'x'.repeat(1000).concat('\n').repeat(3000)
  const sent = await runCommand(['produce', 'held'], { bootstrap: broker.bootstrap, input })
  assert.equal(sent.status, 0, sent.stderr)
  const { status, stdout, stderr } = await command('consume', 'held', '--group', 'hold')
  assert.deepEqual([status, String(stdout)], [0, ''])
  assert.match(stderr, /^read 0 records.*\nmember \S+ of \S+ reads the remaining records of held:0$/m)
  first.child.kill('SIGKILL')
})

test('offsets and groups are deleted', async () => {
  await fill('forgotten', 2, 3)
  await read('forgotten', '--group', 'forget')
  const unasked = await command('group', 'delete-offsets', 'forget', '--topic', 'forgotten:1')
  assert.equal(unasked.status, 2)
  assert.match(unasked.stderr, /no offsets were deleted/)
  const { deleted } = await json('group', 'delete-offsets', 'forget', '--topic', 'forgotten:1', '--yes')
  assert.deepEqual(deleted, [{ topic: 'forgotten', partition: 1, offset: 3 }])
  assert.deepEqual(await read('forgotten', '--group', 'forget'), ['1:0', '1:1', '1:2'])
  assert.deepEqual(await json('group', 'delete', 'forget', '--yes'), { deleted: true, groupId: 'forget' })
  assert.equal((await command('group', 'delete', 'forget', '--yes')).status, 3)
})

test('an unknown group gives status 3 and suggests the closest name', async () => {
  await fill('near', 1, 1)
  await read('near', '--group', 'nearby-readers')
  for (const args of [
    ['describe'],
    ['lag'],
    ['delete', '--yes'],
    ['seek', '--to', 'earliest'],
    ['describe', '--watch'],
  ]) {
    const [verb = '', ...options] = args
    const { status, stderr } = await command('group', verb, 'nearby-reader', ...options)
    assert.equal(status, 3, `${verb}: ${stderr}`)
    assert.match(stderr, /GROUP_ID_NOT_FOUND: there is no group nearby-reader; did you mean nearby-readers\?/)
  }
  const mistyped = await command('consume', 'nearr', '--group', 'nearby-readers')
  assert.equal(mistyped.status, 3, 'a topic that does not exist is not waited for')
  const noStart = await command('consume', 'near', '--group', 'new', '--from', 'committed')
  assert.match(noStart.stderr, /^error: NO_COMMITTED_OFFSET: /m)
  const pattern = await command('consume', '--pattern', '(', '--group', 'new')
  assert.equal(pattern.status, 2)
  assert.match(pattern.stderr, /^error: INVALID_REGULAR_EXPRESSION: /m)
})

test('a group is watched until Ctrl-C', async () => {
  await fill('watched', 1, 2)
  await read('watched', '--group', 'watch')
  const args = ['group', 'describe', 'watch', '--watch', '--interval', '100', '--output', 'jsonl']
  const watch = startCommand(args, { bootstrap: broker.bootstrap })
  let text = ''
  watch.stdout?.on('data', (chunk: Buffer) => {
    text += chunk.toString()
  })
  const latest = (): Record<string, unknown>[] => JSON.parse(text.split('\n').at(-2) ?? '{"partitions":[]}').partitions
  await until(
    () => text.split('\n').length > 3,
    () => text,
  )
  assert.equal(latest()[0]?.['committedOffset'], 2)
  await produce('watched', 1, 2, 2)
  await until(
    () => latest()[0]?.['lagRecords'] === 2,
    () => text,
  )
  watch.kill('SIGINT')
  assert.deepEqual(await once(watch, 'close'), [0, null])
})

test('consume reports a committed offset beyond the end of the log', async () => {
  await fill('beyond', 1, 5)
  await using client = createClient({ bootstrap: broker.bootstrap })
  await client.admin.commitOffsets('ahead', [{ topic: 'beyond', partition: 0, offset: 99 }])
  const { status, stderr } = await command('consume', 'beyond', '--group', 'ahead')
  assert.notEqual(status, 0)
  assert.match(stderr, /OFFSET_OUT_OF_RANGE/)
})

test('records deleted before a group read them do not trigger a lag failure', async () => {
  await fill('deleted', 1, 10)
  await read('deleted', '--group', 'behind', '--count', '2')
  assert.equal((await command('group', 'lag', 'behind', '--max-records', '0')).status, 6)
  const deleted = await command('topic', 'delete-records', 'deleted', '--partition', '0', '--before', 'end', '--yes')
  assert.equal(deleted.status, 0, deleted.stderr)
  const { status, stdout, stderr } = await command('group', 'lag', 'behind', '--max-records', '0', '--max-time', '1s')
  assert.equal(status, 0, `${stderr}${stdout}`)
  assert.match(String(stdout), /^total: 0 records$/m)
})

test('group list and group lag show the unfinished jobs of a queue group', async () => {
  assert.equal((await command('queue', 'put', 'chores', 'a', 'b', 'c')).status, 0)
  assert.equal((await command('queue', 'take', 'chores', '--wait', '20s')).status, 0)
  assert.match(String((await command('group', 'list')).stdout), /^chores +empty +0 +1 +queue$/m)
  assert.equal((await json('group', 'lag', 'chores')).total.lagRecords, 2)
  assert.match(String((await command('group', 'lag')).stdout), /^chores +empty +0 +2 /m)
  const { status, stdout } = await command('group', 'lag', 'chores', '--max-records', '1')
  assert.equal(status, 6)
  assert.match(String(stdout), /^QUEUE +PARTITION +FIRST UNFINISHED +END +LAG +BEHIND$/m)
})
