/** What a handler of a Kafka request is: it translates, calls `service` and translates back; it knows neither frames nor sockets. */
import type { Api, Draft, VersionRange } from '@stratalog/kafka'
import type { RequestContext } from '../../service/request-context.ts'
import type { KafkaLogin } from './kafka-login.ts'
import type { ShareSessions } from './share-sessions.ts'

export interface KafkaContext extends RequestContext {
  readonly login: Pick<KafkaLogin, 'handshake' | 'authenticate'>
  /** Of the connection. */
  readonly shareSessions: ShareSessions
  readonly apiVersion: number
  /** Calls `listener` when the network has taken the answer, or nobody will get it: then its buffers may be used again. */
  onSent(listener: () => void): void
  throttle(waitMs: number): void
  /** The client is a member of a group and must ask again within this time; 0 = it is not known. */
  heartbeatsWithin(sessionTimeoutMs: number): void
}

/** @returns null when the client expects no answer. Errors close the connection: what has an error code is answered. */
type Handle<Request, Response> = (
  context: KafkaContext,
  request: Request,
) => Draft<Response> | null | Promise<Draft<Response> | null>

export interface KafkaHandler {
  readonly api: Api<unknown, unknown>
  /** Versions that are served: ApiVersions lists them. */
  readonly versions: VersionRange
  /** Whether the next request of the connection is begun before this one is answered. Answers keep their order in any case. */
  readonly isPipelined: boolean
  /** Whether a request may wait for records or for other clients. It is then re-authorized while it waits. */
  readonly waits: boolean
  /** From this version on clients know the error of a change over their quota. */
  readonly quotaErrorsSince: number
  readonly handle: Handle<unknown, unknown>
}

/** @param versions first and last that are served. */
export function kafkaHandler<Request, Response>(
  api: Api<Request, Response>,
  versions: VersionRange,
  handle: Handle<Request, Response>,
  {
    isPipelined = false,
    waits = false,
    quotaErrorsSince = Number.POSITIVE_INFINITY,
  }: Partial<Pick<KafkaHandler, 'isPipelined' | 'waits' | 'quotaErrorsSince'>> = {},
): KafkaHandler {
  return {
    api,
    versions,
    isPipelined,
    waits,
    quotaErrorsSince,
    handle: handle as Handle<unknown, unknown>,
  } as KafkaHandler
}
