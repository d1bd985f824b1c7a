/** Streams a live view of a topic's new records as server-sent events. If there are too many, it sends a sample. */
import { setTimeout as pause } from 'node:timers/promises'
import { asStratalogError } from '@stratalog/proto'
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { FetchApi } from '../../../../service/fetch/fetch-api.ts'
import type { LiveRecords } from '../../../../service/record-search/live-records.ts'
import { assertAuthorized, whileAuthorized } from '../../../../service/request-context.ts'
import type { EventStream } from '../../event-stream.ts'
import type { Handlers } from '../../handlers.ts'
import type { HttpCall } from '../../http-call.ts'
import { type DecodeMode, matchAsJson, responseText } from './record-json.ts'

/** How often to check whether the previous event has been sent. The next event waits for that (backpressure). */
const UNSENT_POLL_INTERVAL_MS = 100

export function liveHandlers(fetch: Pick<FetchApi, 'follow'>): Pick<Handlers<RecordsOperations>, 'followRecords'> {
  return {
    followRecords: async (call, { topic, filter, decode }) => {
      const live = await whileAuthorized(call, fetch.follow(call, { topic, filter, decodes: decode !== undefined }))
      const events = call.openEventStream()
      whileAuthorized(call, send(call, live, events, decode)).catch((error: unknown) =>
        events.fail(asStratalogError(error)),
      )
      return null
    },
  }
}

async function send(call: HttpCall, live: LiveRecords, events: EventStream, mode: DecodeMode): Promise<void> {
  for await (const { records, committedCount, share } of live.events()) {
    assertAuthorized(call)
    const event = { records: records.map(matchAsJson), committedCount, share }
    void events.write(`event: records\ndata: ${responseText(event, mode)}\n\n`)
    while (events.unsentBytes > 0 && !call.signal.aborted) await pause(UNSENT_POLL_INTERVAL_MS)
  }
}
