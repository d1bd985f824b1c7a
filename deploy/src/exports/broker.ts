/** `stratalog/broker`: re-exports `@stratalog/broker`, to run a broker in this process. */
export * from '@stratalog/broker'
