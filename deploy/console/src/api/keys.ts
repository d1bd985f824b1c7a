/** Requests for one key of a topic with a key index. */
import type { Record as ApiRecord, GetKeyParameters } from '@stratalog/proto/http-api'
import { ApiResponseError } from './client.ts'

/** How typed text becomes bytes. `schema` is JSON that the broker encodes. */
export const FORMATS = ['text', 'base64', 'schema'] as const
export type Format = (typeof FORMATS)[number]

export interface KeyTarget {
  readonly topic: string
  readonly key: string
  readonly format: Format
}

/** Unlike the offset, the entity tag differs in a topic that was created again. */
export type TaggedRecord = ApiRecord & { readonly etag: string }

export function keyParameters({ topic, key, format }: KeyTarget): GetKeyParameters {
  if (format === 'base64') return { topic, keyBase64: key }
  return format === 'text' ? { topic, key } : { topic, key, keySubject: `${topic}-key` }
}

/** Returns a rejection handler that turns one expected error into a result. */
export function onError<Result>(code: string, result: Result): (error: unknown) => Result {
  return (error) => {
    if (error instanceof ApiResponseError && error.error.code === code) return result
    throw error
  }
}
