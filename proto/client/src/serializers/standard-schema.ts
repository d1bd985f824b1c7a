/** JSON that is checked by a Standard Schema validator, such as one of zod, valibot or ArkType. It needs no registry. */

import { joinFirst, shortText } from '@stratalog/proto'
import { parseWithBigints } from '@stratalog/proto/exact-json'
import { strictJsonText } from '@stratalog/proto/input-values'
import { withAbort } from '@stratalog/proto/waiting'
import { invalidOption } from '../option-check.ts'
import type { AsyncDeserializer, AsyncSerializer, Deserialize, Serialize } from '../serde.ts'

/** The part of version 1 of the Standard Schema interface that {@link json} uses. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly validate: (value: unknown) => StandardResult<Output> | Promise<StandardResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

type StandardResult<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly StandardIssue[] }

interface StandardIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** Returns the validator's output, or throws the reason why there is none. */
type Outcome<T> = () => T
type Check<T> = (text: string) => Outcome<T> | Promise<Outcome<T>>

/** An error message lists at most this many issues. */
const ISSUES_MAX = 3

/**
 * Plain JSON, validated when it is written and when it is read. A serializer validates the JSON form of the value, so it
 * writes only what a deserializer accepts. A deserializer returns the validator's output. Errors: INVALID_CONFIG.
 */
export function json<Input, Output>(schema: StandardSchema<Input, Output>): Serialize<Input> & Deserialize<Output> {
  const standard = schema?.['~standard']
  if (standard?.version !== 1 || typeof standard.validate !== 'function') {
    throw invalidOption('schema', typeof schema, 'a Standard Schema validator; for a JSON Schema use jsonSchema()')
  }
  const check: Check<Output> = (text) => {
    try {
      const result = standard.validate(parseWithBigints(text))
      return 'then' in result ? Promise.resolve(result).then(outcomeOf).catch(failure) : outcomeOf(result)
    } catch (error) {
      return failure(error)
    }
  }
  const checkNow = (text: string): Output => {
    const outcome = check(text)
    if (!(outcome instanceof Promise)) return outcome()
    throw new TypeError('an asynchronous validator cannot be called directly; pass it to a producer, consumer or queue')
  }
  return {
    serialize: (value) => {
      const text = strictJsonText(value, true)
      checkNow(text)
      return text
    },
    deserialize: (bytes) => checkNow(bytes.toString()),
    bindSerializer: () => validatingSerializer(check),
    bindDeserializer: () => validatingDeserializer(check),
  }
}

function validatingSerializer(check: Check<unknown>): AsyncSerializer<unknown> {
  return {
    serialize: (value) => {
      const text = strictJsonText(value, true)
      const textIfValid = (outcome: Outcome<unknown>): string => {
        outcome()
        return text
      }
      const outcome = check(text)
      if (!(outcome instanceof Promise)) return textIfValid(outcome)
      return { sizeBytes: Buffer.byteLength(text), finish: (signal) => withAbort(outcome, signal).then(textIfValid) }
    },
  }
}

function validatingDeserializer<T>(check: Check<T>): AsyncDeserializer<T> {
  return {
    load: (fields, _topic, signal) => {
      const outcomes = fields.map(({ bytes }) => check(bytes.toString()))
      const isComplete = outcomes.every((outcome): outcome is Outcome<T> => typeof outcome === 'function')
      return isComplete ? outcomes : withAbort(Promise.all(outcomes), signal)
    },
  }
}

function outcomeOf<T>(result: StandardResult<T>): Outcome<T> {
  if (!result.issues) return () => result.value
  const { issues } = result
  return failure(new TypeError(joinFirst(issues.map(issueText), ISSUES_MAX, '; '), { cause: issues }))
}

function failure(error: unknown): Outcome<never> {
  return () => {
    throw error
  }
}

function issueText({ message, path = [] }: StandardIssue): string {
  const steps = Array.from(path, (step) => (typeof step === 'object' ? step.key : step))
  const field = steps.map((step) => (typeof step === 'number' ? `[${step}]` : `.${String(step)}`)).join('')
  return shortText(field === '' ? message : `field ${field.replace(/^\./, '')}: ${message}`, 500)
}
