/** `stratalog/kafka`: re-exports `@stratalog/kafka`, the Kafka protocol messages. */
export * from '@stratalog/kafka'
