paths:
  /v1/queues:
    get:
      operationId: listQueues
      summary: All queues with the job counts of their groups.
      description: Dead-letter topics are not listed.
      x-permissions: Topics and groups without describe are left out.
      responses: { "200": { $ref: QueueList } }
  /v1/queues/{queue}/controls:
    patch:
      operationId: alterQueue
      summary: Pauses or resumes a group, or changes its rate limit or its bindings.
      description: Omitted fields keep their values. A request with `bindings` creates the queue if it does not exist.
      x-permissions: read on the topic and the group
      parameters: [{ $ref: queue }, { $ref: workers }]
      requestBody: { $ref: QueueControlsChange }
      responses: { "200": { $ref: QueueControls } }
schemas:
  QueueList:
    type: object
    required: [queues, errors]
    properties:
      queues: { type: array, items: { $ref: QueueSummary } }
      errors: { type: array, items: { $ref: ApiError }, description: Why groups may be missing. }
  QueueSummary:
    type: object
    required: [queue, partitionCount, byKey, fair, priorities, scheduledCount, deadCount, groups]
    properties:
      queue: { type: string }
      partitionCount: { type: integer }
      byKey: { type: boolean, description: Whether a job waits for the earlier jobs of its key. }
      fair: { type: boolean, description: Whether the keys take turns. }
      priorities: { type: boolean }
      scheduledCount: { type: [integer, "null"], description: Delayed jobs and schedules. }
      deadCount:
        { type: [integer, "null"], description: Dead letters. Also null if the queue has no dead-letter topic. }
      groups: { type: array, items: { $ref: QueueGroupSummary } }
  QueueGroupSummary:
    description: See QueueState. Counts are null while the coordinator or the leader of a partition is unavailable.
    type: object
    required: [group, readyCount, takenCount, delayedCount, oldestAtMs, waitingWorkerCount, paused]
    properties:
      group: { type: string }
      readyCount: { type: [integer, "null"] }
      takenCount: { type: [integer, "null"] }
      delayedCount: { type: [integer, "null"] }
      oldestAtMs: { type: [integer, "null"] }
      waitingWorkerCount: { type: [integer, "null"] }
      paused: { type: boolean }
  QueueControls:
    type: object
    required: [paused, rateLimit, bindings]
    properties:
      paused: { type: boolean, description: Workers receive no jobs; those that they hold can be finished. }
      rateLimit: { anyOf: [{ $ref: RateLimit }, { type: "null" }] }
      bindings:
        type: array
        items: { $ref: Binding }
        description: The group receives only jobs that match at least one; without any, all jobs.
  QueueControlsChange:
    type: object
    properties:
      paused: { type: boolean }
      rateLimit: { anyOf: [{ $ref: RateLimit }, { type: "null" }], description: Null removes the limit. }
      bindings: { type: array, items: { $ref: Binding }, description: Replaces all bindings; at most 100. }
  RateLimit:
    description: At most `max` deliveries in any period, to all workers of the group together.
    type: object
    required: [max, periodMs]
    properties:
      max: { type: integer, minimum: 1, maximum: 1000000000 }
      periodMs: { type: integer, minimum: 1, maximum: 86400000 }
  Binding:
    description: A job matches if its key and all listed headers do.
    type: object
    properties:
      key:
        type: string
        description: "Words separated by dots, where `*` matches one word and `#` any number of words. Omitted: any key."
      headers:
        type: object
        additionalProperties: { type: [string, "null"] }
        description: Headers that the job must have, with these values. Null matches any value.
