/** Replaces the leader address in an error with that leader's address on the listener that the client uses. */
import { StratalogError } from '@stratalog/proto'
import type { ClientConnection } from '../../service/request-context.ts'

export function errorForClient({ listener }: ClientConnection, error: StratalogError): StratalogError {
  const { leader, code, message, topic, partition, hint, metadata } = error
  const address = leader?.leaderId == null ? null : listener.addressOf(leader.leaderId)
  if (leader === null || address === null) return error
  return StratalogError.withoutStack(code, message, {
    cause: error,
    hint,
    metadata,
    ...(topic === null ? {} : { topic }),
    ...(partition === null ? {} : { partition }),
    leader: { ...leader, host: address.host, port: address.port },
  })
}
