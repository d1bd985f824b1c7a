/** Helpers for requests about several topics or partitions, in which each item succeeds or fails independently. */

import { EncodedOnce, KAFKA_ERRORS, MessageTooLargeError } from '@stratalog/kafka'
import { isStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { LoopSlices } from '../../runtime/loop-slices.ts'
import { withoutExcessRepetitions } from '../../runtime/repeated-entries.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { coordinatorErrorCode, errorMessageOf, kafkaErrorCode } from './error-codes.ts'

interface ResponseLimit {
  readonly responseBytesMax: number
}

const CONCURRENCY_MAX = 32
/** Higher, because each item may wait for its coordinator. */
const DISTINCT_CONCURRENCY_MAX = 256
/** The memory of a list entry in a response that is not encoded yet. */
const RESPONSE_ENTRY_BYTES = 128

/** Like `mapConcurrently`, but lets the event loop turn, which it does not while items complete without I/O. */
function mapInSlices<Item, Result>(
  items: readonly Item[],
  concurrency: number,
  handle: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const slices = new LoopSlices()
  let turn: Promise<void> | null = null
  return mapConcurrently(items, concurrency, async (item) => {
    turn = slices.take() ?? turn
    if (turn !== null) await turn
    return await handle(item)
  })
}

/**
 * Handles the items of a request whose results can be far larger than the items, and returns them in item order. A
 * repeated item is handled once, and its result is repeated only a few times.
 * Errors: MessageTooLargeError as soon as the results exceed the limit of the response.
 */
export function mapDistinct<Item, Result>(
  { responseBytesMax }: ResponseLimit,
  items: readonly Item[],
  handle: (item: Item) => Result | Promise<Result>,
): Promise<Result[]> {
  const entriesMax = Math.floor(responseBytesMax / RESPONSE_ENTRY_BYTES)
  let entryCount = 0
  const handleAndCount = async (item: Item): Promise<Result> => {
    const result = await handle(item)
    entryCount += entryCountOf(result)
    if (entryCount <= entriesMax) return result
    throw new MessageTooLargeError(`the response has more than ${entriesMax} list entries, which is the limit`)
  }
  const results = new Map<string, Promise<Result>>()
  return mapInSlices(withoutExcessRepetitions(items), DISTINCT_CONCURRENCY_MAX, ({ entry, key }) =>
    results.getOrInsertComputed(key, () => handleAndCount(entry)),
  )
}

/** Counts the structures in a message, except in lists that results share. */
function entryCountOf(value: unknown): number {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || value instanceof EncodedOnce) return 0
  let count = Array.isArray(value) ? 0 : 1
  for (const part of Object.values(value)) count += entryCountOf(part)
  return count
}

/**
 * Handles the items concurrently, and returns their results in item order.
 * @param onError builds the result of a failed item.
 */
export async function mapItemResults<Item, Result, Failure>(
  items: readonly Item[],
  handle: (item: Item) => Result | Promise<Result>,
  onError: (item: Item, error: StratalogError) => Failure,
): Promise<(Result | Failure)[]> {
  return await mapInSlices(items, CONCURRENCY_MAX, async (item) => {
    const result = await resultOrError(async () => await handle(item))
    return isStratalogError(result) ? onError(item, result) : result
  })
}

export interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string
}

/** Converts an error to the fields of an admin response. */
export function errorFields(error: StratalogError): ErrorFields {
  // This broker is stopping; NOT_CONTROLLER makes clients look for another broker that accepts changes.
  const errorCode = error.code === 'SHUTTING_DOWN' ? KAFKA_ERRORS.NOT_CONTROLLER : kafkaErrorCode(error)
  return { errorCode, errorMessage: errorMessageOf(error) }
}

/** Returns the response, or only the error fields if the caller lacks the required cluster permission. */
export async function orAuthorizationError<Result>(
  handle: () => Result | Promise<Result>,
): Promise<Result | ErrorFields> {
  try {
    return await handle()
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    return errorFields(error)
  }
}

/** Returns the top-level error fields if an item failed with CLUSTER_AUTHORIZATION_FAILED; otherwise no fields. */
export function topLevelError(items: readonly { readonly error: StratalogError | null }[]): Partial<ErrorFields> {
  const denied = items.find(({ error }) => isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED'))
  return denied === undefined ? {} : errorFields(denied.error!)
}

/** The error fields of a successful item in an admin response. */
export const NO_ERROR: { readonly errorCode: number; readonly errorMessage: null } = {
  errorCode: KAFKA_ERRORS.NONE,
  errorMessage: null,
}

/** Returns a service's results for all items. If the service rejects the whole request, each item gets that error. */
export async function resultsOrError<Result>(
  items: readonly unknown[],
  handle: () => Promise<readonly Result[]>,
): Promise<readonly (Result | StratalogError)[]> {
  const results = await resultOrError(handle)
  return isStratalogError(results) ? items.map(() => results) : results
}

export function coordinatorErrorFields(error: unknown): ErrorFields {
  return { errorCode: coordinatorErrorCode(error), errorMessage: errorMessageOf(error) }
}

/** Like {@link mapDistinct}, for groups or their ids. The error of a group becomes its result. */
export function mapGroupResults<Group extends string | { readonly groupId: string }, Result>(
  context: ResponseLimit,
  groups: readonly Group[],
  handle: (group: Group) => Promise<Result>,
): Promise<(Result | (ErrorFields & { readonly groupId: string }))[]> {
  return mapDistinct(context, groups, (group) => {
    const groupId = typeof group === 'string' ? group : group.groupId
    return handle(group).catch((error: unknown) => ({ groupId, ...coordinatorErrorFields(error) }))
  })
}

/** The error fields of an item, which has succeeded if `error` is null. */
export function outcomeFields(error: StratalogError | null): ErrorFields | typeof NO_ERROR {
  return error === null ? NO_ERROR : errorFields(error)
}
