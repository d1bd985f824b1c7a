/** Retries a registry request while the registry is unavailable. */
import { StratalogError } from '@stratalog/proto'
import { retrying, throwIfAborted } from '@stratalog/proto/waiting'
import type { RegistryCallOptions, RegistryRequest } from './transport.ts'

const TIMEOUT_MS_MAX = 2 ** 31 - 1

/**
 * A DELETE is sent only once. If it were repeated after a lost response, it would fail or delete another version.
 * @param attempt receives the remaining time.
 */
export async function retryRequest(
  { method }: RegistryRequest,
  { timeoutMs, signal }: RegistryCallOptions & { readonly timeoutMs: number },
  attempt: (timeoutMs: number) => Promise<string>,
): Promise<string> {
  if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > TIMEOUT_MS_MAX) {
    throw invalidRegistryOption('timeoutMs', timeoutMs, `an integer of 1..${TIMEOUT_MS_MAX}`)
  }
  const deadlineMs = performance.now() + timeoutMs
  const send = (): Promise<string> =>
    attempt(Math.max(1, Math.ceil(deadlineMs - performance.now()))).catch((error: unknown) => {
      throwIfAborted(signal)
      throw error
    })
  return await retrying(timeoutMs, signal, send, ({ retriable }) => retriable && method !== 'DELETE')
}

export function invalidRegistryOption(name: string, value: unknown, expected: string): StratalogError {
  const text = `option ${name} of the schema registry is ${String(value)}; it must be ${expected}`
  return new StratalogError('INVALID_CONFIG', text, { hint: `Set ${name} to ${expected}.`, metadata: { field: name } })
}
