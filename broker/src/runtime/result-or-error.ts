/** Converts errors to values, for responses with per-item results, and back. */
import { isStratalogError, type StratalogError } from '@stratalog/proto'

/** Returns the result, or the StratalogError that was thrown instead. Other errors are rethrown. */
export async function resultOrError<Result>(
  run: () => Promise<Result> | StratalogError,
): Promise<Result | StratalogError> {
  try {
    return await run()
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return error
  }
}

/** Returns the result, or throws it if it is an error. */
export function orThrow<Result>(result: Result | StratalogError): Result {
  if (isStratalogError(result)) throw result
  return result
}
