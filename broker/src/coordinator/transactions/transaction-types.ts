/** Transaction types shared by the coordinator and the participants. */

export type Outcome = 'commit' | 'abort'

/** A participant of a transaction: a partition that received records, or a group whose offsets or jobs it commits. */
export type Participant =
  /** `topicId`: 32 hexadecimal digits. */
  | { readonly kind: 'partition'; readonly topicId: string; readonly partition: number }
  | { readonly kind: 'group'; readonly groupId: string }

export interface TransactionId {
  readonly producerId: number
  /** The epoch, 0 to 32,766. The producer's next transaction has a higher epoch. */
  readonly producerEpoch: number
}

/**
 * A transaction marker, which ends a transaction at a participant. The participant confirms every marker, including
 * duplicates.
 *
 * A participant that has seen an epoch rejects data of lower epochs, and ignores markers of that epoch or lower. If the
 * participant has an open transaction older than the marker's transaction, it aborts the older one.
 */
export interface Marker {
  readonly producerId: number
  /** The transaction's epoch plus one. */
  readonly producerEpoch: number
  readonly outcome: Outcome
  readonly participant: Participant
}

/** Whether both have the same producer id and epoch; false if `left` is null. */
export function isSameTransaction(left: TransactionId | null, right: TransactionId): boolean {
  return left?.producerId === right.producerId && left.producerEpoch === right.producerEpoch
}

/** A key that uniquely identifies a participant. */
export function participantKey(participant: Participant): string {
  return participant.kind === 'group'
    ? `group ${participant.groupId}`
    : `partition ${participant.topicId}-${participant.partition}`
}

/** Removes duplicate participants. */
export function distinctParticipants(participants: readonly Participant[]): readonly Participant[] {
  const byKey = new Map(participants.map((each) => [participantKey(each), each]))
  return byKey.size === participants.length ? participants : [...byKey.values()]
}

export function markersOf(
  { producerId, producerEpoch }: TransactionId,
  outcome: Outcome,
  participants: readonly Participant[],
): readonly Marker[] {
  return participants.map((participant) => ({ producerId, producerEpoch: producerEpoch + 1, outcome, participant }))
}

/** Numbers of ended transactions. A transaction is abandoned if it is aborted without its producer's request. */
export type EndCounts = Record<'committed' | 'aborted' | 'abandoned', number>

export function noEnds(): EndCounts {
  return { committed: 0, aborted: 0, abandoned: 0 }
}
