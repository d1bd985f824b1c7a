/** Requests about several topics or partitions are answered one by one: an error of one leaves the others alone. */
import { KAFKA_ERRORS } from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { runBounded } from '../../runtime/run-bounded.ts'
import { errorMessageOf, kafkaErrorCode } from './error-codes.ts'

const CONCURRENCY_MAX = 32

/** Answers in the order of the items. @param refuse makes the answer of an item that failed. */
export async function answerEach<Item, Answer, Refusal>(
  items: readonly Item[],
  answer: (item: Item) => Answer | Promise<Answer>,
  refuse: (item: Item, error: StratalogError) => Refusal,
): Promise<(Answer | Refusal)[]> {
  const answers: (Answer | Refusal)[] = []
  await runBounded(items.entries(), CONCURRENCY_MAX, async ([index, item]) => {
    try {
      answers[index] = await answer(item)
    } catch (error) {
      if (!isStratalogError(error)) throw error
      answers[index] = refuse(item, error)
    }
  })
  return answers
}

export interface ErrorFields {
  readonly errorCode: number
  readonly errorMessage: string
}

/** The error of an administrative request. */
export function errorFields(error: StratalogError): ErrorFields {
  // The broker that is asked is stopping: clients look for another one that takes changes.
  const errorCode = error.code === 'SHUTTING_DOWN' ? KAFKA_ERRORS.NOT_CONTROLLER : kafkaErrorCode(error)
  return { errorCode, errorMessage: errorMessageOf(error) }
}

/** The answer, or the error alone for a caller without the right to the cluster that such a request needs. */
export async function unlessRefused<Answer>(answer: () => Answer | Promise<Answer>): Promise<Answer | ErrorFields> {
  try {
    return await answer()
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    return errorFields(error)
  }
}

/** For answers that repeat this error beside those of the items; no fields if the items have none of it. */
export function commonRefusal(items: readonly { readonly error: StratalogError | null }[]): Partial<ErrorFields> {
  const refused = items.find(({ error }) => isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED'))
  return refused === undefined ? {} : errorFields(refused.error!)
}

/** Of an item of an administrative request that was done. */
export const NO_ERROR: { readonly errorCode: number; readonly errorMessage: null } = {
  errorCode: KAFKA_ERRORS.NONE,
  errorMessage: null,
}

/** The answers of a service to all items; if it refuses the request as a whole, its error for each of them. */
export async function eachOrRefusal<Answer>(
  items: readonly unknown[],
  answer: () => Promise<readonly Answer[]>,
): Promise<readonly (Answer | StratalogError)[]> {
  try {
    return await answer()
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return items.map(() => error)
  }
}
