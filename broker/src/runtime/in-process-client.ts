/** The identity stored for a client that runs in the broker's process and therefore cannot outlive the broker. */

/** Used instead of `host:port`. */
export const IN_PROCESS_ADDRESS = 'this process'

/** Name of its principal. */
export const IN_PROCESS_USER = '<own program>'
