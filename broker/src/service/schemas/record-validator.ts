/**
 * Validates produced batches for topics with `schema.validation`. A worker thread reads the records.
 *
 * The worker is given the schemas that the subject's records have used so far. If a batch names another one, this broker
 * catches up with the registry, and validates the batch again. A new schema is therefore accepted immediately, and a
 * deleted one is rejected within about a second.
 *
 * A topic that continues another one, such as a fork, also accepts the schemas of that topic's subjects.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { readBatchHeader } from '@stratalog/proto/records'
import { type RecordPart, type SchemaKey, subjectOf } from '@stratalog/registry'
import type { RegistryState } from '@stratalog/registry/state'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { ancestorNames } from '../../metadata/topic-ancestors.ts'
import { SchemaViolationError, type ValidationModes, type ValidationTarget } from '../../partition/schema-rule.ts'
import { type Clock, sleepOn } from '../../runtime/clock.ts'
import { RateLimitedWarnings } from '../../runtime/rate-limited-warnings.ts'
import type { RegistryLink } from './registry-link.ts'
import type { SchemaOptions } from './schema-options.ts'
import { type KeyedSource, storedSource } from './worker/keyed-source.ts'
import type { SchemaThread } from './worker/schema-thread.ts'
import type { BatchVerdict, PartRule } from './worker/validate-batch.ts'

/** The subjects whose schemas a topic accepts, beginning with its own. */
type Subjects = readonly [string, ...string[]]

const PARTS: readonly RecordPart[] = ['key', 'value']
const REFRESH_INTERVAL_MS = 1000
/** The partition's later batches wait as long as this one, so the wait for an unavailable registry is short. */
const CATCH_UP_TIMEOUT_MS = 2000

export class RecordValidator {
  /** Records rejected since startup. */
  rejectedCount = 0
  readonly #link: RegistryLink
  readonly #thread: SchemaThread
  readonly #clock: Clock
  readonly #image: () => MetadataImage
  readonly #warnings: RateLimitedWarnings
  /** By the topic's own subject. Only accepted schemas are added, so the registry's size bounds each set. */
  readonly #usedKeys = new Map<string, Set<SchemaKey>>()
  #refreshedAtMs = Number.NEGATIVE_INFINITY
  #refresh: Promise<unknown> = Promise.resolve()

  constructor(
    link: RegistryLink,
    thread: SchemaThread,
    { clock, logger, image }: Pick<SchemaOptions, 'clock' | 'logger' | 'image'>,
  ) {
    this.#link = link
    this.#thread = thread
    this.#clock = clock
    this.#image = image
    this.#warnings = new RateLimitedWarnings(logger, clock)
  }

  /** Returns INVALID_RECORD or null. Errors: SCHEMA_REGISTRY_UNAVAILABLE, OVERLOADED, SHUTTING_DOWN. */
  async validate(batch: Buffer, modes: ValidationModes, target: ValidationTarget): Promise<StratalogError | null> {
    const { topic } = target
    const parts = PARTS.filter((part) => modes[part] !== 'off')
    await this.#refreshIfDue()
    try {
      let verdict = await this.#run(batch, topic, parts, modes)
      if (verdict.unaccepted.some(({ size }) => size > 0)) {
        const named = parts.map((part, index) => ({
          subjects: this.#subjectsOf(topic, part),
          keys: [...verdict.unaccepted[index]!],
        }))
        const isKnown = (): boolean =>
          named.every(({ subjects, keys }) =>
            keys.every((key) => idInSubjects(this.#link.state, subjects, key) !== null),
          )
        if (!isKnown()) await this.#catchUp()
        if (named.filter(({ subjects, keys }) => this.#addUsed(subjects, keys)).length > 0)
          verdict = await this.#run(batch, topic, parts, modes)
      }
      if (verdict.count === 0) return null
      this.#onRejected(topic, verdict.count, verdict.listed[0]!.reason)
      return new SchemaViolationError(verdict, target)
    } catch (cause) {
      if (!isStratalogError(cause, 'INVALID_SCHEMA')) throw cause
      this.#onRejected(topic, readBatchHeader(batch, 0).recordCount, cause.message)
      return new StratalogError('INVALID_RECORD', `the batch cannot be validated for ${topic}: ${cause.message}`, {
        ...target,
        cause,
      })
    }
  }

  async #run(
    batch: Buffer,
    topic: string,
    parts: readonly RecordPart[],
    modes: ValidationModes,
  ): Promise<BatchVerdict> {
    const { state } = this.#link
    const sources: KeyedSource[] = []
    const rules = parts.map((part): PartRule => {
      const subjects = this.#subjectsOf(topic, part)
      const [subject] = subjects
      const accepted = new Map<SchemaKey, string | null>()
      const usedKeys = this.#usedKeys.get(subject)
      for (const key of usedKeys ?? []) {
        const id = idInSubjects(state, subjects, key)
        const source = id !== null && modes[part] === 'full' ? storedSource(state, id) : null
        if (source !== null) sources.push(source)
        if (id === null) usedKeys?.delete(key)
        else accepted.set(key, source?.key ?? null)
      }
      if (usedKeys?.size === 0) this.#usedKeys.delete(subject)
      return { part, subject, accepted }
    })
    // The batch is a view, and cloning it would copy its whole frame.
    return await this.#thread.run('validateBatch', { batch: new Uint8Array(batch), rules }, sources)
  }

  #subjectsOf(topic: string, part: RecordPart): Subjects {
    return [subjectOf(topic, part), ...ancestorNames(this.#image(), topic).map((name) => subjectOf(name, part))]
  }

  /** Returns whether any of the keys is in the subjects. */
  #addUsed(subjects: Subjects, keys: readonly SchemaKey[]): boolean {
    const [subject] = subjects
    const valid = keys.filter((key) => idInSubjects(this.#link.state, subjects, key) !== null)
    if (valid.length > 0) this.#usedKeys.set(subject, new Set([...(this.#usedKeys.get(subject) ?? []), ...valid]))
    return valid.length > 0
  }

  /** Learns of deletions. If the registry is unavailable, validation continues with this broker's copy. */
  #refreshIfDue(): Promise<unknown> {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#refreshedAtMs < REFRESH_INTERVAL_MS) return this.#refresh
    // Under load the copy is recent, and batches need not wait.
    const isRecent = nowMs - this.#refreshedAtMs < 2 * REFRESH_INTERVAL_MS
    this.#refreshedAtMs = nowMs
    const refresh = this.#link.currentOrSufficient(() => true)
    if (!isRecent) this.#refresh = refresh
    return this.#refresh
  }

  async #catchUp(): Promise<void> {
    const timeout = sleepOn(this.#clock, CATCH_UP_TIMEOUT_MS).then(() => null)
    if ((await Promise.race([this.#link.current(), timeout])) !== null) return
    throw new StratalogError(
      'SCHEMA_REGISTRY_UNAVAILABLE',
      'the batch names a schema that this broker does not know, and the registry is unavailable',
    )
  }

  #onRejected(topic: string, recordCount: number, reason: string): void {
    this.rejectedCount += recordCount
    this.#warnings.warn({ topic, recordCount, reason }, 'schema validation rejected records')
  }
}

/** Returns the schema's id if one of the subjects has it in a version that is not deleted; otherwise null. */
function idInSubjects(state: RegistryState, subjects: Subjects, key: SchemaKey): number | null {
  const id = state.idOf(key)
  return id !== null && subjects.some((subject) => state.hasLiveVersion(subject, id)) ? id : null
}
