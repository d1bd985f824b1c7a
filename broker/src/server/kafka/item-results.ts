/** Helpers for requests about several topics or partitions, in which each item succeeds or fails independently. */
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { isStratalogError, mapConcurrently, type StratalogError } from '@stratalog/proto'
import { errorMessageOf, kafkaErrorCode } from './error-codes.ts'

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
    try {
      return await handle(item)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return onError(item, error)
    }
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
  try {
    return await handle()
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return items.map(() => error)
  }
}
