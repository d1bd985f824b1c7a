/** Sends schema registry requests to the client's own cluster, over its gRPC connections and with its credentials. */
import { SchemasService } from '@stratalog/proto'
import { type RegistryTransport, retryRequest } from '@stratalog/registry/client'
import type { RpcCaller } from './rpc-caller.ts'

export function clusterTransport(client: RpcCaller): RegistryTransport {
  return (request, { signal, timeoutMs = client.options.requestTimeoutMs }) =>
    retryRequest(request, { signal, timeoutMs }, async (remainingMs) => {
      const { body } = await client.call(SchemasService.call, request, { signal, timeoutMs: remainingMs })
      return body
    })
}
