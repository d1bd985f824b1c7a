/**
 * Gives a replay's worker threads access to a secured cluster. They use the client's certificates, and request
 * credentials from the client's thread, because a token provider function cannot be copied to another thread.
 */
import { randomUUID } from 'node:crypto'
import { BroadcastChannel } from 'node:worker_threads'
import type { Client, ClientOptions, Credentials, LocalTransport, TlsOptions } from '@stratalog/client'
import { messageOf } from '@stratalog/proto'

/** Contains secrets. Can be cloned between threads, unless it has a transport. */
export interface SourceAccess {
  readonly tls: TlsOptions | null
  /** Name of the channel on which to request credentials; null if there are none. */
  readonly loginChannel: string | null
  /** The transport of an in-process broker, which only the client's own thread can use. */
  readonly transport?: LocalTransport
}

interface Question {
  readonly askedBy: string
}

interface Answer {
  readonly answerTo: string
  readonly credentials: Credentials | null
  readonly problem: string
}

const shared = new WeakMap<Client, SourceAccess>()

/** Serves the threads' credential requests until the client is closed. */
export function shareAccess(client: Client): SourceAccess {
  const access = shared.get(client) ?? openAccess(client)
  shared.set(client, access)
  return access
}

function openAccess(client: Client): SourceAccess {
  const { login, tls, transport } = client.options
  if (transport !== null) return { tls: null, loginChannel: null, transport }
  if (login === null) return { tls: tls?.options ?? null, loginChannel: null }
  const loginChannel = `stratalog-login-${randomUUID()}`
  const channel = new BroadcastChannel(loginChannel)
  const answer = async (answerTo: string): Promise<Answer> => {
    try {
      return { answerTo, credentials: await login.credentials(), problem: '' }
    } catch (error) {
      return { answerTo, credentials: null, problem: messageOf(error) }
    }
  }
  channel.onmessage = (event: unknown) => {
    const { askedBy } = (event as { readonly data: Partial<Question> }).data
    if (askedBy !== undefined) void answer(askedBy).then((message) => channel.postMessage(message))
  }
  channel.unref()
  client.closeFirst(async () => channel.close())
  return { tls: tls?.options ?? null, loginChannel }
}

export function clientOptionsFrom({
  tls,
  loginChannel,
  transport,
}: SourceAccess): Pick<ClientOptions, 'transport' | 'tls' | 'auth'> {
  if (transport !== undefined) return { transport }
  return {
    ...(tls === null ? {} : { tls }),
    ...(loginChannel === null ? {} : { auth: () => askForLogin(loginChannel) }),
  }
}

function askForLogin(name: string): Promise<Credentials> {
  const channel = new BroadcastChannel(name)
  const askedBy = randomUUID()
  return new Promise((resolve, reject) => {
    channel.onmessage = (event: unknown) => {
      const { answerTo, credentials, problem } = (event as { readonly data: Partial<Answer> }).data
      if (answerTo !== askedBy) return
      channel.close()
      if (credentials) resolve(credentials)
      else reject(new Error(problem))
    }
    channel.postMessage({ askedBy } satisfies Question)
  })
}
