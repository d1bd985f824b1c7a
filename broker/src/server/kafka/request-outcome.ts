/**
 * The outcome of a request: the buffers of a response, null for no response, or a reason to close the connection.
 * Closing logs a warning unless `isExpected` is set.
 */
export type RequestOutcome =
  readonly Uint8Array[] | null | { readonly closeReason: string; readonly isExpected?: boolean }
