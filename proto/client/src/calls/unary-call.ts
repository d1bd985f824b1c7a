/** One attempt of a unary call, to one broker, with a deadline. */
import type { Metadata, ServiceError } from '@grpc/grpc-js'
import {
  FetchService,
  GroupsService,
  MetadataService,
  QueuesService,
  type RpcMethod,
  StratalogError,
} from '@stratalog/proto'
import { AbortScope, abortError, onAbort, withAbort } from '@stratalog/proto/waiting'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import type { ConnectionSet } from '../connection/connection-set.ts'
import type { CallChannel } from '../connection/local-transport.ts'
import { startDeadline } from '../deadline.ts'
import { fromCallError } from './call-error.ts'

/** Maps each method path to the request field that enables waiting; null if the method always waits. */
const WAIT_FIELDS: ReadonlyMap<string, string | null> = new Map([
  [FetchService.fetchRecords.path, 'maxWaitMs'],
  [GroupsService.heartbeat.path, 'maxWaitMs'],
  [MetadataService.describeTopics.path, 'wait'],
  [QueuesService.requestJob.path, null],
  [QueuesService.takeJobs.path, 'waitMs'],
])

/** A failed attempt. `sent` is true if the broker may have acted on the call. */
export interface CallFailure {
  readonly error: StratalogError
  readonly sent: boolean
}

/**
 * Makes one attempt. Never rejects: a failure is returned as a CallFailure.
 * @param timeoutMs the time until the response, including connecting.
 * @param shouldSend called once connected; if it returns false, nothing is sent and the outcome is CANCELLED.
 */
export async function callOnce<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  connections: ConnectionSet,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  timeoutMs: number,
  signal: AbortSignal,
  shouldSend: () => boolean = () => true,
): Promise<{ readonly response: ResponseOut } | CallFailure> {
  using abortController = new AbortScope(signal)
  let timeoutReason = 'could not be reached in time'
  const cancelDeadline = startDeadline(timeoutMs, () => {
    const text = `broker ${formatAddress(connections.first.address)} ${timeoutReason} (${Math.round(timeoutMs)} ms)`
    abortController.abort(new StratalogError('REQUEST_TIMED_OUT', text))
  })
  let stopRenewingCredentials: (() => void) | undefined
  const reservation = isLongPoll(method.path, request) ? connections.reserveLongLived() : null
  try {
    const connection =
      reservation === null ? connections.first : await withAbort(reservation.connection, abortController.signal)
    const { client, metadata } = await withAbort(connection.forCall(), abortController.signal)
    if (!shouldSend()) return { error: new StratalogError('CANCELLED'), sent: false }
    timeoutReason = 'did not respond in time'
    stopRenewingCredentials = connection.keepAuthenticated(metadata)
    const outcome = await send(client, metadata, connection.address, method, request, abortController.signal)
    if ('error' in outcome) return { ...outcome, error: connection.classifyError(metadata, outcome.error) }
    connection.onCredentialsAccepted(metadata)
    return outcome
  } catch (error) {
    return { error: error as StratalogError, sent: false }
  } finally {
    stopRenewingCredentials?.()
    reservation?.release()
    cancelDeadline()
  }
}

/**
 * Sends the request. It sets no gRPC deadline, because after a process pause the timer of grpc-js would fail a call
 * whose response has arrived but has not been read yet (see deadline.ts).
 */
function send<RequestIn, RequestOut, ResponseIn, ResponseOut>(
  client: CallChannel,
  metadata: Metadata,
  address: BrokerAddress,
  method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
  request: RequestIn,
  signal: AbortSignal,
): Promise<{ readonly response: ResponseOut } | CallFailure> {
  return new Promise((resolve) => {
    const call = client.makeUnaryRequest(
      method.path,
      method.requestSerialize,
      method.responseDeserialize,
      request,
      metadata,
      (error: ServiceError | null, response?: ResponseOut) => {
        stop()
        if (error === null) resolve({ response: response as ResponseOut })
        else resolve({ error: signal.aborted ? abortError(signal) : fromCallError(error, address), sent: true })
      },
    )
    const stop = onAbort(signal, () => call.cancel())
  })
}

/** Whether the broker may delay its response until there is something to report. */
function isLongPoll(path: string, request: unknown): boolean {
  const field = WAIT_FIELDS.get(path)
  if (field === undefined) return false
  return field === null || Boolean((request as Readonly<Record<string, unknown>> | null)?.[field])
}
