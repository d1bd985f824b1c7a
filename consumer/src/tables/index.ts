/** `@stratalog/consumer/tables`: the writer that keeps the Iceberg tables of topics current. */
export {}
