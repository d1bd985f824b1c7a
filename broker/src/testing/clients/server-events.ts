/** A test client that reads server-sent events the way a browser's EventSource does. */

export interface ServerEvent {
  /** The event's id. An event without an `id` field inherits the previous id. */
  readonly id: string
  readonly event: string
  /** Null if the event has no `data` field. A browser records the id of such an event, but does not dispatch it. */
  readonly data: string | null
}

/**
 * Yields events until the response ends or is aborted. Throws if the response is not an event stream.
 * @param address `HOST:PORT`.
 */
export async function* serverEvents(
  address: string,
  path: string,
  headers: Readonly<Record<string, string>> = {},
): AsyncGenerator<ServerEvent, void, undefined> {
  const abortController = new AbortController()
  const response = await fetch(`http://${address}${path}`, { headers, signal: abortController.signal })
  if (response.headers.get('content-type') !== 'text/event-stream') {
    throw new Error(`${response.status}: ${await response.text()}`)
  }
  const decoder = new TextDecoder()
  let text = ''
  let id = headers['last-event-id'] ?? ''
  try {
    for await (const chunk of response.body!) {
      text += decoder.decode(chunk, { stream: true })
      const blocks = text.split('\n\n')
      text = blocks.pop()!
      for (const block of blocks) {
        const fields = new Map(block.split('\n').map((line) => [line.replace(/:.*/, ''), line.replace(/^\w*: ?/, '')]))
        id = fields.get('id') ?? id
        yield { id, event: fields.get('event') ?? 'message', data: fields.get('data') ?? null }
      }
    }
  } finally {
    abortController.abort()
  }
}
