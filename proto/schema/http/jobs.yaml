paths:
  /v1/queues/{queue}/entries:
    get:
      operationId: listJobs
      summary: Lists the unfinished jobs of a group, by partition and offset.
      description: A page may have fewer jobs than `count`, or none, although more follow.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: workers }
        - { name: state, in: query, schema: { type: string, enum: [ready, taken, delayed] } }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - {
            name: pageToken,
            in: query,
            description: The `nextPageToken` of the previous page.,
            schema: { type: string, default: "" },
          }
      responses: { "200": { $ref: JobEntryPage } }
  /v1/queues/{queue}/entries/{id}:
    get:
      operationId: getJob
      summary: Returns an unfinished job, a delayed job or a schedule.
      description: A job that is finished or unknown is RESOURCE_NOT_FOUND.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - {
            name: id,
            in: path,
            required: true,
            description: "`PARTITION@OFFSET`, or the id with which the job was put.",
            schema: { type: string },
          }
        - { $ref: workers }
      responses: { "200": { $ref: FoundJob } }
    delete:
      operationId: removeJob
      summary: Finishes a job for a group without a dead letter. A worker that holds it loses its lock.
      description: The id of a delayed job or a schedule cancels it for all groups, which also requires Write on the topic.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - {
            name: id,
            in: path,
            required: true,
            description: "`PARTITION@OFFSET`, or the id with which the job was put.",
            schema: { type: string },
          }
        - { $ref: workers }
      responses: { "200": { $ref: JobRemoval } }
schemas:
  JobEntryPage:
    type: object
    required: [jobs, nextPageToken]
    properties:
      jobs: { type: array, items: { $ref: JobEntry } }
      nextPageToken: { type: [string, "null"], description: Null on the last page. }
  JobEntry:
    type: object
    required: [id, position, state, attempt, putAtMs]
    properties:
      id: { type: string, description: See Job. }
      position: { type: string, description: "`PARTITION@OFFSET` of its record." }
      putId: { type: string, description: The id with which the job or its schedule was put. }
      state: { type: string, enum: [ready, taken, delayed], description: "`delayed`: it waits for its retry backoff." }
      attempt:
        { type: integer, description: "Deliveries that count against the limit of attempts; 0 before the first." }
      putAtMs: { type: [integer, "null"] }
      lockedUntilMs: { type: integer }
      retryAtMs: { type: integer }
      progress:
        {
          type: [object, array, string, number, boolean, "null"],
          description: The last value that its current worker reported.,
        }
      lastError: { type: string, description: The error message of its last failed attempt. }
      key: { type: [string, "null"] }
      keyBase64: { type: string }
      value: { type: [string, "null"] }
      valueBase64: { type: string }
      headers: { type: array, items: { $ref: Header } }
  FoundJob:
    description: Exactly one field is set.
    type: object
    properties:
      job: { $ref: JobEntry }
      delayed: { $ref: DelayedJob }
  JobRemoval:
    type: object
    required: [removed]
    properties:
      removed: { type: boolean, description: False for a job that is finished or unknown. }
