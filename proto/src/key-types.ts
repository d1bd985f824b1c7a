/** The types that brokers and clients share for topics with a key index. */

/** The offset of a key's last record. A key is absent if it has no record, or if the last one is a tombstone. */
export type KeyVersion = number | 'absent'

/** The key index of a partition's leader. */
export interface KeyIndexStatus {
  readonly partition: number
  /** `misplaced`: it has keys that belong in other partitions. `offline`: no leader has responded. */
  readonly state: 'ready' | 'building' | 'verifying' | 'misplaced' | 'failed' | 'offline'
  readonly startOffset: number
  /** Records below this offset are indexed. */
  readonly indexedOffset: number
  readonly endOffset: number
  /** Why it is not ready; may be empty. */
  readonly detail: string
}
