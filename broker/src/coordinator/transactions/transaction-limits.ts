/** Validates transaction requests against their limits. Errors name the field, its value and the limit. */
import { StratalogError } from '@stratalog/proto'
import { TRANSACTION_EPOCH_MAX } from '@stratalog/proto/records'
import { atCapacity } from '../../runtime/capacities.ts'
import { checkGroupId } from '../consumer-groups/group-limits.ts'
import type { TransactionRecord } from './transaction-records.ts'
import type { InitRequest, RegisterRequest, TransactionConfig } from './transaction-requests.ts'
import type { Participant, TransactionId } from './transaction-types.ts'

/** The maximum number of producer ids in one request. */
export const INIT_COUNT_MAX = 100
/**
 * The maximum number of participants (partitions and groups) in a transaction. Together with the next two limits, it
 * keeps the transaction's stored state record below 1 MiB.
 */
export const PARTICIPANT_COUNT_MAX = 10_000
export const GROUP_COUNT_MAX = 500
const GROUP_ID_BYTES_MAX = 384 * 1024
const TRANSACTIONAL_ID_CHARS_MAX = 1000

/** The share of the limit that is evicted at once, because finding the longest-idle ids is slow. */
const EVICTED_SHARE = 0.01

export function checkInit(
  { count, timeoutMs }: InitRequest,
  { timeoutMaxMs }: TransactionConfig,
): StratalogError | null {
  if (!isWithin(count, 1, INIT_COUNT_MAX)) {
    return invalidRequest('count', `count is ${count}; it must be 1 to ${INIT_COUNT_MAX}`, INIT_COUNT_MAX)
  }
  if (timeoutMs === 0 || isWithin(timeoutMs, 1, timeoutMaxMs)) return null
  const text = `timeout_ms is ${timeoutMs}; it must be 1 to ${timeoutMaxMs}, or 0 for the default`
  const metadata = { field: 'timeout_ms', limit: String(timeoutMaxMs) }
  return new StratalogError('INVALID_TRANSACTION_TIMEOUT', text, { metadata })
}

/** See ProducerTable. */
interface EvictingTable {
  readonly size: number
  readonly freshIdCount: number
  evict(count: number, extraCount: number): readonly TransactionRecord[]
}

/**
 * Makes room for `count` more producers.
 * @returns the records that remove evicted producers. Errors: OVERLOADED, COORDINATOR_LOAD_IN_PROGRESS.
 */
export function makeRoom(
  table: EvictingTable,
  count: number,
  { producerCountMax }: TransactionConfig,
): readonly TransactionRecord[] | StratalogError {
  const { size, freshIdCount } = table
  if (count > freshIdCount) return allocatingIdsError()
  const excess = size + count - producerCountMax
  if (excess <= 0) return []
  const text = `this coordinator has ${size} transactional producers and ${count} more were requested; the limit is ${producerCountMax}`
  const metadata = { field: 'count', limit: String(producerCountMax) }
  const error = atCapacity('transactional-ids', new StratalogError('OVERLOADED', text, { metadata }))
  const evicted = table.evict(excess, Math.floor(producerCountMax * EVICTED_SHARE))
  return evicted.length === 0 ? error : evicted
}

export function allocatingIdsError(): StratalogError {
  return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', 'the coordinator is allocating producer ids')
}

/** Errors: INVALID_REQUEST, INVALID_TRANSACTION_TIMEOUT. */
export function checkRegisterRequest(
  { transactionalId, timeoutMs, known: previousIdentity }: RegisterRequest,
  { timeoutMaxMs }: TransactionConfig,
): StratalogError | null {
  const { length } = transactionalId
  if (length === 0 || length > TRANSACTIONAL_ID_CHARS_MAX) {
    const text = `transactional.id has ${length} characters; it must have 1 to ${TRANSACTIONAL_ID_CHARS_MAX}`
    return invalidRequest('transactional_id', text, TRANSACTIONAL_ID_CHARS_MAX)
  }
  if (!isWithin(timeoutMs, 1, timeoutMaxMs)) {
    const text = `transaction.timeout.ms is ${timeoutMs}; it must be 1 to ${timeoutMaxMs}`
    const metadata = { field: 'transaction_timeout_ms', limit: String(timeoutMaxMs) }
    return new StratalogError('INVALID_TRANSACTION_TIMEOUT', text, { metadata })
  }
  return previousIdentity === null ? null : checkTransaction(previousIdentity)
}

export function checkTransaction({ producerId, producerEpoch }: TransactionId): StratalogError | null {
  if (!isWithin(producerId, 0, Number.MAX_SAFE_INTEGER)) {
    return invalidRequest(
      'producer_id',
      `producer_id is ${producerId}; it must be 0 to 2^53 - 1`,
      Number.MAX_SAFE_INTEGER,
    )
  }
  if (isWithin(producerEpoch, 0, TRANSACTION_EPOCH_MAX)) return null
  const text = `producer_epoch is ${producerEpoch}; it must be 0 to ${TRANSACTION_EPOCH_MAX}`
  return invalidRequest('producer_epoch', text, TRANSACTION_EPOCH_MAX)
}

export function checkParticipants(participants: readonly Participant[]): StratalogError | null {
  if (participants.length > PARTICIPANT_COUNT_MAX) {
    const text = `a transaction has ${participants.length} partitions and groups; the limit is ${PARTICIPANT_COUNT_MAX}`
    return invalidRequest('partitions', text, PARTICIPANT_COUNT_MAX)
  }
  let groupCount = 0
  let idBytes = 0
  for (const participant of participants) {
    if (participant.kind !== 'group') continue
    const error = checkGroupId(participant.groupId)
    if (error !== null) return error
    groupCount++
    idBytes += Buffer.byteLength(participant.groupId)
  }
  if (idBytes > GROUP_ID_BYTES_MAX) {
    const text = `the group ids of a transaction have ${idBytes} bytes; the limit is ${GROUP_ID_BYTES_MAX}`
    return invalidRequest('group_ids', text, GROUP_ID_BYTES_MAX)
  }
  if (groupCount <= GROUP_COUNT_MAX) return null
  return invalidRequest(
    'group_ids',
    `a transaction has ${groupCount} groups; the limit is ${GROUP_COUNT_MAX}`,
    GROUP_COUNT_MAX,
  )
}

function isWithin(value: number, min: number, max: number): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max
}

function invalidRequest(field: string, text: string, limit: number): StratalogError {
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field, limit: String(limit) } })
}
