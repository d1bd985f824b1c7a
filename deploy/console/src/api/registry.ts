/** Requests to the schema registry API, which every broker serves next to its own. */
import { callPath } from './client.ts'
import { type Source, useSource } from './source.ts'

export interface SchemaReference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

export interface Schema {
  /** Absent for Avro. */
  readonly schemaType?: string
  readonly schema: string
  readonly references?: readonly SchemaReference[]
}

export interface SubjectVersion extends Schema {
  readonly subject: string
  readonly version: number
  readonly id: number
}

/** Schemas change rarely, and a list needs two requests per subject. */
const POLL_INTERVAL_MS = 30_000

/** Errors: ApiResponseError, whose code is the registry's `error_code`; UnreachableError. */
export function callRegistry<Response>(method: string, path: string, body?: object): Promise<Response> {
  return callPath({ method, path }, body === undefined ? null : JSON.stringify(body)) as Promise<Response>
}

export function useRegistry<Response>(path: string): Source<Response> {
  return useSource(`registry ${path}`, () => callRegistry<Response>('GET', path), POLL_INTERVAL_MS)
}

export function subjectPath(subject: string): string {
  return `subjects/${encodeURIComponent(subject)}`
}

/** @param subject null for the whole registry. */
export function configPath(subject: string | null): string {
  return subject === null ? 'config' : `config/${encodeURIComponent(subject)}`
}

/** Returns the compatibility level in effect; null while it is unknown. */
export function useCompatibility(subject: string | null): string | null {
  const source = useRegistry<{ compatibilityLevel: string }>(`${configPath(subject)}?defaultToGlobal=true`)
  return source.data.value?.compatibilityLevel ?? null
}

export function useSubjectsWithPrefix(prefix: string): Source<readonly string[]> {
  return useRegistry(`subjects?subjectPrefix=${encodeURIComponent(prefix)}`)
}

/** Returns which parts of a topic's records have a subject; null until that is known. */
export function useEncodedParts(topic: string): readonly ('key' | 'value')[] | null {
  const subjects = useSubjectsWithPrefix(`${topic}-`).data.value
  return subjects && (['key', 'value'] as const).filter((part) => subjects.includes(`${topic}-${part}`))
}
