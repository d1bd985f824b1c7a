/**
 * Test cases that revoke a client's access while its HTTP request is in flight. They cover the operations that stream,
 * wait, or read a slowly uploaded body. A `CaseContext` is the context of one case: its broker, clients and cleanup.
 */
import { once } from 'node:events'
import { type ClientRequest, type IncomingMessage, request } from 'node:http'
import { WebSocket } from 'ws'
import { ROUTES } from '../../testing/described-api.ts'
import { type CaseContext, LONG_WAIT_MS, type Resource, type RevocationCase } from './case-context.ts'

function urlOf({ broker, name }: CaseContext, operation: string, query: string): string {
  const path = ROUTES.get(operation)!
    .path.replace(/\{(topic|queue)\}/, name)
    .replace(/\{(partition|offset|id)\}/g, '0')
    .replace('{job}', '0-0-1-1')
  return `${broker.bootstrap}${path}?${query}`
}

/** The code of the first error in a JSON response, an event, a line or a WebSocket message. */
function errorCodeIn(text: string): string {
  return /"code":"(\w+)"/.exec(text)?.[1] ?? `no error in: ${text}`
}

/** Starts a request without ending it. `outcome` resolves with the error code when the response ends or is aborted. */
function send(
  scene: CaseContext,
  operation: string,
  query = '',
): { clientRequest: ClientRequest; outcome: Promise<string> } {
  const headers = { ...scene.headers, 'content-type': 'application/json' }
  const clientRequest = request(`http://${urlOf(scene, operation, query)}`, {
    method: ROUTES.get(operation)!.method,
    headers,
    agent: false,
  })
  scene.defer(() => clientRequest.destroy())
  const outcome = new Promise<string>((resolve) => {
    let text: string | null = null
    clientRequest.on('error', (error) => resolve(text === null ? String(error) : errorCodeIn(text)))
    clientRequest.once('response', (response: IncomingMessage) => {
      text = ''
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString()
      })
      response.on('error', () => undefined).once('close', () => resolve(errorCodeIn(text ?? '')))
    })
  })
  return { clientRequest, outcome }
}

function waitingCase(operation: string, needs: readonly Resource[], query = '', body = ''): RevocationCase {
  return {
    operation,
    needs,
    prepare: async (scene) => () => {
      const { clientRequest, outcome } = send(scene, operation, query)
      clientRequest.end(body)
      return { outcome }
    },
  }
}

function overQuotaCase(operation: string, needs: readonly Resource[], query = '', body = ''): RevocationCase {
  const { prepare } = waitingCase(operation, needs, query, body)
  return { operation, needs, prepare: (scene) => scene.exhaustQuotas().then(() => prepare(scene)) }
}

/** An over-quota case on a topic with a key index. */
function keyCase(operation: string, query: string, body = ''): RevocationCase {
  const overQuota = overQuotaCase(operation, ['topic'], query, body)
  return {
    ...overQuota,
    prepare: async (scene) => {
      await scene.admin.call('changeTopicSettings', { topic: scene.name }, { set: { 'key.index': 'true' } })
      return await overQuota.prepare(scene)
    },
  }
}

function streamingCase(operation: string, needs: readonly Resource[], query = ''): RevocationCase {
  return {
    operation,
    needs,
    prepare: async (scene) => async () => {
      const { clientRequest, outcome } = send(scene, operation, query)
      await once(clientRequest.end(), 'response')
      return { outcome }
    },
  }
}

/** A case whose client pauses in mid-upload. `needs` is what the operation checks before the body is complete. */
function uploadingCase(operation: string, needs: readonly Resource[] = []): RevocationCase {
  return {
    operation,
    variant: 'during the upload',
    needs,
    prepare: async (scene) => () => {
      const { clientRequest, outcome } = send(scene, operation)
      clientRequest.write('{"value":1}\n')
      return { outcome }
    },
  }
}

export const HTTP_TAKE: RevocationCase = {
  ...waitingCase('takeJobs', ['topic', 'group'], `waitMs=${LONG_WAIT_MS}`),
  takesJobs: true,
}

export const HTTP_CASES: readonly RevocationCase[] = [
  HTTP_TAKE,
  waitingCase('readRecords', ['topic'], `partition=0&from=earliest&waitMs=${LONG_WAIT_MS / 2}`),
  waitingCase('requestJob', ['topic'], `timeoutMs=${LONG_WAIT_MS}`),
  overQuotaCase('listSchedules', ['topic']),
  overQuotaCase('listDelayedJobs', ['topic']),
  overQuotaCase('searchRecords', ['topic']),
  overQuotaCase('readRecord', ['topic']),
  overQuotaCase('downloadValue', ['topic']),
  overQuotaCase('peekJobs', ['topic', 'group']),
  overQuotaCase('listJobs', ['topic', 'group']),
  overQuotaCase('getJob', ['topic', 'group']),
  ...['getKey', 'readKeyHistory', 'deleteKey'].map((operation) => keyCase(operation, 'key=k')),
  ...['getLongKey', 'readLongKeyHistory'].map((operation) => keyCase(operation, '', '{"key":"k"}')),
  uploadingCase('appendKey', ['topic']),
  streamingCase('watchChanges', []),
  streamingCase('tailRecords', ['topic']),
  streamingCase('followRecords', ['topic']),
  streamingCase('readLines', ['topic'], 'follow=true'),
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
      return { outcome: once(socket, 'close').then(() => errorCodeIn(text)) }
    },
  },
  uploadingCase('writeLines', ['topic']),
  ...['writeRecords', 'writeValue', 'putJob', 'requestJob', 'reportProgress'].map((operation) =>
    uploadingCase(operation),
  ),
]
