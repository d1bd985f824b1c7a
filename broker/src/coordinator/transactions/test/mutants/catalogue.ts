/**
 * The mutants (deliberate bugs) that the transaction simulation must detect, in the coordinator, its host and the
 * participants. Each has a name, the origin of the bug, the file to change, the text to find and its replacement.
 */
import { defineMutant, type MutantDefinition } from 'raft-ts/testing'

const SHARD = 'transactions/transaction-shard.ts'
const DECISIONS = 'transactions/decisions.ts'
const JOINING = 'transactions/joining.ts'
const REGISTERED = 'transactions/registered-producers.ts'
const COORDINATOR = 'transactions/test/sim-coordinator.ts'
const PARTICIPANT = 'transactions/test/sim-participant.ts'

export const TRANSACTION_MUTANTS: readonly MutantDefinition<object>[] = [
  defineMutant(
    'keeps-the-epoch-when-a-transaction-ends',
    'KAFKA-17754',
    DECISIONS,
    '...closed, producerEpoch: value.producerEpoch + 1 }',
    '...closed, producerEpoch: value.producerEpoch }',
  ),
  defineMutant(
    'accepts-data-after-the-marker',
    'KAFKA-14402',
    PARTICIPANT,
    '    state.open = null\n    state.producerEpoch = producerEpoch\n',
    '    state.open = null\n',
  ),
  defineMutant(
    'sends-markers-before-the-decision-is-committed',
    'this project (transaction-requests.ts)',
    COORDINATOR,
    '      respond(response)\n      for (const marker of markers) this.#send(leader, marker)\n    })\n',
    '      respond(response)\n    })\n    for (const marker of markers) this.#send(leader, marker)\n',
  ),
  defineMutant(
    'commits-despite-an-unconfirmed-commit',
    'this project (decisions.ts)',
    DECISIONS,
    '    if (producer.mustWaitFor(participants)) return concurrentTransactionsError(transaction)\n',
    '',
  ),
  defineMutant(
    'aborts-despite-an-unconfirmed-commit',
    'this project (producer.ts)',
    'transactions/producer.ts',
    '      return unconfirmed === undefined\n',
    '      return true\n',
  ),
  defineMutant(
    'forgets-earlier-commits-with-the-next-one',
    'this project (decisions.ts)',
    DECISIONS,
    'commits: [...earlier, ...commits]',
    'commits',
  ),
  defineMutant(
    'mixes-two-transactions-of-a-producer',
    'KAFKA-18575',
    PARTICIPANT,
    '    if (state.open !== null && state.open.producerEpoch < producerEpoch) {\n',
    '    if (state.open !== null && state.open.producerEpoch > producerEpoch) {\n',
  ),
  defineMutant(
    'never-asks-about-open-transactions',
    'KAFKA-14402',
    PARTICIPANT,
    '      if (isDue) this.#queryOutcome(producerId, open)\n',
    '',
  ),
  defineMutant(
    'answers-abort-without-writing-it',
    'this project (transaction-shard.ts)',
    SHARD,
    '    const { records, markers } = this.#decisions.abandon(producer)\n',
    '    const records = [], markers = []\n',
  ),
  defineMutant(
    'reports-abort-for-an-unconfirmed-commit',
    'this project (transaction-shard.ts)',
    SHARD,
    "isCommitted ? 'commit' : 'abort', participant, []",
    "'abort', participant, []",
  ),
  defineMutant(
    'reports-abort-as-a-stale-leader',
    'this project (transaction-shard.ts)',
    SHARD,
    "'abort', participant, [this.#table.currentStateRecord(producerId)]",
    "'abort', participant, []",
  ),
  defineMutant(
    'rejects-an-end-as-a-stale-leader',
    'this project (transaction-shard.ts)',
    SHARD,
    'records: [this.#table.currentStateRecord(transaction.producerId)]',
    'records: []',
  ),
  defineMutant(
    'ends-the-next-transaction-with-a-late-request',
    'KAFKA-17754',
    SHARD,
    '    if (transaction.producerEpoch < producer.value.producerEpoch) {\n',
    '    if (transaction.producerEpoch < 0) {\n',
  ),
  defineMutant(
    'ends-the-next-transaction-with-a-late-marker',
    'KAFKA-17754',
    PARTICIPANT,
    '    if (producerEpoch <= state.producerEpoch) return\n',
    '',
  ),
  defineMutant(
    'answers-before-the-commit',
    'redpanda#3616',
    COORDINATOR,
    '    this.#respondWhenCommitted(leader, () => {\n      respond(response)\n',
    '    respond(response)\n    this.#respondWhenCommitted(leader, () => {\n',
  ),
  defineMutant(
    'forgets-markers-when-the-leader-changes',
    'redpanda#6018',
    SHARD,
    "        for (const marker of markersOf({ producerId, producerEpoch }, 'commit', participants)) markers.push(marker)\n",
    '',
  ),
  defineMutant(
    'forgets-unconfirmed-commits-in-a-failover',
    'redpanda#6018',
    SHARD,
    '      producer.expectConfirmations(value.commits)\n',
    '',
  ),
  defineMutant(
    'rejects-a-retried-commit',
    'redpanda#3616',
    DECISIONS,
    'const isCommitted = producerEpoch === committedEpoch\n',
    'const isCommitted = false\n',
  ),
  defineMutant(
    'does-not-fence-a-replaced-client',
    'this project (registered-producers.ts)',
    REGISTERED,
    '    if (transaction.producerEpoch < registration.firstEpoch) return fencedByNewClientError(transaction, transactionalId)\n',
    '',
  ),
  defineMutant(
    'serves-v1-clients-as-a-stale-leader',
    'this project (transaction-v1-clients.ts)',
    COORDINATOR,
    '    if (needsLeadershipCheck && leader.isDeposed) return\n',
    '',
  ),
  defineMutant(
    'forgets-earlier-participants',
    'redpanda#6018',
    JOINING,
    'distinctParticipants([...registration.joined, ...participants])',
    'distinctParticipants(participants)',
  ),
  defineMutant(
    'joins-despite-an-unconfirmed-commit',
    'this project (joining.ts)',
    JOINING,
    'return producer.mustWaitFor(joined) ? concurrentTransactionsError(producer.transaction) : null',
    'return null',
  ),
  defineMutant(
    'keeps-participants-for-the-next-transaction',
    'KAFKA-18227',
    DECISIONS,
    'registration: registration && withoutTransaction(registration) }',
    'registration }',
  ),
  defineMutant(
    'gives-a-transactional-id-to-two-producers',
    'this project (decisions.ts)',
    DECISIONS,
    'records: [retired, created]',
    'records: [created, retired]',
  ),
  defineMutant(
    'evicts-an-id-with-an-unconfirmed-commit',
    'this project (producer-table.ts)',
    'transactions/producer-table.ts',
    'value.registration !== null && isIdle',
    'value.registration !== null',
  ),
]

/** Mutants that are detected quickly. */
export const QUICK_TRANSACTION_MUTANTS: readonly string[] = [
  'reports-abort-for-an-unconfirmed-commit',
  'ends-the-next-transaction-with-a-late-marker',
]
