/** Checks that what a broker promises in a Raft message, an accepted append or a granted vote, is already on its disk. */
import type { Message } from 'raft-ts'
import { brokerOfNode } from '../../replication/raft-ids.ts'
import type { DurableLog } from './durable-log.ts'
import type { ObservedBroker } from './observed-broker.ts'
import { assertInvariant } from './violation.ts'

type MessageOf<Type extends Message<Buffer>['type']> = Message<Buffer> & { readonly type: Type }

/** The batches of a replica that would survive a power loss; null if it has no directory. */
type DurableLogLookup = (broker: ObservedBroker, group: string) => DurableLog | null

export class DurabilityChecks {
  readonly #durableLogOf: DurableLogLookup
  /** End offsets of the membership changes that each leader has sent, by group and term. */
  readonly #membershipChangeEnds = new Map<string, Set<number>>()

  constructor(durableLogOf: DurableLogLookup) {
    this.#durableLogOf = durableLogOf
  }

  forgetTerms(): void {
    this.#membershipChangeEnds.clear()
  }

  recordMembershipChanges({ group, term, entries }: MessageOf<'append'>): void {
    for (const { kind, end } of entries) {
      if (kind !== 'config') continue
      const key = `${String(group)}@${term}`
      this.#membershipChangeEnds.set(key, (this.#membershipChangeEnds.get(key) ?? new Set()).add(end))
    }
  }

  /** Checks a message that the broker sends. */
  check(broker: ObservedBroker, message: Message<Buffer>): void {
    if (message.type === 'append-accepted') {
      this.#assertMembershipChangesDurable(broker, message)
      this.#assertBatchesDurable(broker, message)
    } else if (message.type === 'vote-response' && message.granted && brokerOfNode(message.to) !== broker.id) {
      assertVoteDurable(broker, message)
    }
  }

  /** Checks that the broker has durably stored every membership change in the part of the log that it acknowledges. */
  #assertMembershipChangesDurable(broker: ObservedBroker, message: MessageOf<'append-accepted'>): void {
    const group = String(message.group)
    for (const end of this.#membershipChangeEnds.get(`${group}@${message.term}`) ?? []) {
      assertInvariant(
        end > message.end || broker.hasDurableMembershipChange(group, end),
        'members-durable',
        () => `broker ${broker.id} accepts ${group} up to ${message.end}, and has not stored the change at ${end}`,
      )
    }
  }

  #assertBatchesDurable(broker: ObservedBroker, message: MessageOf<'append-accepted'>): void {
    const group = String(message.group)
    const log = this.#durableLogOf(broker, group)
    if (log === null) return
    assertInvariant(
      log.end >= message.end || message.end === 0 || broker.logStartOf(group) >= message.end,
      'promise-durable',
      () => `broker ${broker.id} accepts ${group} up to ${message.end}, and has ${log.end} on disk`,
    )
  }
}

function assertVoteDurable(broker: ObservedBroker, { group, term, to }: Message<Buffer>): void {
  const stored = broker.durableVote(String(group))
  assertInvariant(
    // Once a later term is on disk, no further vote can be cast in this one.
    stored !== null && (stored.term > term || (stored.term === term && stored.vote === to)),
    'vote-durable',
    () => `broker ${broker.id} votes for ${to} in term ${term} of ${String(group)}; on disk: ${JSON.stringify(stored)}`,
  )
}
