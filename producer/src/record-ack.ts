/** Acknowledgements and errors of records, as users see them. */
import type { Durability } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'

export interface RecordAck {
  readonly topic: string
  readonly partition: number
  /**
   * The record's offset, or -1 if the broker did not report it. That happens with `acks: 'none'`, and for a duplicate
   * batch whose original offset the broker no longer knows.
   */
  readonly offset: number
  /** In ms since 1970: the record's own timestamp, or the broker's append time if the topic is configured for that. */
  readonly timestamp: number
  /** The durability that the record has reached; `none` with `acks: 'none'`. */
  readonly durability: Durability | 'none'
  /** Epoch of the leader that wrote the record. */
  readonly leaderEpoch: number
  /** Whether a retry found that an earlier attempt had already written the record. The log holds it only once. */
  readonly duplicate: boolean
}

/** A failure that no promise can report, because the records were sent with `enqueue` or lost with `acks: 'none'`. */
export interface DeliveryFailure {
  readonly topic: string
  /** `null` when the topic's partitions are not known. */
  readonly partition: number | null
  readonly recordCount: number
  readonly error: StratalogError
}

export interface BatchAck {
  /** Offset of the first record, or -1. */
  readonly baseOffset: number
  readonly leaderEpoch: number
  /** The broker's append time, which is the timestamp of all records in the batch; -1 if they keep their own. */
  readonly logAppendTimeMs: number
  readonly durability: Durability | 'none'
  readonly duplicate: boolean
}

export class SendBatchError extends AggregateError {
  override readonly name = 'SendBatchError'
  /** The acknowledgement or the error of each record, in the order given. */
  readonly results: readonly (RecordAck | StratalogError)[]

  constructor(results: readonly (RecordAck | StratalogError)[], failures: readonly StratalogError[]) {
    const [first] = failures
    const counts = `${failures.length} of ${results.length} records`
    super(failures, `${counts} failed, the first with ${first?.code}: ${first?.message}`)
    this.results = results
  }
}
