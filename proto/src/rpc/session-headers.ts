/** gRPC metadata with which a client keeps its open calls authenticated. */

/**
 * A random id that the client sends with every call. A re-authentication extends only the calls that carried its id.
 */
export const SESSION_HEADER = 'stratalog-session-id'
/** Marks a health check call as a re-authentication. */
export const REAUTHENTICATE_HEADER = 'stratalog-reauthenticate'
