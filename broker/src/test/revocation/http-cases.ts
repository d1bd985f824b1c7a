/** The HTTP operations that stream, wait, or read a body for as long as the client takes to send it. */
import { once } from 'node:events'
import { type ClientRequest, type IncomingMessage, request } from 'node:http'
import { WebSocket } from 'ws'
import { ROUTES } from '../../testing/described-api.ts'
import { LONG_WAIT_MS, type Resource, type RevocationCase, type Scene } from './scene.ts'

function urlOf({ broker, name }: Scene, operation: string, query: string): string {
  const path = ROUTES.get(operation)!
    .path.replace(/\{(topic|queue)\}/, name)
    .replace(/\{(partition|offset|id)\}/g, '0')
    .replace('{job}', '0-0-1-1')
  return `${broker.bootstrap}${path}?${query}`
}

/** The code of the first error in a JSON response, an event, a line or a WebSocket message. */
function errorIn(text: string): string {
  return /"code":"(\w+)"/.exec(text)?.[1] ?? `no error in: ${text}`
}

/** Sends the headers. The outcome is known when the response has ended or broken off. */
function send(scene: Scene, operation: string, query = ''): { sent: ClientRequest; outcome: Promise<string> } {
  const headers = { ...scene.headers, 'content-type': 'application/json' }
  const sent = request(`http://${urlOf(scene, operation, query)}`, {
    method: ROUTES.get(operation)!.method,
    headers,
    agent: false,
  })
  scene.defer(() => sent.destroy())
  const outcome = new Promise<string>((resolve) => {
    let text: string | null = null
    sent.on('error', (error) => resolve(text === null ? String(error) : errorIn(text)))
    sent.once('response', (response: IncomingMessage) => {
      text = ''
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString()
      })
      response.on('error', () => undefined).once('close', () => resolve(errorIn(text ?? '')))
    })
  })
  return { sent, outcome }
}

function waiting(operation: string, needs: readonly Resource[], query = ''): RevocationCase {
  return {
    operation,
    needs,
    prepare: async (scene) => () => {
      const { sent, outcome } = send(scene, operation, query)
      sent.end()
      return { outcome }
    },
  }
}

function overQuota(operation: string, needs: readonly Resource[]): RevocationCase {
  const { prepare } = waiting(operation, needs)
  return { operation, needs, prepare: (scene) => scene.exhaustQuotas().then(() => prepare(scene)) }
}

function streaming(operation: string, needs: readonly Resource[], query = ''): RevocationCase {
  return {
    operation,
    needs,
    prepare: async (scene) => async () => {
      const { sent, outcome } = send(scene, operation, query)
      await once(sent.end(), 'response')
      return { outcome }
    },
  }
}

/** A client that pauses within its body. Only `writeLines` checks a permission before it has all of it. */
function uploading(operation: string, needs: readonly Resource[] = []): RevocationCase {
  return {
    operation,
    variant: 'during the upload',
    needs,
    prepare: async (scene) => () => {
      const { sent, outcome } = send(scene, operation)
      sent.write('{"value":1}\n')
      return { outcome }
    },
  }
}

export const HTTP_TAKE: RevocationCase = {
  ...waiting('takeJobs', ['topic', 'group'], `waitMs=${LONG_WAIT_MS}`),
  takesJobs: true,
}

export const HTTP_CASES: readonly RevocationCase[] = [
  HTTP_TAKE,
  waiting('readRecords', ['topic'], `partition=0&from=earliest&waitMs=${LONG_WAIT_MS / 2}`),
  waiting('requestJob', ['topic'], `timeoutMs=${LONG_WAIT_MS}`),
  overQuota('listSchedules', ['topic']),
  overQuota('listDelayedJobs', ['topic']),
  overQuota('searchRecords', ['topic']),
  overQuota('readRecord', ['topic']),
  overQuota('downloadValue', ['topic']),
  overQuota('peekJobs', ['topic', 'group']),
  overQuota('listJobs', ['topic', 'group']),
  overQuota('getJob', ['topic', 'group']),
  streaming('watchChanges', []),
  streaming('tailRecords', ['topic']),
  streaming('followRecords', ['topic']),
  streaming('readLines', ['topic'], 'follow=true'),
  {
    operation: 'tailRecords',
    variant: 'on a WebSocket',
    needs: ['topic'],
    prepare: async (scene) => async () => {
      const socket = new WebSocket(`ws://${urlOf(scene, 'tailRecords', '')}`, { headers: scene.headers })
      scene.defer(() => socket.terminate())
      let text = ''
      socket.on('message', (message) => {
        text += String(message)
      })
      await once(socket, 'open')
      return { outcome: once(socket, 'close').then(() => errorIn(text)) }
    },
  },
  uploading('writeLines', ['topic']),
  ...['writeRecords', 'writeValue', 'putJob', 'requestJob', 'reportProgress'].map((operation) => uploading(operation)),
]
