/** `stratalog/proto`: re-exports `@stratalog/proto`: messages, errors and ids. */
export * from '@stratalog/proto'
