paths:
  /v1/queues/{queue}/schedules:
    get:
      operationId: listSchedules
      summary: The schedules of a queue, by id.
      description: "`DELETE /v1/queues/{queue}/delayed/{job}` removes one."
      x-permissions: read on the topic
      parameters:
        - { $ref: queue }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - {
            name: pageToken,
            in: query,
            description: "`nextPageToken` of the previous page.",
            schema: { type: string, default: "" },
          }
      responses: { "200": { $ref: DelayedJobList } }
  /v1/queues/{queue}/delayed:
    get:
      operationId: listDelayedJobs
      summary: The delayed jobs of a queue that run once, by id.
      x-permissions: read on the topic
      parameters:
        - { $ref: queue }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
        - {
            name: pageToken,
            in: query,
            description: "`nextPageToken` of the previous page.",
            schema: { type: string, default: "" },
          }
      responses: { "200": { $ref: DelayedJobList } }
  /v1/queues/{queue}/redrive:
    post:
      operationId: redriveJobs
      summary: Moves dead letters back to their queue, each for the group in which it failed.
      description: It moves as many as the queue has capacity for, and fails with QUEUE_FULL if that is none.
      x-permissions: write on the topic; read on the topic of its dead letters and on the group of that name
      parameters: [{ $ref: queue }]
      requestBody: { $ref: RedriveRequest }
      responses: { "200": { $ref: RedriveResult } }
schemas:
  DelayedJobList:
    type: object
    required: [jobs, nextPageToken]
    properties:
      jobs: { type: array, items: { $ref: DelayedJob } }
      nextPageToken:
        {
          type: [string, "null"],
          description: "Null on the last page. A page may have fewer jobs than requested, or none, although more follow.",
        }
  DelayedJob:
    description: A schedule, or a job that runs once and is not in its queue yet.
    type: object
    required: [id, runAtMs, everyMs, cron, timeZone, priority, owner, headers]
    properties:
      id: { type: string }
      runAtMs: { type: integer, description: The time of its next run. }
      everyMs: { type: [integer, "null"] }
      cron: { type: [string, "null"] }
      timeZone: { type: [string, "null"], description: "For `cron`; null is UTC." }
      priority: { type: string, enum: [high, normal, low] }
      owner:
        {
          type: [string, "null"],
          description: "The user whose permissions the runs of a schedule use. Shown to that user, and to users with describe on the cluster.",
        }
      key: { type: [string, "null"] }
      keyBase64: { type: string }
      value: { type: [string, "null"] }
      valueBase64: { type: string }
      headers: { type: array, items: { $ref: Header } }
  RedriveRequest:
    description: Either field, or neither for the oldest 1,000 dead letters.
    type: object
    properties:
      ids:
        {
          type: array,
          items: { type: string },
          description: "The ids of 1 to 1,000 dead letters. Those that do not exist are skipped.",
        }
      count: { type: integer, minimum: 1, maximum: 1000, description: The number of oldest dead letters to move. }
  RedriveResult:
    type: object
    required: [redrivenCount]
    properties:
      redrivenCount: { type: integer }
