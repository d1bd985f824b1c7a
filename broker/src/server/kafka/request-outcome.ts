/** The outcome of a Kafka request. */
import type { Piece } from '../../runtime/socket-writer.ts'

/**
 * The pieces of a response, null for no response, or a reason to close the connection.
 * Closing logs a warning unless `isExpected` is set.
 */
export type RequestOutcome = readonly Piece[] | null | { readonly closeReason: string; readonly isExpected?: boolean }
