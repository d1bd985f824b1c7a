/** Helpers for requests about several topics or partitions, in which each item succeeds or fails independently. */

import { KAFKA_ERRORS } from '@stratalog/kafka'
import { isStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { coordinatorErrorCode, errorMessageOf, kafkaErrorCode } from './error-codes.ts'

const CONCURRENCY_MAX = 32

/**
 * Handles the items concurrently, and returns their results in item order.
 * @param onError builds the result of a failed item.
 */
export async function mapItemResults<Item, Result, Failure>(
  items: readonly Item[],
  handle: (item: Item) => Result | Promise<Result>,
  onError: (item: Item, error: StratalogError) => Failure,
): Promise<(Result | Failure)[]> {
  return await mapConcurrently(items, CONCURRENCY_MAX, async (item) => {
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

/** Handles the groups concurrently. The error of a group becomes its result. */
export function mapGroupResults<Result>(
  groupIds: readonly string[],
  handle: (groupId: string, index: number) => Promise<Result>,
): Promise<(Result | (ErrorFields & { readonly groupId: string }))[]> {
  const failed = (groupId: string) => (error: unknown) => ({ groupId, ...coordinatorErrorFields(error) })
  return Promise.all(groupIds.map((groupId, index) => handle(groupId, index).catch(failed(groupId))))
}

/** The error fields of an item, which has succeeded if `error` is null. */
export function outcomeFields(error: StratalogError | null): ErrorFields | typeof NO_ERROR {
  return error === null ? NO_ERROR : errorFields(error)
}
