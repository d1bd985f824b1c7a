/** How stored state identifies a client in the broker's own process, which cannot outlive the broker. */

/** Takes the place of `host:port`. */
export const IN_PROCESS_ADDRESS = 'this process'

/** Name of its principal. */
export const IN_PROCESS_USER = '<own program>'
