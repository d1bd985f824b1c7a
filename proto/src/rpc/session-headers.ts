/** gRPC metadata with which a client keeps its open calls authenticated. */

/** On every call; chosen at random by the client. A re-authentication extends only the calls that carried its id. */
export const SESSION_HEADER = 'stratalog-session-id'
/** Makes a health check a re-authentication. */
export const REAUTHENTICATE_HEADER = 'stratalog-reauthenticate'
