/** Calls Kafka request handlers as a connection does, encoding and decoding both request and response. */
import assert from 'node:assert/strict'
import {
  type Api,
  type Draft,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  isIn,
  KafkaReader,
  readRequest,
  readRequestHeader,
  SIZE_BYTES,
} from '@stratalog/kafka'
import { ByteBudget } from '../../runtime/byte-budget.ts'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import type { KafkaContext, KafkaHandler } from '../../server/kafka/handler.ts'
import { ShareSessions } from '../../server/kafka/share-sessions.ts'
import { ANONYMOUS, defaultListener, type Principal } from '../../service/request-context.ts'

export type KafkaCall = <Request, Response>(
  api: Api<Request, Response>,
  version: number,
  request: Draft<Request>,
) => Promise<Response>

/** Returns a function that sends a request to `handlers`. The function rejects if the API version is not supported. */
export function kafkaCalls(
  handlers: readonly KafkaHandler[],
  clientId = 'test-client',
  principal: Principal = ANONYMOUS,
): KafkaCall {
  return async <Request, Response>(api: Api<Request, Response>, version: number, request: Draft<Request>) => {
    const handler = handlers.find((each) => each.api.key === api.key)
    assert.ok(handler !== undefined && isIn(handler.versions, version), `${api.name} ${version} is not served`)
    const sent = Buffer.concat(encodeRequest(api, version, { correlationId: 7, clientId }, request))
    const reader = new KafkaReader(sent, SIZE_BYTES)
    const header = readRequestHeader(reader)
    const response = await handler.handle(contextOf(header, principal), readRequest(api, version, reader))
    assert.ok(response !== null)
    const received = Buffer.concat(encodeResponse(api, version, header.correlationId, response as Draft<Response>))
    return decodeResponse(api, version, received.subarray(SIZE_BYTES)).message
  }
}

function contextOf({ clientId, apiVersion }: ReturnType<typeof readRequestHeader>, principal: Principal): KafkaContext {
  return {
    connection: {
      listener: defaultListener(null),
      clientAddress: '127.0.0.1:50000',
      brokerAddress: { host: '127.0.0.1', port: 9400 },
      isEncrypted: false,
      certificatePrincipal: null,
      certificateExpiresAtMs: null,
      unauthenticated: null,
      produceBudget: new ByteBudget(2 ** 30),
      fetchBudget: new ByteBudget(2 ** 30),
      fetchAccount: new FetchAccount(new FetchMemory(2 ** 30)),
      destroy: () => undefined,
    },
    principal,
    authenticator: { handshake: rejectAuthentication, authenticate: rejectAuthentication },
    shareSessions: new ShareSessions(),
    clientId: clientId ?? '',
    apiVersion,
    responseBytesMax: 2 ** 30,
    deadlineMs: null,
    signal: new AbortController().signal,
    onSent: () => undefined,
    throttle: () => undefined,
    setSessionTimeout: () => undefined,
  }
}

function rejectAuthentication(): Promise<never> {
  return Promise.reject(new Error('authentication needs a connection'))
}
