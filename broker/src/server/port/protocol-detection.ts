/** Detects a connection's protocol from its first bytes. */
import { DATA_CONNECTION_START } from '@stratalog/proto'

/** `data` is a data connection, which carries the bulk data of one fetch or produce stream outside gRPC. */
export type Protocol = 'grpc' | 'kafka' | 'http' | 'data'

/**
 * Prefixes that identify a protocol. HTTP/2 begins with `PRI * HTTP/2.0`; one byte is not enough, because HTTP/1.1
 * methods can begin with P too.
 */
const PREFIXES: readonly (readonly [string, Protocol])[] = [
  ['PRI ', 'grpc'],
  [DATA_CONNECTION_START, 'data'],
]
/** A Kafka request begins with its big-endian size. The size is below 112 MiB, so the first byte is at most 6. */
const KAFKA_FIRST_BYTE_MAX = 6
/** The content type of a TLS handshake record. */
const TLS_HANDSHAKE = 0x16

/** @returns null for a protocol that is not served; `unclear` while more bytes are needed. */
export function protocolOf(head: Uint8Array): Protocol | 'tls' | 'unclear' | null {
  const [first] = head
  if (first === undefined) return 'unclear'
  if (first === TLS_HANDSHAKE) return 'tls'
  if (first <= KAFKA_FIRST_BYTE_MAX) return 'kafka'
  const text = String.fromCharCode(...head.subarray(0, DATA_CONNECTION_START.length))
  for (const [prefix, protocol] of PREFIXES) {
    if (text.startsWith(prefix)) return protocol
    if (prefix.startsWith(text)) return 'unclear'
  }
  return /^[A-Z]/.test(text) ? 'http' : null
}
