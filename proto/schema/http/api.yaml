# The HTTP API, in the form of OpenAPI 3.1. The other files of this folder have its paths and schemas by area; proto/generate.mjs joins them
# to openapi.json and the types of http-api.d.ts.
openapi: 3.1.0
info:
  title: Stratalog
  description: |
    Every broker answers for the whole cluster, on the port of its other clients.

    Offsets, sizes and times are whole numbers below 2^53, which every JSON parser reads exactly. Names end in their unit: `AtMs` is a time in ms since
    1970, `Ms` a duration. What is unknown is null. Binary data comes in base64, in a field whose name ends in `Base64`.

    With `dryRun=true` a change is checked and described, and not made. Unknown fields and parameters are refused.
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
      description: What is wrong, and what to do about it.
      content: { application/json: { schema: { $ref: "#/components/schemas/ErrorAnswer" } } }
  parameters:
    dryRun:
      {
        name: dryRun,
        in: query,
        description: Check and describe the change without making it.,
        schema: { type: boolean, default: false },
      }
    topic: { name: topic, in: path, required: true, schema: { type: string } }
    topicId:
      {
        name: topicId,
        in: query,
        description: Nothing is deleted if the topic of this name has another id by now.,
        schema: { type: string },
      }
    filter:
      {
        name: filter,
        in: query,
        description: "Such as `key=C-20* amount>500`; see searches.",
        schema: { type: string, maxLength: 1000, default: "" },
      }
    partition: { name: partition, in: path, required: true, schema: { type: integer, minimum: 0 } }
    group: { name: group, in: path, required: true, schema: { type: string } }
    queue: { name: queue, in: path, required: true, schema: { type: string } }
    job: { name: job, in: path, required: true, description: As it came when it was taken., schema: { type: string } }
    workers:
      {
        name: group,
        in: query,
        description: "Who works on the queue: the queue's name unless given. Each group gets all jobs.",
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
      code: { type: string, description: "Of the table of errors, such as UNKNOWN_TOPIC_OR_PARTITION." }
      message: { type: string }
      hint: { type: string, description: What to do about it. }
      retriable: { type: boolean, description: Whether the same request may succeed later. }
      topic: { type: string }
      partition: { type: integer }
      details:
        {
          type: object,
          additionalProperties: { type: string },
          description: "For programs, such as `field` and `limit`.",
        }
  Place:
    description: What something is about. Only the fields that apply are there.
    type: object
    properties:
      brokerId: { type: integer }
      topic: { type: string }
      partition: { type: integer }
      offset: { type: integer }
      group: { type: string }
      memberId: { type: string }
