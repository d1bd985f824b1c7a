/**
 * Counts misfits: values that could not be stored in their expected column or form. They are counted by field and
 * reason, and the position of the first occurrence is kept.
 */
import type { TopicPartition } from '@stratalog/proto'

/**
 * Why a value is a misfit:
 * - `no-column`: the field has no column, because none of the records sampled to infer the columns had it, or
 *   because the schema of its Protobuf message lacks it;
 * - `type`: the column's type does not hold the value;
 * - `placeholder`: a numeric column is null for a text such as `n/a`;
 * - `precision`: a time or a number has more digits than its column, so it is stored rounded;
 * - `no-object`: the value is not a JSON object, so that it has no fields;
 * - `repeated`: the field's name, or a name inside the field, occurs more than once, and only the last value is stored;
 * - `not-utf8`: a key or a value is binary (invalid UTF-8, or with NUL), and is written in base64;
 * - `text`: the value, or a part of it, is stored as text or JSON, because no column type holds all values of the field;
 * - `undecodable`: a key or a value does not match its schema, or that schema cannot be used, so it is kept as bytes;
 * - `invalid-envelope`: the payload of a Kafka Connect envelope does not match its schema, so it is kept as bytes;
 * - `raw-column`: a key or a value could be decoded, but is kept as bytes, because `raw` columns were inferred;
 * - `unknown-schema`: a key or a value begins like a schema id that the registry does not have, and is kept as bytes.
 */
export type MisfitReason =
  | 'no-column'
  | 'type'
  | 'placeholder'
  | 'precision'
  | 'no-object'
  | 'repeated'
  | 'not-utf8'
  | 'text'
  | 'undecodable'
  | 'invalid-envelope'
  | 'raw-column'
  | 'unknown-schema'

/** The misfits of one field that have the same reason. Plain JSON. */
export interface Misfit {
  readonly reason: MisfitReason
  /**
   * The field's name, or `key` or `value` for `not-utf8` and for data that is kept as bytes. Null stands for the
   * whole value, or for all fields beyond the first 100.
   */
  readonly field: string | null
  readonly count: number
  readonly topic: string
  readonly partition: number
  readonly firstOffset: number
  /** Describes the problem with the first such value. */
  readonly detail: string
  /** Set if a filter or the columns needed the data that was not decoded, which makes the output incomplete. */
  readonly isLoss?: true
}

const NAMED_FIELDS_MAX = 100

export class MisfitLog {
  readonly #topicPartition: TopicPartition
  readonly #entries = new Map<string, Misfit>()

  constructor({ topic, partition }: TopicPartition) {
    this.#topicPartition = { topic, partition }
  }

  /** The entries: at most 100 named fields, plus one entry per reason for all other fields. */
  get all(): readonly Misfit[] {
    return [...this.#entries.values()]
  }

  /**
   * Counts one misfit.
   * @param detail describes the problem. It is called only for the first misfit of each field and reason.
   */
  add(reason: MisfitReason, field: string | null, offset: number, detail: () => string): void {
    addTo(this.#entries, reason, field, 1, (name) => {
      return { reason, field: name, count: 1, ...this.#topicPartition, firstOffset: offset, detail: detail() }
    })
  }
}

/**
 * Merges the misfit lists of several splits (the offset ranges into which a replay is divided), in order. The result is
 * also limited to 100 named fields.
 */
export function mergeMisfits(lists: Iterable<readonly Misfit[]>): Misfit[] {
  const merged = new Map<string, Misfit>()
  for (const list of lists) {
    for (const misfit of list) {
      addTo(merged, misfit.reason, misfit.field, misfit.count, (field) => ({ ...misfit, field }))
    }
  }
  return [...merged.values()]
}

/**
 * Adds `count` to the entry for the field and reason.
 * @param createEntry called if there is no entry yet. Its `field` is null once the limit of named fields is reached.
 */
function addTo(
  entries: Map<string, Misfit>,
  reason: MisfitReason,
  field: string | null,
  count: number,
  createEntry: (field: string | null) => Misfit,
): void {
  const name = entries.has(keyOf(reason, field)) || entries.size < NAMED_FIELDS_MAX ? field : null
  const key = keyOf(reason, name)
  const existing = entries.get(key)
  entries.set(key, existing === undefined ? createEntry(name) : { ...existing, count: existing.count + count })
}

function keyOf(reason: MisfitReason, field: string | null): string {
  return field === null ? reason : `${reason} ${field}`
}
