/** The table writers that have recently sent a heartbeat to this broker. They are kept in memory only. */
import { ERRORS, type ErrorName, murmur2, StratalogError, shortText, type TableWriterError } from '@stratalog/proto'
import { atCapacity } from '../../runtime/capacities.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { TopicTable } from './topic-tables.ts'

interface Candidate {
  readonly name: string
  /** Whether the writer reports an error for this table. */
  readonly hasError: boolean
}

export interface TableOwnership {
  /** Null if no live writer has the table. */
  readonly writerName: string | null
  readonly writerCount: number
  /** The owner's error. It has one only if all writers do. */
  readonly error: StratalogError | null
}

interface Writer {
  readonly name: string
  /** As `Clock.monotonicMs`. */
  readonly expiresMs: number
  /** The writer's tables by topic id, each with its error or null. */
  readonly tables: ReadonlyMap<string, ReportedError | null>
}

interface ReportedError {
  readonly code: ErrorName
  /** Empty for the code's general message, and likewise the hint. */
  readonly message: string
  readonly hint: string
}

export const WRITER_TIMEOUT_MS = 10_000
export const WRITER_COUNT_MAX = 100
const MESSAGE_CHARS_MAX = 1000
/** Of all messages of one writer. Further errors keep only their code. */
const MESSAGES_CHARS_MAX = 100_000

export class TableWriters {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #writers = new Map<string, Writer>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /**
   * Registers a writer, or replaces what it has reported before. Errors: OVERLOADED if there are too many writers.
   * @param errors those for other topics than `tables` are ignored, because a table can be removed at any time.
   */
  register(name: string, tables: readonly TopicTable[], errors: readonly TableWriterError[]): void {
    if (this.#live().length >= WRITER_COUNT_MAX && !this.#writers.has(name)) {
      const hint = 'Stop some writers. One writer can write many tables.'
      throw atCapacity(
        'table-writers',
        new StratalogError('OVERLOADED', `there are ${WRITER_COUNT_MAX} table writers, which is the limit`, {
          hint,
        }),
      )
    }
    const errorsByTopic = new Map(errors.map((error) => [error.topic, error]))
    let remainingChars = MESSAGES_CHARS_MAX
    const keepText = (original: string): string => {
      const text = shortText(original, MESSAGE_CHARS_MAX)
      remainingChars -= text.length
      // The copy releases a long original, to which a slice would refer.
      return remainingChars < 0 ? '' : Buffer.from(text).toString()
    }
    const keep = (error: TableWriterError | undefined): ReportedError | null => {
      if (error === undefined) return null
      const isKnown = Object.hasOwn(ERRORS, error.code)
      return {
        code: isKnown ? (error.code as ErrorName) : 'UNKNOWN_SERVER_ERROR',
        message: keepText(isKnown ? error.message : `${error.code}: ${error.message}`),
        hint: keepText(error.hint ?? ''),
      }
    }
    this.#writers.set(name, {
      name,
      expiresMs: this.#clock.monotonicMs() + WRITER_TIMEOUT_MS,
      tables: new Map(tables.map(({ topic, topicId }) => [topicId, keep(errorsByTopic.get(topic))])),
    })
  }

  remove(name: string): void {
    this.#writers.delete(name)
  }

  ownershipOf({ topic, topicId }: Pick<TopicTable, 'topic' | 'topicId'>): TableOwnership {
    const candidates = this.#live().flatMap(({ name, tables }) => {
      const error = tables.get(topicId)
      return error === undefined ? [] : [{ name, error, hasError: error !== null }]
    })
    const owner = chooseOwner(topicId, candidates)
    const reported = owner?.error ?? null
    const options = { topic, ...(reported?.hint ? { hint: reported.hint } : {}) }
    return {
      writerName: owner?.name ?? null,
      writerCount: candidates.length,
      error: reported && new StratalogError(reported.code, reported.message || undefined, options),
    }
  }

  #live(): Writer[] {
    const nowMs = this.#clock.monotonicMs()
    for (const { name, expiresMs } of this.#writers.values()) if (expiresMs <= nowMs) this.#writers.delete(name)
    return [...this.#writers.values()]
  }
}

/**
 * Chooses the writer of a table by rendezvous hashing. Brokers that know the same writers choose the same one, and when
 * a writer joins or leaves, only its own tables move.
 *
 * Prefers writers without an error. Returns null if there is no candidate.
 */
export function chooseOwner<Writer extends Candidate>(topicId: string, candidates: readonly Writer[]): Writer | null {
  const healthy = candidates.filter(({ hasError }) => !hasError)
  const eligible = healthy.length > 0 ? healthy : candidates
  if (eligible.length < 2) return eligible[0] ?? null
  const scored = eligible.map((writer) => ({ writer, score: murmur2(Buffer.from(`${topicId} ${writer.name}`)) }))
  return scored.reduce((best, each) =>
    each.score > best.score || (each.score === best.score && each.writer.name < best.writer.name) ? each : best,
  ).writer
}
