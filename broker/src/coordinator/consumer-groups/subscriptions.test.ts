/** Tests subscriptions: validation, patterns and topic changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { EMPTY_ASSIGNMENT, partitionCount } from './assignment.ts'
import type { Subscription } from './group-types.ts'
import {
  assertRejected,
  ok,
  ShardFixture,
  subscriptionTo,
  topic,
  topicAssignment,
  topicId,
} from './test/shard-fixture.ts'

const ORDERS = topic('orders', 1, 2)

test('a pattern matches whole names, and tracks created, expanded and deleted topics', () => {
  const fixture = new ShardFixture([ORDERS, topic('old-orders', 2, 1), topic('__consumer_offsets', 3, 1)])
  const a = fixture.join('a', [], { topicPattern: 'orders|new-.*|__.*' })
  assert.deepEqual(a.assignment, topicAssignment(1, 0, 1))
  fixture.setTopics(ORDERS, topic('new-1', 4, 1))
  const b = fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1))
  assert.deepEqual([...b.assignment!.keys()], [topicId(1), topicId(4)])
  fixture.setTopics(topic('orders', 1, 3), topic('new-1', 4, 1))
  const c = fixture.heartbeatOk('a', b.memberEpoch, b.assignment)
  assert.deepEqual(c.assignment!.get(topicId(1)), [0, 1, 2])
  fixture.setTopics(topic('new-1', 4, 1))
  const d = fixture.heartbeatOk('a', c.memberEpoch, c.assignment)
  assert.deepEqual(d.assignment, topicAssignment(4, 0))
})

test('a topic that is re-created with the same name is a new topic', () => {
  const fixture = new ShardFixture([ORDERS])
  const a = fixture.join('a', ['orders'])
  fixture.setTopics(topic('orders', 7, 1))
  const response = fixture.heartbeatOk('a', a.memberEpoch, topicAssignment(1, 0, 1))
  assert.deepEqual(response.assignment, topicAssignment(7, 0))
})

test('a pattern matches an internal topic only if it spells out its name', () => {
  const assigned = (topicPattern: string) => {
    const fixture = new ShardFixture([ORDERS, topic('__consumer_offsets', 2, 1)])
    return [...fixture.join('a', [], { topicPattern }).assignment!.keys()].sort()
  }
  assert.deepEqual(assigned('.*'), [topicId(1)])
  assert.deepEqual(assigned('(orders)|(__consumer_offsets)'), [topicId(1), topicId(2)])
})

test('a subscription may name topics that do not exist yet', () => {
  const fixture = new ShardFixture([])
  const a = fixture.join('a', ['orders'])
  assert.deepEqual(a.assignment, EMPTY_ASSIGNMENT)
  const [change] = fixture.setTopics(ORDERS)
  assert.deepEqual(change!.wakes, ['a'])
  assert.deepEqual(fixture.heartbeatOk('a', a.memberEpoch).assignment, topicAssignment(1, 0, 1))
})

test('only groups that subscribe are touched by a change of topics', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'])
  assert.deepEqual(fixture.setTopics(ORDERS, topic('clicks', 2, 1)), [])
})

test('a new subscription moves partitions immediately', () => {
  const fixture = new ShardFixture([ORDERS, topic('clicks', 2, 1)])
  const a = fixture.join('a', ['orders'])
  const subscription = subscriptionTo(['clicks'])
  const { response } = ok(
    fixture.heartbeat('a', { memberEpoch: a.memberEpoch, subscription, owned: topicAssignment(1, 0, 1) }),
  )
  assert.deepEqual(response.assignment, topicAssignment(2, 0))
  fixture.heartbeatOk('a', response.memberEpoch, topicAssignment(2, 0))
  assert.equal(fixture.state, 'stable')
})

for (const [pattern, why] of [
  ['(', /missing closing/],
  ['a\\1', /invalid escape/],
  ['(?=x)', /Perl syntax/],
  ['((a{1,1000}){1,1000}){1,1000}', /too large/],
  ['x'.repeat(32_768), /32768 characters; the limit is 32767/],
  ['x{999}'.repeat(167), /1002 characters; the limit is 1000/],
] as const) {
  test(`the pattern ${pattern.slice(0, 30)} is refused`, () => {
    const fixture = new ShardFixture([ORDERS])
    const subscription = subscriptionTo([], { topicPattern: pattern })
    assertRejected(fixture.heartbeat('a', { subscription }), 'INVALID_REGULAR_EXPRESSION', why)
    assert.equal(fixture.shard.groupCount, 0)
    const a = fixture.join('a', ['orders'])
    assertRejected(fixture.heartbeat('a', { memberEpoch: a.memberEpoch, subscription }), 'INVALID_REGULAR_EXPRESSION')
    assert.equal(fixture.describe().members[0]!.subscription.topicPattern, '')
  })
}

test('a pattern that backtracks indefinitely in other engines is matched in linear time', () => {
  const names = Array.from({ length: 200 }, (_, i) => topic(`${'a'.repeat(200)}${i}`, i + 1, 1))
  const fixture = new ShardFixture(names)
  const { assignment } = fixture.join('a', [], { topicPattern: '(a+)+(a|aa)+b' })
  assert.deepEqual(assignment, EMPTY_ASSIGNMENT)
})

test('ten thousand topics can be subscribed to, one more cannot', () => {
  const names = Array.from({ length: 10_001 }, (_, i) => `topic-${String(i).padStart(5, '0')}`)
  const fixture = new ShardFixture(names.slice(0, 10_000).map((name, i) => topic(name, i + 1, 1)))
  assertRejected(
    fixture.heartbeat('a', { subscription: subscriptionTo(names) }),
    'INVALID_REQUEST',
    /topics has 10001 names; the limit is 10000/,
  )
  const a = fixture.join('a', names.slice(0, 10_000))
  assert.equal(partitionCount(a.assignment!), 10_000)
  const b = fixture.join('b', names.slice(0, 10_000))
  const response = fixture.heartbeatOk('a', a.memberEpoch, a.assignment)
  assert.equal(partitionCount(response.assignment!), 5000)
  fixture.heartbeatOk('a', response.memberEpoch, response.assignment)
  assert.equal(partitionCount(fixture.heartbeatOk('b', b.memberEpoch).assignment!), 5000)
})

test('subscription fields are validated', () => {
  const fixture = new ShardFixture([ORDERS])
  const tooMuch: [Partial<Subscription>, RegExp][] = [
    [{ clientId: 'x'.repeat(32_768) }, /client_id has 32768/],
    [{ rack: 'x'.repeat(32_768) }, /rack has 32768/],
    [{ clientId: 'a\ud800' }, /not valid Unicode/],
    [{ sessionTimeoutMs: 999 }, /session_timeout_ms has 999 ms; it must be 1000 to 1800000/],
    [{ sessionTimeoutMs: 1_800_001 }, /session_timeout_ms/],
    [{ rebalanceTimeoutMs: -1 }, /rebalance_timeout_ms/],
    [{ rebalanceTimeoutMs: 2 ** 31 }, /rebalance_timeout_ms/],
    [{ topics: Array.from({ length: 3000 }, (_, i) => `${'x'.repeat(200)}${i}`) }, /characters in total/],
  ]
  for (const [more, message] of tooMuch) {
    assertRejected(
      fixture.heartbeat('a', { subscription: subscriptionTo(['orders'], more) }),
      'INVALID_REQUEST',
      message,
    )
  }
  assertRejected(fixture.heartbeat('a', { subscription: subscriptionTo(['x'.repeat(250)]) }), 'INVALID_TOPIC')
  assertRejected(
    fixture.heartbeat('a', { subscription: subscriptionTo(['orders'], { assignor: 'best' }) }),
    'UNSUPPORTED_ASSIGNOR',
  )
  assertRejected(fixture.heartbeat('a'), 'INVALID_REQUEST', /must specify its subscription/)
  assert.equal(fixture.shard.groupCount, 0)
})

test('the group switches to the most requested assignor', () => {
  const fixture = new ShardFixture([ORDERS])
  fixture.join('a', ['orders'], { assignor: 'range' })
  assert.equal(fixture.describe().assignor, 'range')
  fixture.join('b', ['orders'])
  fixture.join('c', ['orders'])
  assert.equal(fixture.describe().assignor, 'uniform')
})
