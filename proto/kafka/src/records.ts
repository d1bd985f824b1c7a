/** Messages that Kafka stores in records: the consumer protocol, control records, and the coordinators' topics. */
export * from './generated/records.ts'
