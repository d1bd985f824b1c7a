/**
 * The broker-to-broker requests for transactions, with JSON bodies. Brokers forward client requests to the coordinator.
 * The coordinator sends outcomes to the participants (partitions and groups). Participants query the coordinator about
 * transactions that stay open.
 */
import * as v from '@badrap/valita'
import { ERRORS, type ErrorName, StratalogError } from '@stratalog/proto'
import type {
  AddParticipantsRequest,
  EndRequest,
  EndResponse,
  InitRequest,
  OutcomeQuery,
  TransactionSummary,
  TranslateRequest,
  Translation,
  Verdict,
} from '../../coordinator/transactions/transaction-requests.ts'
import type { Marker, Participant, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'

const TIMEOUT_MS = 5000
const MARKERS_TIMEOUT_MS = 15_000

const nonNegativeInteger = wholeNumber(0)
const outcome = v.union(v.literal('commit'), v.literal('abort'))
const transaction: v.Type<TransactionId> = v.object({
  producerId: nonNegativeInteger,
  producerEpoch: nonNegativeInteger,
})
const participant: v.Type<Participant> = v.union(
  v.object({ kind: v.literal('partition'), topicId: v.string(), partition: nonNegativeInteger }),
  v.object({ kind: v.literal('group'), groupId: v.string() }),
)
const marker: v.Type<Marker> = v.object({
  producerId: nonNegativeInteger,
  producerEpoch: nonNegativeInteger,
  outcome,
  participant,
})

/** An error code that this release does not know becomes UNKNOWN_SERVER_ERROR, with its original message. */
const error: v.Type<StratalogError> = v
  .object({ code: v.string(), message: v.string() })
  .map(
    ({ code, message }) => new StratalogError(code in ERRORS ? (code as ErrorName) : 'UNKNOWN_SERVER_ERROR', message),
  )

/** Copies the fields explicitly, because JSON.stringify omits an error's message. */
function toJson(failure: StratalogError): { readonly code: string; readonly message: string } {
  return { code: failure.code, message: failure.message }
}

/** A result or an error for each item, in request order. */
export type Results<Result> = readonly (Result | StratalogError)[]

function resultsCodec<Result>(answer: v.Type<Result>): PeerRequestType<never, Results<Result>>['response'] {
  const either = v.union(
    v.object({ error }).map((failed) => failed.error),
    v.object({ answer }).map((done) => done.answer),
  )
  const codec = jsonBody(v.array(either) as v.Type<Results<Result>>)
  return {
    encode: (all) => {
      const rows = all.map((each) => (each instanceof StratalogError ? { error: toJson(each) } : { answer: each }))
      return Buffer.from(JSON.stringify(rows))
    },
    decode: codec.decode,
  }
}

/** Creates `count` transactional producers, and returns the id and epoch of each. */
export const INIT_TRANSACTIONS: PeerRequestType<InitRequest, readonly TransactionId[]> = {
  kind: 'init-transactions',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<InitRequest>(
    v.object({ principal: v.string(), count: nonNegativeInteger, timeoutMs: nonNegativeInteger }),
  ),
  response: jsonBody<readonly TransactionId[]>(v.array(transaction)),
}

interface EncodedEndResult {
  readonly error: { readonly code: string; readonly message: string } | null
  readonly next: TransactionId | null
}

const endResult: v.Type<EndResponse> = v.object({ error: error.nullable(), next: transaction.nullable() })

/** Commits or aborts transactions. The response is sent once the decisions are committed to the coordinator's log. */
export const END_TRANSACTIONS: PeerRequestType<readonly EndRequest[], Results<EndResponse>> = {
  kind: 'end-transactions',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<readonly EndRequest[]>(
    v.array(
      v.object({
        transaction,
        principal: v.string(),
        outcome,
        participants: list(participant),
        mayLackRecords: v.boolean().optional(),
      }),
    ),
  ),
  response: {
    encode: (results) => {
      const encoded = results.map((each): EncodedEndResult | StratalogError => {
        return each instanceof StratalogError ? each : { error: each.error && toJson(each.error), next: each.next }
      })
      return resultsCodec<EncodedEndResult>(v.unknown() as never).encode(encoded)
    },
    decode: resultsCodec(endResult).decode,
  },
}

/** Adds participants to transactions. A result of true means that all participants of that item have joined. */
export const JOIN_TRANSACTIONS: PeerRequestType<readonly AddParticipantsRequest[], Results<true>> = {
  kind: 'join-transactions',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<readonly AddParticipantsRequest[]>(
    v.array(v.object({ transactionalId: v.string(), transaction, participants: list(participant) })),
  ),
  response: resultsCodec<true>(v.literal(true)),
}

/**
 * Translates the transaction ids of pre-KIP-890 clients, which keep one epoch for all transactions, to internal ids.
 */
export const TRANSLATE_TRANSACTIONS: PeerRequestType<readonly TranslateRequest[], Results<Translation>> = {
  kind: 'translate-transactions',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<readonly TranslateRequest[]>(
    v.array(v.object({ transactionalId: v.string(), transaction, participant, baseSequence: nonNegativeInteger })),
  ),
  response: resultsCodec(v.object({ transaction, firstSequence: nonNegativeInteger }) as v.Type<Translation>),
}

export interface WriteMarkersRequest {
  /** The coordinator's term. */
  readonly coordinatorEpoch: number
  readonly markers: readonly Marker[]
}

/**
 * Asks the broker that leads the partitions or coordinates the groups to write transaction markers. A result of true
 * means that the marker is written, by this request or an earlier one.
 */
export const WRITE_MARKERS: PeerRequestType<WriteMarkersRequest, Results<true>> = {
  kind: 'write-markers',
  timeoutMs: MARKERS_TIMEOUT_MS,
  request: jsonBody<WriteMarkersRequest>(v.object({ coordinatorEpoch: nonNegativeInteger, markers: list(marker) })),
  response: resultsCodec<true>(v.literal(true)),
}

const verdict: v.Type<Verdict> = v.union(
  v.object({ kind: v.literal('open'), timeLeftMs: v.number() }),
  v.object({ kind: v.literal('ended'), marker }),
)

/** Asks a transaction coordinator for the outcomes of transactions that have been open for long. */
export const QUERY_OUTCOMES: PeerRequestType<readonly OutcomeQuery[], Results<Verdict>> = {
  kind: 'ask-outcomes',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody<readonly OutcomeQuery[]>(
    v.array(v.object({ transaction, participant, ageMs: v.number(), isAbandoned: v.boolean() })),
  ),
  response: resultsCodec(verdict),
}

/** Lists the transactions that a broker coordinates. */
export const LIST_TRANSACTIONS: PeerRequestType<null, readonly TransactionSummary[]> = {
  kind: 'list-transactions',
  timeoutMs: TIMEOUT_MS,
  request: EMPTY_BODY,
  response: jsonBody<readonly TransactionSummary[]>(
    v.array(
      v.object({
        transaction,
        transactionalId: v.string().optional(),
        state: v.union(v.literal('open'), v.literal('committing')),
        ageMs: v.number(),
        participants: list(participant),
      }),
    ),
  ),
}

/** Forwards an operator's abort to the transaction's coordinator. */
export const ABORT_TRANSACTION: PeerRequestType<TransactionId, null> = {
  kind: 'abort-transaction',
  timeoutMs: TIMEOUT_MS,
  request: jsonBody(transaction),
  response: EMPTY_BODY,
}
