/** The part of `Client` that is used by operations which consist of several RPCs. */
import type { RpcMethod } from '@stratalog/proto'
import type { CallOptions } from '../admin/admin-types.ts'
import type { BrokerAddress } from '../connection/address.ts'
import type { MetadataCache } from '../metadata-cache.ts'
import type { Notices } from '../notices.ts'
import type { ResolvedClientOptions } from '../options.ts'

export interface ClientCallOptions extends CallOptions {
  /** Sends the call to this broker only; default: any. */
  readonly broker?: BrokerAddress | undefined
}

export interface RpcCaller {
  readonly options: ResolvedClientOptions
  readonly metadata: MetadataCache
  readonly notices: Notices
  /** Aborted with CLIENT_CLOSED when the client is closed. */
  readonly closing: AbortSignal
  call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    options?: ClientCallOptions,
  ): Promise<ResponseOut>
  /** Time since any data arrived from the broker on any connection, in ms; 0 if there is no connection. */
  silentMs(broker: BrokerAddress): number
}
