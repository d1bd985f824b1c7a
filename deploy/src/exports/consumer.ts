/** `stratalog/consumer`: re-exports `@stratalog/consumer`. */
export * from '@stratalog/consumer'
