/**
 * The mutants (deliberate bugs) that the transaction simulation must detect, in the coordinator, its host and the
 * participants. Each has a name, the origin of the bug, the file to change, the text to find and its replacement.
 */
import { type PlantedBug, plant } from 'raft-ts/testing'

const SHARD = 'transactions/transaction-shard.ts'
const DECISIONS = 'transactions/decisions.ts'
const JOINING = 'transactions/joining.ts'
const REGISTERED = 'transactions/registered-producers.ts'
const COORDINATOR = 'transactions/test/sim-coordinator.ts'
const PARTICIPANT = 'transactions/test/sim-participant.ts'

export const TRANSACTION_MUTANTS: readonly PlantedBug<object>[] = [
  plant(
    'keeps-the-epoch-when-a-transaction-ends',
    'KAFKA-17754',
    DECISIONS,
    '...closed, producerEpoch: value.producerEpoch + 1 }',
    '...closed, producerEpoch: value.producerEpoch }',
  ),
  plant(
    'accepts-data-after-the-marker',
    'KAFKA-14402',
    PARTICIPANT,
    '    state.open = null\n    state.producerEpoch = producerEpoch\n',
    '    state.open = null\n',
  ),
  plant(
    'sends-markers-before-the-decision-is-committed',
    'this project (transaction-requests.ts)',
    COORDINATOR,
    '      respond(response)\n      for (const marker of markers) this.#send(leader, marker)\n    })\n',
    '      respond(response)\n    })\n    for (const marker of markers) this.#send(leader, marker)\n',
  ),
  plant(
    'commits-despite-an-unconfirmed-commit',
    'this project (decisions.ts)',
    DECISIONS,
    '    if (producer.mustWaitFor(participants)) return concurrentTransactionsError(transaction)\n',
    '',
  ),
  plant(
    'aborts-despite-an-unconfirmed-commit',
    'this project (producer.ts)',
    'transactions/producer.ts',
    '      return unconfirmed === undefined\n',
    '      return true\n',
  ),
  plant(
    'forgets-earlier-commits-with-the-next-one',
    'this project (decisions.ts)',
    DECISIONS,
    'commits: [...earlier, ...commits]',
    'commits',
  ),
  plant(
    'mixes-two-transactions-of-a-producer',
    'KAFKA-18575',
    PARTICIPANT,
    '    if (state.open !== null && state.open.producerEpoch < producerEpoch) {\n',
    '    if (state.open !== null && state.open.producerEpoch > producerEpoch) {\n',
  ),
  plant(
    'never-asks-about-open-transactions',
    'KAFKA-14402',
    PARTICIPANT,
    '      if (isDue) this.#queryOutcome(producerId, open)\n',
    '',
  ),
  plant(
    'answers-abort-without-writing-it',
    'this project (transaction-shard.ts)',
    SHARD,
    '    const { records, markers } = this.#decisions.abandon(producer)\n',
    '    const records = [], markers = []\n',
  ),
  plant(
    'reports-abort-for-an-unconfirmed-commit',
    'this project (transaction-shard.ts)',
    SHARD,
    "isCommitted ? 'commit' : 'abort', participant, []",
    "'abort', participant, []",
  ),
  plant(
    'reports-abort-as-a-stale-leader',
    'this project (transaction-shard.ts)',
    SHARD,
    "'abort', participant, [this.#table.currentStateRecord(producerId)]",
    "'abort', participant, []",
  ),
  plant(
    'rejects-an-end-as-a-stale-leader',
    'this project (transaction-shard.ts)',
    SHARD,
    'records: [this.#table.currentStateRecord(transaction.producerId)]',
    'records: []',
  ),
  plant(
    'ends-the-next-transaction-with-a-late-request',
    'KAFKA-17754',
    SHARD,
    '    if (transaction.producerEpoch < producer.value.producerEpoch) {\n',
    '    if (transaction.producerEpoch < 0) {\n',
  ),
  plant(
    'ends-the-next-transaction-with-a-late-marker',
    'KAFKA-17754',
    PARTICIPANT,
    '    if (producerEpoch <= state.producerEpoch) return\n',
    '',
  ),
  plant(
    'answers-before-the-commit',
    'redpanda#3616',
    COORDINATOR,
    '    this.#respondWhenCommitted(leader, () => {\n      respond(response)\n',
    '    respond(response)\n    this.#respondWhenCommitted(leader, () => {\n',
  ),
  plant(
    'forgets-markers-when-the-leader-changes',
    'redpanda#6018',
    SHARD,
    "        for (const marker of markersOf({ producerId, producerEpoch }, 'commit', participants)) markers.push(marker)\n",
    '',
  ),
  plant(
    'forgets-unconfirmed-commits-in-a-failover',
    'redpanda#6018',
    SHARD,
    '      producer.expectConfirmations(value.commits)\n',
    '',
  ),
  plant(
    'rejects-a-retried-commit',
    'redpanda#3616',
    DECISIONS,
    'const isCommitted = producerEpoch === committedEpoch\n',
    'const isCommitted = false\n',
  ),
  plant(
    'does-not-fence-a-replaced-client',
    'this project (registered-producers.ts)',
    REGISTERED,
    '    if (transaction.producerEpoch < registration.firstEpoch) return fencedByNewClientError(transaction, transactionalId)\n',
    '',
  ),
  plant(
    'serves-v1-clients-as-a-stale-leader',
    'this project (transaction-v1-clients.ts)',
    COORDINATOR,
    '    if (needsLeadershipCheck && leader.isDeposed) return\n',
    '',
  ),
  plant(
    'forgets-earlier-participants',
    'redpanda#6018',
    JOINING,
    'distinctParticipants([...registration.joined, ...participants])',
    'distinctParticipants(participants)',
  ),
  plant(
    'joins-despite-an-unconfirmed-commit',
    'this project (joining.ts)',
    JOINING,
    'return producer.mustWaitFor(joined) ? concurrentTransactionsError(producer.transaction) : null',
    'return null',
  ),
  plant(
    'keeps-participants-for-the-next-transaction',
    'KAFKA-18227',
    DECISIONS,
    'registration: registration && withoutTransaction(registration) }',
    'registration }',
  ),
  plant(
    'gives-a-transactional-id-to-two-producers',
    'this project (decisions.ts)',
    DECISIONS,
    'records: [retired, created]',
    'records: [created, retired]',
  ),
]

/** Mutants that are detected quickly. */
export const QUICK_TRANSACTION_MUTANTS: readonly string[] = [
  'reports-abort-for-an-unconfirmed-commit',
  'ends-the-next-transaction-with-a-late-marker',
]
