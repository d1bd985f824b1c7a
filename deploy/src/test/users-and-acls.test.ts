import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestBroker } from '@stratalog/broker/testing'
import { type CommandResult, runCommand } from './run-command.ts'

let broker: Awaited<ReturnType<typeof startTestBroker>>
before(async () => {
  broker = await startTestBroker()
})
after(() => broker[Symbol.asyncDispose]())

function command(args: readonly string[], input?: string | Buffer): Promise<CommandResult> {
  return runCommand(args, { bootstrap: broker.bootstrap, ...(input === undefined ? {} : { input }) })
}

async function json(...args: string[]): Promise<ReturnType<typeof JSON.parse>> {
  const { status, stdout, stderr } = await command([...args, '--output', 'json'])
  assert.equal(status, 0, stderr)
  return JSON.parse(String(stdout))
}

test('a user is added with a password from standard input, given a new one, and removed', async () => {
  const added = await command(['user', 'add', 'alice'], 'secret\n')
  assert.deepEqual([added.status, String(added.stdout)], [0, 'added user alice\n'], added.stderr)
  const repeated = await command(['user', 'add', 'alice'], 'other\n')
  assert.equal(repeated.status, 4)
  assert.match(repeated.stderr, /add --replace/)
  const replaced = await command(['user', 'add', 'alice', '--replace', '--mechanism', 'SCRAM-SHA-512'], 'other\r\n')
  assert.equal(String(replaced.stdout), 'changed the password of user alice\n')
  assert.deepEqual(await json('user', 'list'), [{ name: 'alice', mechanisms: ['SCRAM-SHA-256', 'SCRAM-SHA-512'] }])
  assert.equal((await command(['user', 'remove', 'alice'])).status, 2)
  assert.deepEqual(await json('user', 'remove', 'alice', '--yes'), { removed: true, name: 'alice' })
  assert.equal((await command(['user', 'remove', 'alice', '--yes'])).status, 3)
  assert.deepEqual(await json('user', 'list'), [])
})

test('an invalid password is rejected, as is one in the arguments', async () => {
  for (const input of ['', '\n', 'two\nlines\n', Buffer.from('\ufeffsecret', 'utf16le'), Buffer.from([0x70, 0xfc])]) {
    const { status, stderr } = await command(['user', 'add', 'bob'], input)
    assert.ok(status === 1 || status === 2, `the invalid password ${JSON.stringify(String(input))} was accepted`)
    assert.match(stderr, /password/)
  }
  const visible = await command(['user', 'add', 'bob', '--password', 'secret'])
  assert.equal(visible.status, 2)
  assert.match(visible.stderr, /can read the arguments/)
  assert.deepEqual(await json('user', 'list'), [])
})

test('ACLs are added with shortcuts, listed by resource, and removed by name', async () => {
  const producer = await json('acl', 'add', '--allow', 'shop', '--producer', '--topic', 'orders')
  assert.deepEqual(
    producer.acls.map(({ operation }: { operation: string }) => operation),
    ['write', 'describe', 'create'],
  )
  await json('acl', 'add', '--allow', 'billing', '--consumer', '--topic', 'ord', '--group', 'bill', '--prefix')
  await json('acl', 'add', '--allow', '*', '--operation', 'delete', '--topic', '*', '--host', '10.0.0.0/8')
  const usersOf = async (...args: string[]): Promise<string[]> => {
    const acls: readonly { principal: string }[] = await json('acl', 'list', ...args)
    return [...new Set(acls.map(({ principal }) => principal))].sort()
  }
  assert.deepEqual(await usersOf('--topic', 'orders'), ['User:*', 'User:billing', 'User:shop'])
  assert.deepEqual(await usersOf('--topic', 'other'), ['User:*'])
  assert.deepEqual(await usersOf('--user', 'shop', '--user', 'User:billing'), ['User:billing', 'User:shop'])
  const table = String((await command(['acl', 'list', '--group', 'billing'])).stdout)
  assert.match(table, /^group\s+bill\.\.\.\s+billing\s+allow\s+read\s+\*$/m)
  assert.match(
    String((await command(['cluster', 'health'])).stdout),
    /^notice: the 7 ACLs are not enforced, as authorization=off/m,
  )

  assert.equal((await command(['acl', 'remove', '--topic', 'ord', '--yes'])).status, 3)
  assert.equal((await command(['acl', 'remove', '--yes'])).status, 2)
  assert.equal((await command(['acl', 'remove', '--topic', 'orders'])).status, 2)
  assert.equal((await json('acl', 'remove', '--topic', 'orders', '--yes')).removed.length, 3)
  assert.deepEqual(await usersOf(), ['User:*', 'User:billing'])
  for (const name of ['*', 'billing']) await json('acl', 'remove', '--user', name, '--yes')
  assert.deepEqual(await usersOf(), [])
})

test('incomplete options of acl add are rejected', async () => {
  for (const [args, text] of [
    ['--topic t --operation read', /no user given/],
    ['--allow a --operation read', /no resource given/],
    ['--allow a --topic t', /no operation given/],
    ['--allow a --consumer --topic t', /needs a topic and a group/],
    ['--allow a --producer --topic t --group g', /no operation given for group g/],
    ['--deny a --producer --topic t', /require --allow/],
    ['--deny a --topic t --operation read', /SECURITY_DISABLED: a deny ACL would have no effect/],
    ['--allow a --topic t --operation fly', /one of all, read/],
    ['--allow a --topic t --operation read --host nowhere', /not a valid client address/],
  ] as const) {
    const { status, stderr } = await command(['acl', 'add', ...args.split(' ')])
    assert.ok(status === 1 || status === 2, args)
    assert.match(stderr, text)
  }
  assert.notEqual((await command(['acl', 'add', '--deny', 'a', '--cluster', '--operation', 'read'])).status, 0)
  const useless = await command(['acl', 'add', '--allow', 'a', '--topic', 't', '--operation', 'cluster-action'])
  assert.equal(useless.status, 0)
  assert.match(useless.stderr, /^warning: ACL_WITHOUT_EFFECT/)
  await json('acl', 'remove', '--user', 'a', '--yes')
})

test('quotas are set for users, clients and addresses, and removed', async () => {
  const set = await command(['quota', 'set', '--user', 'shop', '--client', 'app', '--producer-byte-rate', '10MiB'])
  assert.equal(
    String(set.stdout),
    'user shop with client app is limited to producer_byte_rate 10.0 MiB/s\n',
    set.stderr,
  )
  await json('quota', 'set', '--user-defaults', '--consumer-byte-rate', '1000', '--controller-mutation-rate', '0.5')
  await json('quota', 'set', '--ip', '10.0.0.1', '--connection-creation-rate', '5')
  assert.deepEqual((await json('quota', 'list')).length, 3)
  const table = String((await command(['quota', 'list'])).stdout)
  assert.match(table, /^every other user\s+-\s+1000 B\/s\s+0\.5\/s\s+-$/m)
  const removed = await json('quota', 'remove', '--user-defaults', '--key', 'consumer_byte_rate')
  assert.deepEqual(removed.removed, ['consumer_byte_rate'])
  assert.equal((await command(['quota', 'remove', '--user-defaults', '--key', 'consumer_byte_rate'])).status, 3)
  assert.equal((await command(['quota', 'set', '--producer-byte-rate', '5'])).status, 2)
  assert.equal(
    (await command(['quota', 'set', '--user', 'a', '--user-defaults', '--producer-byte-rate', '5'])).status,
    2,
  )
  const misplaced = await command(['quota', 'set', '--ip', '10.0.0.1', '--producer-byte-rate', '5'])
  assert.match(misplaced.stderr, /an address can only have connection_creation_rate/)
})
