/** Kafka's embedded formats: the consumer protocol, control records, and the records of the coordinators' topics. */
export * from './generated/records.ts'
