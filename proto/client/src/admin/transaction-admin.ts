/** Transaction administration: lists transactions that may block consumers, and aborts hanging ones. */
import {
  fromErrorDetail,
  type StratalogError,
  stratalog,
  type TopicPartition,
  TransactionsService,
} from '@stratalog/proto'
import { sendChange, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import type { TransactionId } from '../group-types.ts'
import type { CallOptions } from './admin-types.ts'

const { TransactionState: State } = stratalog.v1

export interface TransactionDescription extends TransactionId {
  /** `committing` means that the transaction is committed, but some partitions or groups have yet to apply it. */
  readonly state: 'open' | 'committing'
  /** Time since the transaction began or, in the state `committing`, since it was committed. */
  readonly ageMs: number
  /** The partitions in which it blocks read-committed consumers. */
  readonly partitions: readonly TopicPartition[]
  /** The groups that are participants of the transaction. */
  readonly groupIds: readonly string[]
}

export interface TransactionList {
  /** The oldest first. */
  readonly transactions: readonly TransactionDescription[]
  /** Errors that may have left the list incomplete. */
  readonly errors: readonly StratalogError[]
}

export class TransactionAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /** Lists transactions that have been open for a second or more, and committed ones that are not fully applied yet. */
  async list(options: CallOptions = {}): Promise<TransactionList> {
    const { transactions, errors } = await sendRequest(this.#client, TransactionsService.list, {}, options)
    return {
      transactions: transactions.map(toDescription).sort((a, b) => b.ageMs - a.ageMs),
      errors: errors.map((error) => fromErrorDetail(error)),
    }
  }

  /**
   * Aborts a transaction on behalf of its producer. Idempotent. Errors: UNKNOWN_PRODUCER_ID; INVALID_TXN_STATE if it is
   * committed.
   */
  async abort({ producerId, producerEpoch }: TransactionId, options: CallOptions = {}): Promise<void> {
    await sendChange(this.#client, TransactionsService.abort, { transaction: { producerId, producerEpoch } }, options)
  }
}

function toDescription(listing: stratalog.v1.TransactionListing): TransactionDescription {
  const { transaction, state, ageMs, partitions, groupIds } = listing
  return {
    producerId: transaction?.producerId ?? 0,
    producerEpoch: transaction?.producerEpoch ?? 0,
    state: state === State.TRANSACTION_STATE_COMMITTING ? 'committing' : 'open',
    ageMs,
    partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
    groupIds,
  }
}
