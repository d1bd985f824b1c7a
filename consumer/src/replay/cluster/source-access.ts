/**
 * Gives a replay's worker threads access to a secured cluster. They use the client's certificates, and request
 * credentials from the client's thread, because a token provider function cannot be copied to another thread.
 */
import { randomUUID } from 'node:crypto'
import { BroadcastChannel } from 'node:worker_threads'
import type { Client, ClientOptions, Credentials, LocalTransport, TlsOptions } from '@stratalog/client'
import { messageOf } from '@stratalog/proto'

/**
 * The TLS and authentication settings for worker threads. They contain secrets, and can be cloned between threads
 * unless `transport` is set.
 */
export interface SourceAccess {
  readonly tls: TlsOptions | false | null
  /** Name of the channel on which to request credentials; null if the client does not authenticate. */
  readonly loginChannel: string | null
  /** The transport of an in-process broker, which only the client's own thread can use. */
  readonly transport?: LocalTransport
}

interface CredentialsRequest {
  readonly requestId: string
}

interface CredentialsResponse {
  readonly responseTo: string
  readonly credentials: Credentials | null
  /** Why the credentials could not be obtained; empty on success. */
  readonly problem: string
}

const accessByClient = new WeakMap<Client, SourceAccess>()

/** Returns the settings for worker threads, and serves the threads' credential requests until the client is closed. */
export function shareAccess(client: Client): SourceAccess {
  return accessByClient.getOrInsertComputed(client, openAccess)
}

function openAccess(client: Client): SourceAccess {
  const { login, tls, allowsPlaintextLogin, transport } = client.options
  if (transport !== null) return { tls: null, loginChannel: null, transport }
  if (login === null) return { tls: tls?.options ?? null, loginChannel: null }
  const loginChannel = `stratalog-login-${randomUUID()}`
  const channel = new BroadcastChannel(loginChannel)
  const respond = async (responseTo: string): Promise<CredentialsResponse> => {
    try {
      return { responseTo, credentials: await login.credentials(), problem: '' }
    } catch (error) {
      return { responseTo, credentials: null, problem: messageOf(error) }
    }
  }
  channel.onmessage = (event: unknown) => {
    const { requestId } = (event as { readonly data: Partial<CredentialsRequest> }).data
    if (requestId !== undefined) void respond(requestId).then((message) => channel.postMessage(message))
  }
  channel.unref()
  // Closes the channel when the client is closed.
  client.closeFirst(async () => channel.close())
  return { tls: allowsPlaintextLogin ? false : (tls?.options ?? null), loginChannel }
}

export function clientOptionsFrom({
  tls,
  loginChannel,
  transport,
}: SourceAccess): Pick<ClientOptions, 'transport' | 'tls' | 'auth'> {
  if (transport !== undefined) return { transport }
  return {
    ...(tls === null ? {} : { tls }),
    ...(loginChannel === null ? {} : { auth: () => requestCredentials(loginChannel) }),
  }
}

function requestCredentials(name: string): Promise<Credentials> {
  const channel = new BroadcastChannel(name)
  const requestId = randomUUID()
  return new Promise((resolve, reject) => {
    channel.onmessage = (event: unknown) => {
      const { responseTo, credentials, problem } = (event as { readonly data: Partial<CredentialsResponse> }).data
      if (responseTo !== requestId) return
      channel.close()
      if (credentials) resolve(credentials)
      else reject(new Error(problem))
    }
    channel.postMessage({ requestId } satisfies CredentialsRequest)
  })
}
