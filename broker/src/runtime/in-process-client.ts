/** The identity stored for a client that runs in the broker's process and therefore cannot outlive the broker. */

/** The client's address, in place of `host:port`. */
export const IN_PROCESS_ADDRESS = 'this process'

/** The name of the client's principal. */
export const IN_PROCESS_USER = '<own program>'
