/** Concurrent commits of several groups, with a mock broker on loopback. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { sendUnaryData } from '@grpc/grpc-js'
import { GroupsService, StratalogError, type stratalog, toErrorDetail } from '@stratalog/proto'
import { type Client, createClient } from '../client.ts'
import { startWireServer } from './wire-server.ts'

type Commit = stratalog.v1.CommitOffsetsRequest
type Call<Request> = { readonly request: Request }
type Reply = stratalog.v1.GroupCommitResult.$Properties

interface Coordinator {
  readonly client: Client
  readonly bootstrap: string
  /** The groups of each call. */
  readonly calls: string[][]
}

/** With `rejectsBatches`, the broker rejects every call for several groups. */
async function start(
  t: TestContext,
  {
    rejectsBatches = false,
    respond = committed,
  }: { rejectsBatches?: boolean; respond?: (commit: Commit) => Reply | Promise<Reply> } = {},
): Promise<Coordinator> {
  const calls: string[][] = []
  const find = (_: unknown, reply: sendUnaryData<object>): void => {
    const endpoint = { brokerId: 1, host: '127.0.0.1', port: server.port }
    reply(null, { coordinator: { leaderId: 1, endpoint }, partition: 0 })
  }
  const one = ({ request }: Call<Commit>, reply: sendUnaryData<object>): void => {
    calls.push([request.groupId])
    void Promise.resolve(respond(request)).then((result) => reply(null, result))
  }
  const several = ({ request }: Call<{ commits: Commit[] }>, reply: sendUnaryData<object>): void => {
    calls.push(request.commits.map(({ groupId }) => groupId))
    void Promise.all(request.commits.map(respond)).then((results) => reply(null, { results }))
  }
  const server = await startWireServer([
    { method: GroupsService.findCoordinator, handler: find },
    { method: GroupsService.commitOffsets, handler: one },
    ...(rejectsBatches ? [] : [{ method: GroupsService.commitGroups, handler: several }]),
  ])
  const client = createClient({ bootstrap: server.bootstrap })
  t.after(async () => {
    await client.close()
    server.stop()
  })
  return { client, bootstrap: server.bootstrap, calls }
}

function committed({ offsets }: Commit): Reply {
  return { offsets }
}

async function commit(
  { client }: Pick<Coordinator, 'client'>,
  groupId: string,
  offset = 1,
  timeoutMs = 30_000,
): Promise<number | null> {
  const offsets = [{ topic: 'orders', partition: 0, offset }]
  const [response] = await client.admin.commitOffsets(groupId, offsets, { timeoutMs })
  return response!.offset
}

test('concurrent commits share a call, and those that arrive meanwhile share the next', async (t) => {
  const held: (() => void)[] = []
  let isHeld = false
  const coordinator = await start(t, {
    respond: async (request) => {
      if (isHeld) await new Promise<void>((resolve) => held.push(resolve))
      return committed(request)
    },
  })
  // Each group's coordinator is known from here on.
  for (const groupId of ['a', 'b', 'c', 'd']) await commit(coordinator, groupId)
  assert.deepEqual(coordinator.calls.splice(0), [['a'], ['b'], ['c'], ['d']])
  const offsets = await Promise.all([
    commit(coordinator, 'a', 2),
    commit(coordinator, 'b', 3),
    commit(coordinator, 'c', 4),
  ])
  assert.deepEqual(offsets, [2, 3, 4])
  assert.deepEqual(coordinator.calls.splice(0), [['a', 'b', 'c']])
  isHeld = true
  const first = commit(coordinator, 'a', 5)
  while (held.length === 0) await new Promise((resolve) => setImmediate(resolve))
  isHeld = false
  const next = [commit(coordinator, 'b', 6), commit(coordinator, 'c', 7)]
  await new Promise((resolve) => setImmediate(resolve))
  held[0]!()
  assert.deepEqual(await Promise.all([first, ...next]), [5, 6, 7])
  assert.deepEqual(coordinator.calls, [['a'], ['b', 'c']])
})

test('a rejected or cancelled commit does not affect the results of the others', async (t) => {
  const coordinator = await start(t, {
    respond: ({ groupId, offsets }) => {
      if (groupId !== 'b') return { offsets }
      return { error: toErrorDetail(new StratalogError('GROUP_NOT_EMPTY', 'group b has 1 member')) }
    },
  })
  const outcomes = await Promise.allSettled(['a', 'b', 'c'].map((groupId) => commit(coordinator, groupId)))
  assert.deepEqual(
    outcomes.map((each) => (each.status === 'fulfilled' ? each.value : (each.reason as StratalogError).code)),
    [1, 'GROUP_NOT_EMPTY', 1],
  )
})

test('a call without a response does not block later commits, and ends at its deadline', async (t) => {
  const coordinator = await start(t, {
    respond: (request) => (request.groupId === 'stuck' ? new Promise<never>(() => {}) : committed(request)),
  })
  const stuck = assert.rejects(commit(coordinator, 'stuck', 1, 1_000), { code: 'REQUEST_TIMED_OUT' })
  while (coordinator.calls.length === 0) await new Promise((resolve) => setImmediate(resolve))
  assert.equal(await Promise.race([commit(coordinator, 'a', 2), stuck]), 2)
  await stuck
})

test('commits are sent one by one if the broker rejects their shared call', async (t) => {
  const coordinator = await start(t, { rejectsBatches: true })
  const groupIds = ['a', 'b', 'c']
  for (let round = 0; round < 2; round++) {
    assert.deepEqual(await Promise.all(groupIds.map((groupId) => commit(coordinator, groupId))), [1, 1, 1])
    assert.deepEqual(coordinator.calls.splice(0).flat().sort(), groupIds)
  }
})

test('clients with the same options share calls; those with another name or other credentials do not', async (t) => {
  const coordinator = await start(t)
  const { bootstrap, calls } = coordinator
  const options = [
    {},
    {},
    { clientId: 'other' },
    { auth: { token: 'x' } },
    { auth: { token: 'x' } },
    { auth: () => ({ token: 'x' }) },
  ]
  const clients = options.map((each) => createClient({ bootstrap, ...each }))
  t.after(() => Promise.all(clients.map((client) => client.close())))
  const commitAll = () => Promise.all(clients.map((client, index) => commit({ client }, `group-${index}`, index)))
  await commitAll()
  calls.length = 0
  assert.deepEqual(await commitAll(), [0, 1, 2, 3, 4, 5])
  assert.deepEqual(calls.sort(), [['group-0', 'group-1'], ['group-2'], ['group-3', 'group-4'], ['group-5']])
})

test('when a client is closed, only its own commits fail', async (t) => {
  let isHeld = false
  const coordinator = await start(t, {
    respond: async (request) => {
      if (isHeld) await new Promise<never>(() => {})
      return committed(request)
    },
  })
  const { bootstrap, calls } = coordinator
  const closed = createClient({ bootstrap })
  await Promise.all([commit({ client: closed }, 'a'), commit(coordinator, 'b')])
  calls.length = 0
  isHeld = true
  const outcomes = Promise.allSettled([commit({ client: closed }, 'a', 2), commit(coordinator, 'b', 3)])
  while (calls.length === 0) await new Promise((resolve) => setImmediate(resolve))
  isHeld = false
  await closed.close()
  const [own, other] = await outcomes
  assert.deepEqual(own.status === 'rejected' && own.reason.code, 'CLIENT_CLOSED')
  assert.deepEqual(other, { status: 'fulfilled', value: 3 })
  assert.deepEqual(calls, [['a', 'b'], ['b']])
})
