/** A streaming response of server-sent events. */
import type { ServerResponse } from 'node:http'
import type { StratalogError } from '@stratalog/proto'
import { apiErrorOf } from './error-response.ts'
import { StreamingResponse } from './streaming-response.ts'
import type { UnsentBytes } from './unsent-bytes.ts'

export class EventStream extends StreamingResponse {
  constructor(response: ServerResponse, unsent: UnsentBytes) {
    // The keep-alive text is an empty comment line, which clients ignore.
    super(response, ':\n\n', unsent)
  }

  send(event: string, data: object = {}): void {
    void this.write(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)
  }

  /** Ends the stream with a `problem` event. */
  fail(error: StratalogError): void {
    this.send('problem', apiErrorOf(error))
    this.end()
  }
}
