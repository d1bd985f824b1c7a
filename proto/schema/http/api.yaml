# The HTTP API, in OpenAPI 3.1. The other files in this directory hold its paths and schemas by area; proto/generate.mjs merges them
# into openapi.json and the types in src/generated/http-api.ts.
openapi: 3.1.0
info:
  title: Stratalog
  description: |
    Every broker serves this API for the whole cluster, on its client port.

    Offsets, sizes and times are integers below 2^53, which every JSON parser reads exactly. Names end in their unit: `AtMs` is a time in ms since
    1970, `Ms` a duration. Unknown values are null. Binary data is base64-encoded, in a field whose name ends in `Base64`.

    With `dryRun=true` a change is validated and described, but not applied. Unknown fields and parameters are rejected.
  license: { name: Apache-2.0, identifier: Apache-2.0 }
servers:
  - url: /
security:
  - {}
  - password: []
  - token: []
  - session: []
components:
  securitySchemes:
    password: { type: http, scheme: basic }
    token: { type: http, scheme: bearer }
    session: { type: apiKey, in: cookie, name: stratalog-session }
  responses:
    Error:
      description: The error and a hint for resolving it.
      content: { application/json: { schema: { $ref: "#/components/schemas/ErrorAnswer" } } }
  parameters:
    dryRun:
      {
        name: dryRun,
        in: query,
        description: Validate and describe the change without applying it.,
        schema: { type: boolean, default: false },
      }
    topic: { name: topic, in: path, required: true, schema: { type: string } }
    topicId:
      {
        name: topicId,
        in: query,
        description: The expected topic id. Nothing is deleted if the topic now has a different one.,
        schema: { type: string },
      }
    deletedTopicId:
      {
        name: topicId,
        in: query,
        description: Required if several deleted topics have this name.,
        schema: { type: string },
      }
    filter:
      {
        name: filter,
        in: query,
        description: "Such as `key=C-20* amount>500`; see searches.",
        schema: { type: string, maxLength: 1000, default: "" },
      }
    decode:
      name: decode
      in: query
      description: |
        Decodes keys and values that have a schema id. With `json` they are returned as JSON, whose numbers may exceed
        2^53. With `text` they are strings that contain that JSON.
      schema: { type: string, enum: [json, text] }
    key:
      name: key
      in: query
      description: The key as text, or as JSON if a schema is selected for it.
      schema: { type: string }
    keyBase64:
      name: keyBase64
      in: query
      description: The stored bytes of the key, instead of `key`.
      schema: { type: string }
    fromVersion:
      name: fromVersion
      in: query
      description: The first version to return.
      schema: { type: integer, minimum: 0, default: 0 }
    allowIncomplete:
      name: allowIncomplete
      in: query
      description: Returns what remains, instead of `OFFSET_OUT_OF_RANGE`, if records from `fromVersion` on may have been removed.
      schema: { type: boolean, default: false }
    historyLimit: { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
    ifMatch:
      name: if-match
      in: header
      description: Requires the key to have an entity tag or a version, such as `"17"`, or with `*` to be present. Only reads take a list.
      schema: { type: string }
    ifNoneMatch:
      name: if-none-match
      in: header
      description: With `*`, requires the key to be absent. Reads also take a list of entity tags.
      schema: { type: string }
    keySubject:
      name: keySubject
      in: query
      description: "Encodes the key with a version of this subject."
      schema: { type: string, minLength: 1, maxLength: 1000 }
    keyVersion:
      name: keyVersion
      in: query
      description: "The version of `keySubject`; defaults to the latest."
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    keySchemaId:
      name: keySchemaId
      in: query
      description: "Encodes the key with this schema."
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    keyMessage:
      name: keyMessage
      in: query
      description: "The key's Protobuf message; defaults to the first."
      schema: { type: string, minLength: 1, maxLength: 1000 }
    valueSubject:
      name: valueSubject
      in: query
      description: "Encodes the value with a version of this subject."
      schema: { type: string, minLength: 1, maxLength: 1000 }
    valueVersion:
      name: valueVersion
      in: query
      description: "The version of `valueSubject`; defaults to the latest."
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    valueSchemaId:
      name: valueSchemaId
      in: query
      description: "Encodes the value with this schema."
      schema: { type: integer, minimum: 1, maximum: 2147483647 }
    valueMessage:
      name: valueMessage
      in: query
      description: "The value's Protobuf message; defaults to the first."
      schema: { type: string, minLength: 1, maxLength: 1000 }
    partition: { name: partition, in: path, required: true, schema: { type: integer, minimum: 0 } }
    group: { name: group, in: path, required: true, schema: { type: string } }
    queue: { name: queue, in: path, required: true, schema: { type: string } }
    job:
      {
        name: job,
        in: path,
        required: true,
        description: The job handle that was returned when the job was taken.,
        schema: { type: string },
      }
    workers:
      {
        name: group,
        in: query,
        description: The worker group; defaults to the queue's name. Each group receives all jobs.,
        schema: { type: string },
      }
    brokerId: { name: brokerId, in: path, required: true, schema: { type: integer, minimum: 0 } }
schemas:
  ErrorAnswer:
    type: object
    required: [error]
    properties:
      error: { $ref: "#/components/schemas/ApiError" }
  ApiError:
    type: object
    required: [code, message, hint, retriable]
    properties:
      code: { type: string, description: "A name from the error reference, such as UNKNOWN_TOPIC_OR_PARTITION." }
      message: { type: string }
      hint: { type: string, description: How to resolve the error. }
      retriable: { type: boolean, description: Whether the same request may succeed later. }
      topic: { type: string }
      partition: { type: integer }
      details:
        {
          type: object,
          additionalProperties: { type: string },
          description: "Machine-readable details, such as `field` and `limit`.",
        }
  Place:
    description: The affected resource. Only the fields that apply are present.
    type: object
    properties:
      brokerId: { type: integer }
      topic: { type: string }
      partition: { type: integer }
      offset: { type: integer }
      group: { type: string }
      memberId: { type: string }
      transaction: { type: string, description: "As `PRODUCER:EPOCH`." }
