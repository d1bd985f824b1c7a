/** `stratalog/client`: re-exports `@stratalog/client`, to manage topics, groups and brokers. */
export * from '@stratalog/client'
