/** The data directories of every simulated broker. */

/** The directory of the partition logs. */
export const TOPICS_DIRECTORY = '/data/topics'

/** The directory of the metadata log replica. */
export const METADATA_DIRECTORY = '/data/metadata'
