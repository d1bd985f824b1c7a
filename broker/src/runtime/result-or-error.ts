/** Converts errors to values, for responses with per-item results. */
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
