/**
 * Lists recent cluster changes from two sources. Metadata log records provide changes with a time and a user. This
 * broker's own observations provide lost brokers and new leaders.
 *
 * The log is read on request, resuming where the previous request ended. The changes read so far (the journal) are
 * dropped after ten minutes without a request.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import type { ControllerClient } from '../../controller/controller-client.ts'
import { decodeMetadataRecord } from '../../metadata/metadata-codec.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { USER_HEADER } from '../../metadata/metadata-log.ts'
import type { MetadataRecord } from '../../metadata/metadata-records.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { AccessControl } from '../../security/access-control.ts'
import type { RequestContext } from '../request-context.ts'
import type { ClusterChange } from './cluster-change.ts'
import type { ClusterEvents } from './cluster-events.ts'
import { MetadataChanges } from './metadata-changes.ts'

export interface ChangeLogOptions {
  readonly access: AccessControl
  /** Returns the controller client, which is available once the broker has opened its metadata replica. */
  readonly controller: () => Pick<ControllerClient, 'image' | 'readMetadataLog'>
  readonly events: Pick<ClusterEvents, 'recent'>
  readonly clock: Pick<Clock, 'schedule'>
}

/** How many records before the end of the log the first read starts. Reading them takes a few hundred milliseconds. */
const LOOKBACK_COUNT = 50_000
/** The log is read in steps of this size, and other work may run between the steps. */
const READ_BYTES = 128 * 1024
const JOURNAL_IDLE_MS = 10 * 60_000

interface Journal {
  readonly changes: MetadataChanges
  nextOffset: number
  /** The records of a command that continues in the next batch. */
  readonly pendingRecords: MetadataRecord[]
}

export class ChangeLog {
  readonly #options: ChangeLogOptions
  #journal: Journal | null = null
  #reading: Promise<Journal> | null = null
  #cancelEviction: () => void = () => undefined

  constructor(options: ChangeLogOptions) {
    this.#options = options
  }

  /** Lists changes, newest first. Errors: CLUSTER_AUTHORIZATION_FAILED; errors from reading the log. */
  async list(context: RequestContext, limit: number): Promise<readonly ClusterChange[]> {
    const { access, events, clock } = this.#options
    access.assertOnCluster(context, 'describe')
    this.#reading ??= this.#read().finally(() => {
      this.#reading = null
    })
    const { changes } = await this.#reading
    this.#cancelEviction()
    this.#cancelEviction = clock.schedule(JOURNAL_IDLE_MS, () => {
      this.#journal = null
    })
    return [...changes.recent.all, ...events.recent.all].sort((a, b) => b.atMs - a.atMs).slice(0, limit)
  }

  async #read(): Promise<Journal> {
    const { controller } = this.#options
    const image = (): MetadataImage => controller().image
    const journal = this.#journal ?? {
      changes: new MetadataChanges(image()),
      nextOffset: Math.max(0, image().metadataOffset - LOOKBACK_COUNT),
      pendingRecords: [],
    }
    this.#journal = journal
    while (journal.nextOffset < image().metadataOffset) {
      const { chunks, nextOffset } = await controller().readMetadataLog(journal.nextOffset, READ_BYTES)
      for (const chunk of chunks) applyChunk(chunk, journal)
      if (nextOffset === journal.nextOffset) break
      journal.nextOffset = nextOffset
      await nextTurn()
    }
    if (journal.nextOffset === image().metadataOffset && journal.pendingRecords.length === 0)
      journal.changes.resetTo(image())
    return journal
  }
}

function applyChunk(chunk: Buffer, { changes, pendingRecords, nextOffset }: Journal): void {
  for (const batch of iterateBatches(chunk)) {
    for (const { value, offset, timestamp, headers } of decodeBatchSync(chunk, batch.position)) {
      if (value === null || offset < nextOffset) continue
      const record = decodeMetadataRecord(value, `the metadata log at offset ${offset}`)
      pendingRecords.push(record)
      if (record.type !== 'command-executed') continue
      const user = headers.find(({ key }) => key.toString() === USER_HEADER)?.value?.toString() ?? null
      changes.apply(pendingRecords, { atMs: timestamp < 0 ? null : timestamp, user })
      pendingRecords.length = 0
    }
  }
}
