/** `stratalog/kafka/records`: re-exports `@stratalog/kafka/records`, the structures that Kafka stores in records. */
export * from '@stratalog/kafka/records'
