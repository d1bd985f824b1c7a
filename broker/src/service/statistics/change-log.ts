/**
 * Lists recent cluster changes from two sources. Metadata log records provide changes with a time and a user. This
 * broker's own observations provide lost brokers and new leaders.
 *
 * The log is read on request, resuming where the previous request ended. The changes read so far (the journal) are
 * dropped after ten minutes without a request.
 */

import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { ClusterChange } from './cluster-change.ts'
import type { ClusterEvents } from './cluster-events.ts'
import { MetadataChanges } from './metadata-changes.ts'
import { MetadataLogCursor } from './metadata-log-cursor.ts'

export interface ChangeLogOptions extends ServiceContext {
  readonly events: Pick<ClusterEvents, 'recent'>
}

/** How many records before the end of the log the first read starts. Reading them takes a few hundred milliseconds. */
const LOOKBACK_COUNT = 50_000
const JOURNAL_IDLE_MS = 10 * 60_000

interface Journal {
  readonly changes: MetadataChanges
  readonly cursor: MetadataLogCursor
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
    const journal = this.#journal ?? {
      changes: new MetadataChanges(controller().image),
      cursor: new MetadataLogCursor(Math.max(0, controller().image.metadataOffset - LOOKBACK_COUNT)),
    }
    this.#journal = journal
    await journal.cursor.readToEnd(controller, (command) => journal.changes.apply(command.records, command))
    const { image } = controller()
    if (journal.cursor.isAt(image.metadataOffset)) journal.changes.resetTo(image)
    return journal
  }
}
