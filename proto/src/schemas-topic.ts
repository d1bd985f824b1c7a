/** The internal topic that stores the schema registry. Brokers write it, and offline readers read its files. */
export const SCHEMAS_TOPIC = '__stratalog_schemas'
