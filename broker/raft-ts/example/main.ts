/**
 * Runs one replica of a key-value store with an HTTP API: `node main.ts DIRECTORY ID PORT...`, with the loopback ports
 * of all replicas in the order of their ids, from 1.
 *
 * Clients use `GET`, `PUT` and `DELETE` on `/keys/KEY`. Replicas send each other Raft messages with `POST /raft`.
 */
import { mkdirSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { confStateOf, type Message, type NodeId } from 'raft-ts'
import { FileStorage } from './file-storage.ts'
import { type Command, Replica } from './replica.ts'

const HOST = '127.0.0.1'
const TICK_MS = 100
const SEND_TIMEOUT_MS = 5000
const SNAPSHOT_ENTRIES = 20
const KEY_PREFIX = '/keys/'

interface Reply {
  readonly status: number
  readonly body?: string
  readonly headers?: Record<string, string>
}

const UNAVAILABLE: Reply = { status: 503, body: 'no leader: try again\n' }

const [directory, ...numbers] = process.argv.slice(2)
const [id = 0, ...ports] = numbers.map(Number)
if (directory === undefined || ports[id - 1] === undefined || !ports.every(Number.isInteger)) {
  console.error('usage: node main.ts DIRECTORY ID PORT...\nID is the position of this replica among the ports, from 1')
  process.exit(2)
}

mkdirSync(directory, { recursive: true })
const members = confStateOf(ports.map((_, index) => index + 1))
const storage = new FileStorage<Command>(join(directory, 'log.jsonl'), members)
const replica = new Replica({ id, storage, snapshotEntries: SNAPSHOT_ENTRIES, send })
setInterval(() => replica.tick(), TICK_MS)

// An error of the storage rejects `handle`, which ends the process: a replica must stop after a failed sync.
const server = createServer(async (request, response) => {
  const body = await text(request).catch(() => null)
  const reply: Reply = body === null ? { status: 400 } : await handle(request, body)
  response.writeHead(reply.status, reply.headers).end(reply.body)
})
server.listen(ports[id - 1], HOST, () => console.log(`replica ${id} serves at ${urlOf(id)}`))

async function handle({ method, url = '' }: IncomingMessage, body: string): Promise<Reply> {
  if (method === 'POST' && url === '/raft') {
    const message = parseMessage(body)
    return { status: message !== null && replica.receive(message) ? 204 : 400 }
  }
  if (!url.startsWith(KEY_PREFIX)) return { status: 404 }
  const { leaderId } = replica
  if (leaderId === null) return UNAVAILABLE
  if (leaderId !== id) return { status: 307, headers: { location: urlOf(leaderId) + url } }
  const key = url.slice(KEY_PREFIX.length)
  if (method === 'GET') {
    const result = await replica.read(key)
    if (result === null) return UNAVAILABLE
    return result.value === undefined ? { status: 404 } : { status: 200, body: result.value }
  }
  if (method !== 'PUT' && method !== 'DELETE') return { status: 405 }
  return (await replica.write({ key, value: method === 'PUT' ? body : null })) ? { status: 204 } : UNAVAILABLE
}

/** The Raft node validates the fields. */
function parseMessage(body: string): Message<Command> | null {
  try {
    return JSON.parse(body) as Message<Command> | null
  } catch {
    return null
  }
}

function send(message: Message<Command>): Promise<boolean> {
  const request = { method: 'POST', body: JSON.stringify(message), signal: AbortSignal.timeout(SEND_TIMEOUT_MS) }
  return fetch(`${urlOf(message.to)}/raft`, request).then(
    ({ ok }) => ok,
    () => false,
  )
}

function urlOf(replicaId: NodeId): string {
  return `http://${HOST}:${ports[replicaId - 1]}`
}
