/** A take whose client does not receive the response uses no attempt, whichever of three brokers serves it. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { connect, type Socket } from 'node:net'
import { after, before, test } from 'node:test'
import { GroupsService, QueuesService } from '@stratalog/proto'
import type { JobList, QueueState } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { requestHttp } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const TIMEOUT = { timeout: 60_000 }
/** Locks do not expire during a test. */
const LOCK_MS = 3_600_000
const WAIT_MS = 300_000

let cluster: TestCluster
before(async () => {
  cluster = await startTestCluster()
}, TIMEOUT)
after(() => cluster?.close())

async function http<Response>(method: string, path: string, body?: string | Buffer, brokerId = 1): Promise<Response> {
  const response = await requestHttp(cluster.brokers[brokerId - 1]!.bootstrap, `/v1/queues/${path}`, { method, body })
  assert.ok(response.status < 300, `${method} ${path}: ${response.text.slice(0, 500)}`)
  return response.json as Response
}

async function waitForState(queue: string, field: keyof QueueState, count: number, brokerId = 1): Promise<void> {
  const state = () => http<QueueState>('GET', queue, undefined, brokerId).catch(() => null)
  await until(async () => (await state())?.[field] === count, `${field} of ${queue} to be ${count}`)
}

async function assertFirstAttempt(queue: string, brokerId = 1): Promise<void> {
  const [job] = (await http<JobList>('POST', `${queue}/take?waitMs=20000`, undefined, brokerId)).jobs
  assert.equal(job?.attempt, 1)
  await http('DELETE', `${queue}/jobs/${job.job}`, undefined, brokerId)
}

/**
 * Starts a take that never reads its response.
 * @returns the function that abandons it.
 */
type StartTake = (bootstrap: string, queue: string) => Promise<() => void>

const overHttp: StartTake = async (bootstrap, queue) => {
  const [host, port] = bootstrap.split(':')
  const socket: Socket = connect(Number(port), host!).on('error', () => undefined)
  await once(socket, 'connect')
  const path = `/v1/queues/${queue}/take?waitMs=${WAIT_MS}&lockMs=${LOCK_MS}`
  socket.pause().write(`POST ${path} HTTP/1.1\r\nhost: ${bootstrap}\r\ncontent-length: 0\r\n\r\n`)
  return () => socket.destroy()
}

const overGrpc: StartTake = async (bootstrap, queue) => {
  const session = connectHttp2(`http://${bootstrap}`).on('error', () => undefined)
  await once(session, 'connect')
  const { path, requestSerialize } = QueuesService.takeJobs
  const message = requestSerialize({ start: { queue, lockMs: LOCK_MS }, waitMs: WAIT_MS })
  const prefix = Buffer.alloc(5)
  prefix.writeUInt32BE(message.length, 1)
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  stream.on('error', () => undefined).end(Buffer.concat([prefix, message]))
  return () => session.destroy()
}

/** The JSON escapes of the first exceed the socket buffers; the second exceeds the window of an HTTP/2 stream. */
const PROTOCOLS = [
  ['http', overHttp, Buffer.alloc(3 * 1024 * 1024, 1)],
  ['grpc', overGrpc, Buffer.alloc(1024 * 1024, 1)],
] as const

for (const [protocol, start, largeJob] of PROTOCOLS) {
  test(`${protocol}: a closed connection ends the wait, also when it closes as the job is put`, TIMEOUT, async () => {
    const queue = `${protocol}-waiting`
    for (const { bootstrap } of cluster.brokers) {
      const abandonEarly = await start(bootstrap, queue)
      await waitForState(queue, 'waitingWorkerCount', 1)
      abandonEarly()
      await waitForState(queue, 'waitingWorkerCount', 0)
      const abandon = await start(bootstrap, queue)
      await waitForState(queue, 'waitingWorkerCount', 1)
      abandon()
      await http('POST', queue, 'job')
      await assertFirstAttempt(queue)
    }
  })

  test(`${protocol}: a job whose response is cut short is released`, TIMEOUT, async () => {
    const queue = `${protocol}-sending`
    for (const { bootstrap } of cluster.brokers.slice(1)) {
      await http('POST', queue, largeJob)
      const abandon = await start(bootstrap, queue)
      await waitForState(queue, 'takenCount', 1)
      abandon()
      await assertFirstAttempt(queue)
    }
  })
}

test('a job that was received stays locked after its connection has closed', TIMEOUT, async () => {
  await http('POST', 'received', 'first')
  await http('POST', 'received', 'second')
  {
    using client = new WireClient(cluster.brokers[1]!.bootstrap)
    await client.call(QueuesService.takeJobs, { start: { queue: 'received', lockMs: LOCK_MS }, waitMs: 20_000 })
  }
  const headers = { connection: 'close' }
  const path = `/v1/queues/received/take?waitMs=20000&lockMs=${LOCK_MS}`
  await requestHttp(cluster.brokers[2]!.bootstrap, path, { method: 'POST', headers })
  assert.deepEqual((await http<JobList>('POST', 'received/take?waitMs=200')).jobs, [])
  await waitForState('received', 'takenCount', 2)
})

test('the wait ends when the broker that forwarded it is unreachable', TIMEOUT, async () => {
  using client = new WireClient(cluster.brokers[0]!.bootstrap)
  await http('POST', 'orphaned/take')
  const { coordinator } = await client.call(GroupsService.findCoordinator, { groupId: 'orphaned' })
  const coordinatorId = coordinator!.leaderId!
  const forwarderId = (coordinatorId % 3) + 1
  const abandon = await overHttp(cluster.brokers[forwarderId - 1]!.bootstrap, 'orphaned')
  await waitForState('orphaned', 'waitingWorkerCount', 1)
  cluster.cut(forwarderId)
  abandon()
  await waitForState('orphaned', 'waitingWorkerCount', 0, coordinatorId)
  cluster.heal()
})
