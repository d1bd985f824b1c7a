/** `stratalog/producer`: re-exports `@stratalog/producer`. */
export * from '@stratalog/producer'
