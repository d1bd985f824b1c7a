/** Sends a raw HTTP request to a broker. Any header can be set, including `host`. */
import { request as sendRequest } from 'node:http'

export interface HttpRequest {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  /** Sent as JSON unless it is text or bytes. */
  readonly body?: unknown
  /** Sends the path exactly as given, without the normalization and escaping of URLs. */
  readonly isRawPath?: boolean
}

export interface TestHttpResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly text: string
  /** The parsed body; null if it is not JSON. */
  readonly json: Readonly<Record<string, unknown>> | null
}

/** Sends a request to `bootstrap` (`HOST:PORT`). `path` may include a query. */
export function requestHttp(bootstrap: string, path: string, request: HttpRequest = {}): Promise<TestHttpResponse> {
  const { method = 'GET', headers: extraHeaders = {}, body } = request
  const payload =
    body === undefined || typeof body === 'string' || body instanceof Uint8Array ? body : JSON.stringify(body)
  return new Promise((resolve, reject) => {
    // Node omits content-length for methods that usually have no body.
    const lengthHeader = payload === undefined ? {} : { 'content-length': Buffer.byteLength(payload) }
    const options = {
      method,
      ...(request.isRawPath === true && { path }),
      headers: { ...lengthHeader, ...extraHeaders },
      agent: false,
    }
    const outgoing = sendRequest(
      `http://${bootstrap}${request.isRawPath === true ? '' : path}`,
      options,
      (response) => {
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
          resolve({ status, headers, text, json: tryParseJson(text) })
        })
      },
    )
    outgoing.once('error', reject)
    outgoing.end(payload)
  })
}

/** Returns the `authorization` header for HTTP Basic authentication. */
export function basicAuthHeader(user: string, password: string): Readonly<Record<string, string>> {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

function tryParseJson(text: string): TestHttpResponse['json'] {
  try {
    return JSON.parse(text) as TestHttpResponse['json']
  } catch {
    return null
  }
}
