paths:
  /v1/topics/{topic}/key:
    get:
      operationId: getKey
      summary: The current record of a key, in a topic with `key.index=true`.
      description: The `etag` header identifies the key's version. An absent key gets status 404.
      x-permissions: read on the topic
      parameters:
        - { $ref: topic }
        - { $ref: key }
        - { $ref: keyBase64 }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: decode }
        - { $ref: ifMatch }
        - { $ref: ifNoneMatch }
      responses: { "200": { $ref: KeyRecord }, "304": { description: The version matches `if-none-match`. } }
    post:
      operationId: appendKey
      summary: Appends records to a key as one atomic batch, optionally with a condition.
      description: |
        The query names the key, or else every record does. If the condition does not hold, the status is 412. The
        `etag` header identifies the key's version after the request, unless the key is absent.
      x-permissions: write on the topic; with a condition also read
      x-own-body: true
      parameters:
        - { $ref: topic }
        - { $ref: key }
        - { $ref: keyBase64 }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: valueSubject }
        - { $ref: valueVersion }
        - { $ref: valueSchemaId }
        - { $ref: valueMessage }
        - { $ref: ifMatch }
        - { $ref: ifNoneMatch }
      requestBody: { $ref: KeyAppendRequest }
      responses: { "200": { $ref: KeyAppendResult } }
    delete:
      operationId: deleteKey
      summary: Appends a tombstone to a key, optionally with a condition.
      x-permissions: write on the topic; with a condition also read
      parameters:
        - { $ref: topic }
        - { $ref: key }
        - { $ref: keyBase64 }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: ifMatch }
        - { $ref: ifNoneMatch }
      responses: { "200": { $ref: KeyAppendResult } }
  /v1/topics/{topic}/key/lookup:
    post:
      operationId: getLongKey
      summary: The current record of a key that is too long for a URL.
      x-permissions: read on the topic
      parameters:
        - { $ref: topic }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: decode }
      requestBody: { $ref: KeyName }
      responses: { "200": { $ref: KeyRecord } }
  /v1/topics/{topic}/key/history:
    get:
      operationId: readKeyHistory
      summary: A page of a key's retained records, oldest first, with tombstones.
      x-permissions: read on the topic
      parameters:
        - { $ref: topic }
        - { $ref: key }
        - { $ref: keyBase64 }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: fromVersion }
        - { $ref: allowIncomplete }
        - { $ref: historyLimit }
        - { $ref: decode }
      responses: { "200": { $ref: KeyHistory } }
    post:
      operationId: readLongKeyHistory
      summary: A page of the history of a key that is too long for a URL.
      x-permissions: read on the topic
      parameters:
        - { $ref: topic }
        - { $ref: keySubject }
        - { $ref: keyVersion }
        - { $ref: keySchemaId }
        - { $ref: keyMessage }
        - { $ref: fromVersion }
        - { $ref: allowIncomplete }
        - { $ref: historyLimit }
        - { $ref: decode }
      requestBody: { $ref: KeyName }
      responses: { "200": { $ref: KeyHistory } }
  /v1/topics/{topic}/key-index:
    get:
      operationId: describeKeyIndex
      summary: The state of the key index at each partition's leader.
      x-permissions: describe on the topic
      parameters:
        - { $ref: topic }
      responses: { "200": { $ref: KeyIndex } }
schemas:
  KeyName:
    description: Exactly one field is required. They mean the same as the query parameters.
    type: object
    properties:
      key: { type: string }
      keyBase64: { type: string }
  KeyRecord:
    type: object
    required: [version, record]
    properties:
      version: { type: integer }
      record: { $ref: Record }
  KeyHistory:
    type: object
    required: [records, nextVersion, completeFrom]
    properties:
      records: { type: array, items: { $ref: Record }, description: A record's offset is its version. }
      nextVersion:
        type: [integer, "null"]
        description: The next `fromVersion`; null on the last page. Any page may be empty.
      completeFrom:
        type: integer
        description: Retention or compaction may have removed records below this version; 0 if the history is whole.
  KeyAppendRequest:
    type: object
    required: [records]
    properties:
      records: { type: array, items: { $ref: NewRecord }, minItems: 1, maxItems: 10000 }
  KeyAppendResult:
    type: object
    required: [version, partition, baseOffset, durability]
    properties:
      version: { type: [integer, "null"], description: Null if the last record is a tombstone. }
      partition: { type: integer }
      baseOffset: { type: integer, description: The offset of the first record. }
      durability: { enum: [memory, replicated, fsynced] }
  KeyIndex:
    type: object
    required: [partitions]
    properties:
      partitions: { type: array, items: { $ref: KeyIndexPartition } }
  KeyIndexPartition:
    type: object
    required: [partition, state, startOffset, indexedOffset, endOffset, detail]
    properties:
      partition: { type: integer }
      state: { enum: [ready, building, verifying, misplaced, failed, offline] }
      startOffset: { type: integer }
      indexedOffset: { type: integer, description: Records below this offset are indexed. }
      endOffset: { type: integer }
      detail: { type: string, description: The reason for the last three states; otherwise empty. }
