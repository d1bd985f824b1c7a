import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { bytesOf, openFetchStream, REPLAY } from '../../testing/clients/fetch-stream.ts'
import { TestAcls } from '../../testing/open-access.ts'

test('a start request gets the offset bounds immediately, then data up to the credit', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 50)
  request({ starts: [{ handle: 1, topic: 'a', offset: 10, creditBytes: 1000 }] })
  const data = await runPending()
  const { handle, nextOffset, highWatermark, visibleEnd, logStartOffset, leaderEpoch } = data[0] ?? {}
  assert.deepEqual(
    { handle, nextOffset, highWatermark, visibleEnd, logStartOffset, leaderEpoch },
    { handle: 1, nextOffset: 10, highWatermark: 50, visibleEnd: 50, logStartOffset: 0, leaderEpoch: 5 },
  )
  assert.equal(data[0]?.recordBatches, undefined)
  assert.equal(bytesOf(data), 1000)
  assert.equal(data.at(-1)?.nextOffset, 20)
  request({ credits: [{ handle: 1, bytes: 250 }] })
  const more = await runPending()
  assert.equal(bytesOf(more), 300, 'credit is exceeded by less than one batch')
  request({ credits: [{ handle: 1, bytes: 40 }] })
  assert.equal(bytesOf(await runPending()), 0, 'the excess counts against the next credit')
})

test('a batch larger than the credit is sent once credit is positive', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 3).batchBytes = 5000
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1 }] })
  assert.equal(bytesOf(await runPending()), 5000)
})

test('commits are pushed; control batches advance the reader without data', async () => {
  const { partition, request, runPending } = openFetchStream()
  const log = partition('a', 0)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1e6 }] })
  assert.equal(bytesOf(await runPending()), 0)
  log.change((p) => {
    p.highWatermark = 2
  })
  assert.equal((await runPending()).at(-1)?.nextOffset, 2)
  log.controlOffsets.add(2)
  log.change((p) => {
    p.highWatermark = 3
  })
  assert.equal(bytesOf(await runPending()), 0)
  log.change((p) => {
    p.highWatermark = 5
  })
  const data = await runPending()
  assert.equal(bytesOf(data), 200)
  assert.equal(data.at(-1)?.nextOffset, 5)
  request({ starts: [{ handle: 2, topic: 'a', offset: 3, creditBytes: 1e6 }] })
  assert.equal(bytesOf(await runPending()), 200)
})

test('a leader that is behind the reader redirects it or makes it wait, and never changes its offset', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 4).uncommittedCount = 2
  request({
    starts: [
      { handle: 1, topic: 'a', offset: 6, creditBytes: 1e6, lastEpoch: -1 },
      { handle: 2, topic: 'a', offset: 7, creditBytes: 1e6, lastEpoch: 6 },
      { handle: 3, topic: 'a', offset: 7, creditBytes: 1e6, lastEpoch: 5 },
    ],
  })
  assert.deepEqual(
    (await runPending()).map(({ handle, error }) => [handle, error?.reason, error?.retriable]),
    [
      [1, 'OFFSET_NOT_AVAILABLE', true],
      [2, 'UNKNOWN_LEADER_EPOCH', true],
      [3, 'OFFSET_OUT_OF_RANGE', false],
    ],
  )
})

test('a bounded read ends at its end offset, even if the last offset is a control batch', async () => {
  const { partition, request, runPending, call } = openFetchStream()
  const log = partition('a', 4)
  log.controlOffsets.add(3)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1e6, endOffset: 4 }] })
  const data = await runPending()
  assert.equal(data.at(-1)?.endReached, true)
  assert.equal(log.listenerCount, 0)
  request({ starts: [{ handle: 2, topic: 'a', offset: 4, creditBytes: 1e6, endOffset: 4 }] })
  assert.deepEqual(
    (await runPending()).map((one) => [one.handle, one.endReached]),
    [[2, true]],
  )
  assert.equal(call.outcome, null)
})

test('the error for an out-of-range offset has the requested offset, the valid range and the cause', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 10).logStartOffset = 5
  request({
    starts: [
      { handle: 1, topic: 'a', offset: 4, creditBytes: 1 },
      { handle: 2, topic: 'a', offset: 11, creditBytes: 1 },
      { handle: 3, topic: 'a', offset: -1, creditBytes: 1 },
      { handle: 4, topic: 'nowhere', offset: 0, creditBytes: 1 },
      { handle: 5, topic: 'a', offset: 7, creditBytes: 1, lastEpoch: 9 },
      { handle: 6, topic: 'a', offset: 7, creditBytes: 1e12 },
    ],
  })
  const data = await runPending()
  assert.deepEqual(
    data.map((one) => [one.handle, one.error?.reason, one.error?.metadata?.['reason']]),
    [
      [1, 'OFFSET_OUT_OF_RANGE', 'below-log-start'],
      [2, 'OFFSET_OUT_OF_RANGE', 'beyond-end'],
      [3, 'OFFSET_OUT_OF_RANGE', 'below-log-start'],
      [4, 'UNKNOWN_TOPIC_OR_PARTITION', undefined],
      [5, 'UNKNOWN_LEADER_EPOCH', undefined],
      [6, 'INVALID_REQUEST', undefined],
    ],
  )
  assert.deepEqual(data[1]?.error?.metadata, {
    offset: '11',
    logStartOffset: '5',
    visibleEnd: '10',
    reason: 'beyond-end',
    topic: 'a',
    partition: '0',
  })
})

test('retention, a removed partition and a failed read end only the affected handle', async () => {
  const { partition, request, runPending } = openFetchStream()
  const slow = partition('slow', 10)
  const gone = partition('gone', 10)
  const damaged = partition('damaged', 0)
  const fine = partition('fine', 0)
  const starts = ['slow', 'gone', 'damaged', 'fine'].map((topic, i) => ({
    handle: i,
    topic,
    offset: 0,
    creditBytes: 0,
  }))
  request({ starts: starts.map((start) => (start.handle > 1 ? { ...start, creditBytes: 1e6 } : start)) })
  await runPending()
  slow.change((p) => {
    p.logStartOffset = 5
  })
  gone.change((p) => {
    p.unavailable = new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', 'deleted')
  })
  damaged.change((p) => {
    p.failure = new StratalogError('PARTITION_DAMAGED')
    p.highWatermark = 1
  })
  fine.change((p) => {
    p.highWatermark = 1
  })
  const data = await runPending()
  const errors = new Map(data.filter((one) => one.error).map((one) => [one.handle, one.error?.reason]))
  assert.deepEqual(
    errors,
    new Map([
      [0, 'OFFSET_OUT_OF_RANGE'],
      [1, 'UNKNOWN_TOPIC_OR_PARTITION'],
      [2, 'PARTITION_DAMAGED'],
    ]),
  )
  assert.match(data.find((one) => one.handle === 0)?.error?.message ?? '', /retention/)
  assert.equal(bytesOf(data), 100)
})

test('a reused handle fails the call, an unknown one gets an error, and late credit is ignored', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 1)
  request({ credits: [{ handle: 9, bytes: 1 }] })
  assert.equal((await runPending())[0]?.error?.reason, 'UNKNOWN_CONSUMER_HANDLE')
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1 }], stops: [{ handle: 1 }] })
  request({ credits: [{ handle: 1, bytes: 5 }] })
  const data = await runPending()
  assert.equal(bytesOf(data), 0)
  assert.ok(data.every((one) => !one.error))
  assert.throws(
    () => request({ starts: [{ handle: 1, topic: 'a' }] }),
    (error) => isStratalogError(error, 'INVALID_REQUEST'),
  )
})

test('a client that stops reading is limited in outstanding bytes, then disconnected', async () => {
  const { partition, request, call, session, clock, budget } = openFetchStream({ outstandingBytes: 1 << 20 })
  for (const topic of ['a', 'b', 'c']) partition(topic, 1_000_000).batchBytes = 10_000
  const starts = ['a', 'b', 'c'].map((topic, handle) => ({ handle, topic, offset: 0, creditBytes: 16 << 20 }))
  request({ starts })
  for (let turn = 0; turn < 50; turn++) await nextTurn()
  assert.ok(call.unflushedBytes <= 3 << 20, `${call.unflushedBytes} bytes are outstanding`)
  clock.nowMs = 59_000
  session.tick()
  assert.equal(call.connection.isDestroyed, false)
  clock.nowMs = 60_001
  session.tick()
  assert.equal(call.connection.isDestroyed, true)
  call.disconnect()
  assert.equal(budget.usedBytes, 0)
  assert.equal(call.connection.fetchBudget.usedBytes, 0)
})

test('a stream that waits for fetch memory reads nothing, sends heartbeats, and continues in its turn', async () => {
  const { partition, request, call, session, runPending, clock, budget } = openFetchStream({ memoryBytes: 1 << 20 })
  for (const topic of ['a', 'b']) partition(topic, 2).batchBytes = 2 << 20
  const other = call.connection.fetchAccount.chargeSending(1 << 20)
  request({ starts: ['a', 'b'].map((topic, handle) => ({ handle, topic, offset: 0, creditBytes: 16 << 20 })) })
  assert.equal(bytesOf(await runPending()), 0)
  assert.deepEqual([budget.isContended, budget.usedBytes], [true, 1 << 20])
  clock.nowMs = 3_000
  session.tick()
  assert.equal((await runPending()).length, 2)
  request({ stops: [{ handle: 1 }] })
  other.release()
  assert.equal(bytesOf(await runPending()), 4 << 20)
  assert.deepEqual([budget.isContended, budget.usedBytes], [false, 0])
})

test('partitions take turns and messages stay near their target', async () => {
  const { partition, request, call, runPending } = openFetchStream({ outstandingBytes: 2 << 20 })
  for (const topic of ['a', 'b', 'c']) partition(topic, 100_000).batchBytes = 10_000
  request({ starts: ['a', 'b', 'c'].map((topic, handle) => ({ handle, topic, offset: 0, creditBytes: 12 << 20 })) })
  const data = await runPending()
  const perHandle = [0, 1, 2].map((handle) => bytesOf(data.filter((one) => one.handle === handle)))
  assert.ok(Math.min(...perHandle) > Math.max(...perHandle) / 2, perHandle.join(' '))
  for (const message of call.received) assert.ok(bytesOf(message.data ?? []) <= 2 << 20)
})

test('an idle handle gets a heartbeat every few seconds', async () => {
  const { partition, request, runPending, session, clock } = openFetchStream()
  partition('a', 0)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 100 }] })
  await runPending()
  clock.nowMs = 2999
  session.tick()
  assert.equal((await runPending()).length, 0)
  clock.nowMs = 3000
  session.tick()
  assert.deepEqual(
    (await runPending()).map((one) => [one.handle, one.nextOffset]),
    [[1, 0]],
  )
})

test('a half-closed stream ends when nothing more can be sent; a failed one removes its listeners', async () => {
  const { partition, request, runPending, call } = openFetchStream()
  partition('a', 5)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 300 }] })
  call.halfClose()
  assert.equal(bytesOf(await runPending()), 300)
  assert.equal(call.outcome, 'ok')
  const second = openFetchStream()
  const log = second.partition('a', 5)
  second.request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 300 }] })
  second.session.fail(new StratalogError('SHUTTING_DOWN'))
  await second.runPending()
  assert.ok(isStratalogError(second.call.outcome, 'SHUTTING_DOWN'))
  assert.equal(log.listenerCount, 0)
})

test('a reader that accepts any replica reads the local one, where missing offsets are not available yet', async () => {
  const { partition, request, runPending } = openFetchStream()
  const replica = partition('a', 5)
  replica.unavailable = new StratalogError('NOT_LEADER_OR_FOLLOWER')
  request({
    starts: [
      { handle: 1, topic: 'a', offset: 0, creditBytes: 1e6, anyReplica: true, endOffset: 6 },
      { handle: 2, topic: 'a', offset: 0, creditBytes: 1e6 },
      { handle: 3, topic: 'a', offset: 7, creditBytes: 1e6, anyReplica: true },
    ],
  })
  const data = await runPending()
  assert.deepEqual(
    data.filter(({ error }) => error).map(({ handle, error }) => [handle, error?.reason, error?.retriable]),
    [
      [2, 'NOT_LEADER_OR_FOLLOWER', true],
      [3, 'OFFSET_NOT_AVAILABLE', true],
    ],
  )
  assert.equal(bytesOf(data), 500)
  replica.change((log) => {
    log.highWatermark = 6
  })
  assert.equal((await runPending()).at(-1)?.endReached, true)
})

test('an unknown read class is rejected', async () => {
  const { partition, request, runPending } = openFetchStream()
  partition('a', 1)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1, readClass: 7 as never }] })
  const [data] = await runPending()
  assert.deepEqual([data?.error?.reason, data?.error?.metadata?.['field']], ['INVALID_REQUEST', 'read_class'])
})

test('a reader that retention overtakes gets OFFSET_OUT_OF_RANGE with the remaining range', async () => {
  const { partition, request, runPending } = openFetchStream()
  const log = partition('a', 10)
  request({ starts: [{ handle: 1, topic: 'a', offset: 2, creditBytes: 300, readClass: REPLAY }] })
  assert.equal(bytesOf(await runPending()), 300)
  log.change((p) => {
    p.logStartOffset = 8
  })
  const [data] = (await runPending()).filter(({ error }) => error)
  const { offset, logStartOffset, visibleEnd, reason } = data?.error?.metadata ?? {}
  assert.deepEqual([data?.error?.reason, data?.error?.retriable], ['OFFSET_OUT_OF_RANGE', false])
  assert.deepEqual([offset, logStartOffset, visibleEnd, reason], ['5', '8', '10', 'retention'])
})

test('a partition ends when the client may no longer read its topic, and the others continue', async () => {
  const acls = new TestAcls()
  const { partition, request, runPending } = openFetchStream({ access: acls.access })
  const logs = ['a', 'b'].map((topic) => partition(topic, 0))
  acls.allow('read', 'a', 'b')
  const starts = ['a', 'b', 'secret'].map((topic, i) => ({ handle: i + 1, topic, offset: 0, creditBytes: 1e6 }))
  request({ starts })
  const refused = (await runPending()).filter(({ error }) => error)
  assert.deepEqual(
    refused.map(({ handle, error }) => [handle, error?.reason]),
    [[3, 'TOPIC_AUTHORIZATION_FAILED']],
  )
  acls.allow('read', 'b')
  for (const log of logs) {
    log.change((changed) => {
      changed.highWatermark = 1
    })
  }
  const data = await runPending()
  assert.equal(data.find(({ handle }) => handle === 1)?.error?.reason, 'TOPIC_AUTHORIZATION_FAILED')
  assert.equal(bytesOf(data), 100)
})

test('a client over its quota gets its batches at that rate, and its heartbeats in time', async () => {
  const { partition, request, runPending, advanceClock, session, quotas } = openFetchStream()
  quotas.set('consumer_byte_rate', { user: 'ANONYMOUS' }, 1_000)
  partition('a', 1_000)
  request({ starts: [{ handle: 1, topic: 'a', offset: 0, creditBytes: 1e6 }] })
  const first = bytesOf(await runPending())
  assert.ok(first >= 10_000 && first <= 11_000, `${first}: the burst is ten seconds of quota`)
  let bytes = 0
  let messageCount = 0
  for (let second = 0; second < 30; second++) {
    advanceClock(1_000)
    session.tick()
    const data = await runPending()
    bytes += bytesOf(data)
    messageCount += data.length
  }
  assert.ok(bytes >= 29_000 && bytes <= 31_000, `${bytes} in 30 s`)
  assert.ok(messageCount >= 10)
  // A batch that takes a minute delays the client's data for that long, but not its heartbeats.
  partition('b', 1).batchBytes = 60_000
  request({ starts: [{ handle: 2, topic: 'b', offset: 0, creditBytes: 1e6 }] })
  let silentCount = 0
  for (let second = 0; second < 40; second++) {
    advanceClock(1_000)
    session.tick()
    const data = await runPending()
    if (data.length > 0 && bytesOf(data) === 0) silentCount++
  }
  assert.ok(silentCount >= 9, `${silentCount} heartbeats`)
})
