/**
 * Identifies the clients of this process that are indistinguishable to brokers. Clients with the same key may send each
 * other's requests.
 *
 * Such clients have the same client id, credentials, certificate and CAs. Two kinds of client get a unique key: those
 * with a credentials provider, because its result may vary, and those of an in-process broker, because they use its
 * private channels.
 */
import { createHash, type Hash } from 'node:crypto'
import type { ResolvedClientOptions } from '../options.ts'
import type { Pem } from './tls.ts'

let nextUniqueKeyNumber = 0

/** Returns the client's key, which contains no secrets. */
export function accessKeyOf(options: ResolvedClientOptions): string {
  const { clientId, connectTimeoutMs, silenceTimeoutMs, receiveMessageBytesMax, login, tls, transport } = options
  const credentials = login === null ? null : login.fixedCredentials
  if (transport !== null || credentials === undefined) return `unshared-${nextUniqueKeyNumber++}`
  const hash = createHash('sha256')
  addText(hash, JSON.stringify({ clientId, connectTimeoutMs, silenceTimeoutMs, receiveMessageBytesMax, credentials }))
  if (tls !== null) {
    const { ca, cert, key, serverName } = tls.options
    addText(hash, `tls ${serverName ?? ''}`)
    for (const pem of [ca, cert, key]) addPem(hash, pem)
  }
  return hash.digest('base64')
}

function addPem(hash: Hash, pem: Pem | undefined): void {
  const parts = pem === undefined ? [] : typeof pem === 'string' || pem instanceof Uint8Array ? [pem] : pem
  addText(hash, `${parts.length} parts`)
  for (const part of parts) addText(hash, part)
}

/** Adds a string to the hash, prefixed with its length so that different sequences of strings cannot hash alike. */
function addText(hash: Hash, text: string | Uint8Array): void {
  const bytes = Buffer.from(text as string)
  hash.update(`${bytes.length} `).update(bytes)
}
