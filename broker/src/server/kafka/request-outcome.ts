/**
 * The outcome of a request: the buffers of a response, null for none, or a reason to close the connection. Expected
 * closes log no warning.
 */
export type RequestOutcome =
  | readonly Uint8Array[]
  | null
  | { readonly closeReason: string; readonly isExpected?: boolean }
