/** The concurrency limit for the requests of a backup, restore or import. */

/** Maximum number of concurrent group, topic or queue requests. */
export const REQUESTS_IN_FLIGHT_MAX = 8
