paths:
  /v1/transactions:
    get:
      operationId: listTransactions
      summary: Lists transactions that have been open for a second or more, and committed ones that are not fully applied yet.
      description: After a coordinator change, an open transaction may be unlisted for up to 10 s.
      x-permissions: describe on the cluster
      responses: { "200": { $ref: TransactionList } }
  /v1/transactions/{producerId}/{producerEpoch}/abort:
    post:
      operationId: abortTransaction
      summary: Aborts a transaction on behalf of its producer, and discards its records.
      description: Aborting a transaction again is not an error. A committed transaction stays committed, and the request fails.
      x-permissions: alter on the cluster
      parameters:
        - {
            name: producerId,
            in: path,
            required: true,
            schema: { type: integer, minimum: 0, maximum: 9007199254740991 },
          }
        - { name: producerEpoch, in: path, required: true, schema: { type: integer, minimum: 0, maximum: 32766 } }
      responses: { "204": { description: The transaction is aborted. } }
schemas:
  TransactionList:
    type: object
    required: [transactions, errors]
    properties:
      transactions: { type: array, items: { $ref: Transaction }, description: The oldest first. }
      errors: { type: array, items: { $ref: ApiError }, description: Errors that may have left the list incomplete. }
  Transaction:
    type: object
    required: [producerId, producerEpoch, state, ageMs, partitions, groups]
    properties:
      producerId: { type: integer }
      producerEpoch: { type: integer }
      transactionalId: { type: string, description: That of a Kafka producer. }
      state:
        enum: [open, committing]
        description: "`committing` means that it is committed, but some partitions or groups have yet to apply it."
      ageMs: { type: integer, description: Time since it began or was committed. }
      partitions:
        type: array
        items: { $ref: TransactionPartition }
        description: The partitions in which it blocks read-committed consumers.
      groups: { type: array, items: { type: string }, description: The groups in which it has staged offsets or jobs. }
  TransactionPartition:
    type: object
    required: [topic, partition]
    properties:
      topic: { type: [string, "null"], description: Null if the topic was deleted. }
      partition: { type: integer }
