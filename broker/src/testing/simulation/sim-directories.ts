/** The paths in the data directory of every simulated broker. */
import { JOURNAL_FILE } from '@stratalog/proto/segment-files'

export const DATA_DIRECTORY = '/data'

/** The directory of the partition logs. */
export const TOPICS_DIRECTORY: string = `${DATA_DIRECTORY}/topics`

/** The directory of the metadata log replica. */
export const METADATA_DIRECTORY: string = `${DATA_DIRECTORY}/metadata`

export const JOURNAL_PATH: string = `${DATA_DIRECTORY}/${JOURNAL_FILE}`
