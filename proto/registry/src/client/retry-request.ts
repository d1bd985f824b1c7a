/** Retries a registry request while the registry is unavailable. */
import { setTimeout as pause } from 'node:timers/promises'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { RegistryCallOptions, RegistryRequest } from './transport.ts'

const TIMEOUT_MS_MAX = 2 ** 31 - 1
const RETRY_DELAY_MS = { first: 25, max: 1000 }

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
  for (let delayMs = RETRY_DELAY_MS.first; ; delayMs = Math.min(2 * delayMs, RETRY_DELAY_MS.max)) {
    try {
      return await attempt(Math.max(1, Math.ceil(deadlineMs - performance.now())))
    } catch (error) {
      const isRetriable = method !== 'DELETE' && isStratalogError(error) && error.retriable
      if (!signal?.aborted && (!isRetriable || performance.now() + delayMs >= deadlineMs)) throw error
    }
    await pause(delayMs * (0.5 + Math.random() / 2), undefined, { signal }).catch(() => {
      const cause: unknown = signal?.reason
      throw isStratalogError(cause) ? cause : new StratalogError('CANCELLED', undefined, { cause })
    })
  }
}

export function invalidRegistryOption(name: string, value: unknown, expected: string): StratalogError {
  const text = `option ${name} of the schema registry is ${String(value)}; it must be ${expected}`
  return new StratalogError('INVALID_CONFIG', text, { hint: `Set ${name} to ${expected}.`, metadata: { field: name } })
}
