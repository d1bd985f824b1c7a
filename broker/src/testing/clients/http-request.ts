/** A request to a broker's HTTP side, as programs send it: with any header, `host` among them. */
import { request as sendRequest } from 'node:http'

export interface HttpRequest {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Sent as JSON unless it is text or bytes. */
  readonly body?: unknown
  /** Sends the path exactly as given, without the normalization and escaping of URLs. */
  readonly isRawPath?: boolean
}

export interface HttpAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly text: string
  /** The body as JSON; null if it is none. */
  readonly json: Readonly<Record<string, unknown>> | null
}

/** @param bootstrap `HOST:PORT`. @param path with its query. */
export function requestHttp(bootstrap: string, path: string, request: HttpRequest = {}): Promise<HttpAnswer> {
  const { method = 'GET', headers: given = {}, body } = request
  const payload =
    body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body)
  return new Promise((resolve, reject) => {
    // Node leaves the length out where a method seldom has a body.
    const length = payload === undefined ? {} : { 'content-length': Buffer.byteLength(payload) }
    const options = {
      method,
      ...(request.isRawPath === true && { path }),
      headers: { ...length, ...given },
      agent: false,
    }
    const sent = sendRequest(`http://${bootstrap}${request.isRawPath === true ? '' : path}`, options, (response) => {
      const { statusCode: status = 0, headers } = response
      if (headers['content-type'] === 'text/event-stream') {
        // The stream never ends.
        response.destroy()
        resolve({ status, headers, text: '', json: null })
        return
      }
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.once('error', reject)
      response.once('end', () => {
        const text = Buffer.concat(chunks).toString()
        resolve({ status, headers, text, json: parsed(text) })
      })
    })
    sent.once('error', reject)
    sent.end(payload)
  })
}

/** `authorization` for a user with a password. */
export function basicLogin(user: string, password: string): Readonly<Record<string, string>> {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

function parsed(text: string): HttpAnswer['json'] {
  try {
    return JSON.parse(text) as HttpAnswer['json']
  } catch {
    return null
  }
}
