paths:
  /v1/queues/{queue}:
    get:
      operationId: describeQueue
      summary: The numbers of ready, taken and delayed jobs.
      x-permissions: describe on the topic and the group
      parameters: [{ $ref: queue }, { $ref: workers }]
      responses: { "200": { $ref: QueueState } }
    post:
      operationId: putJob
      summary: Enqueues a job. The raw request body is the job's value.
      description: A queue that does not exist is created. The headers `traceparent` and `tracestate` are copied to the job.
      x-permissions: write on the topic
      x-own-body: true
      parameters:
        - { $ref: queue }
        - {
            name: key,
            in: query,
            description: Jobs with the same key go to the same partition.,
            schema: { type: string },
          }
        - {
            name: priority,
            in: query,
            description: "If this job creates the queue, setting a priority creates it with priorities.",
            schema: { type: string, enum: [high, normal, low] },
          }
        - {
            name: delayMs,
            in: query,
            description: The delay before the job is enqueued.,
            schema: { type: integer, minimum: 0, default: 0 },
          }
        - {
            name: everyMs,
            in: query,
            description: The interval of a recurring job; 0 runs it once.,
            schema: { type: integer, minimum: 0, default: 0 },
          }
        - {
            name: cron,
            in: query,
            description: "The cron schedule of a recurring job, such as `0 8 * * 1-5`.",
            schema: { type: string, default: "" },
          }
        - {
            name: timeZone,
            in: query,
            description: "The time zone for `cron`, such as Europe/Berlin. Defaults to UTC.",
            schema: { type: string, default: "" },
          }
        - {
            name: id,
            in: query,
            description: A job is dropped if one with the same id was enqueued in the last five minutes. A delayed job replaces the waiting job with the same id.,
            schema: { type: string, maxLength: 255, default: "" },
          }
        - {
            name: header,
            in: query,
            description: "A header of the job, as `NAME=VALUE`. Repeat it for more.",
            schema: { type: array, items: { type: string } },
          }
        - {
            name: ttlMs,
            in: query,
            description: The job becomes a dead letter if no worker has received it within this time.,
            schema: { type: integer, minimum: 1 },
          }
        - {
            name: attempts,
            in: query,
            description: Replaces `queue.attempts` for this job.,
            schema: { type: integer, minimum: 1, maximum: 1000 },
          }
        - {
            name: backoffMs,
            in: query,
            description: The delay before the first retry. It doubles with each further attempt.,
            schema: { type: integer, minimum: 0, maximum: 86400000 },
          }
        - {
            name: backoffMaxMs,
            in: query,
            description: The upper limit of that delay.,
            schema: { type: integer, minimum: 0, maximum: 86400000 },
          }
      responses: { "200": { $ref: PutAnswer } }
  /v1/queues/{queue}/request:
    post:
      operationId: requestJob
      summary: Enqueues a job and waits for the worker's reply.
      description: The request body is the job's value. The job still runs after REQUEST_TIMED_OUT. JOB_FAILED carries the worker's reason.
      x-permissions: write on the topic
      x-own-body: true
      parameters:
        - { $ref: queue }
        - {
            name: key,
            in: query,
            description: Jobs with the same key go to the same partition.,
            schema: { type: string },
          }
        - {
            name: timeoutMs,
            in: query,
            description: How long to wait for the reply.,
            schema: { type: integer, minimum: 1, maximum: 3600000, default: 30000 },
          }
        - {
            name: header,
            in: query,
            description: "A header of the job, as `NAME=VALUE`. Repeat it for more.",
            schema: { type: array, items: { type: string } },
          }
        - {
            name: ttlMs,
            in: query,
            description: The job becomes a dead letter if no worker has received it within this time.,
            schema: { type: integer, minimum: 1 },
          }
      responses:
        {
          "200":
            {
              description: "The worker's reply, which is JSON if it uses the Stratalog client. Empty if the reply has no value.",
              content: { application/octet-stream: { schema: { type: string, format: binary } } },
            },
        }
  /v1/queues/{queue}/delayed/{job}:
    delete:
      operationId: cancelJob
      summary: Cancels a delayed job.
      x-permissions: write on the topic
      parameters: [{ $ref: queue }, { $ref: job }]
      responses: { "200": { $ref: CancelAnswer } }
  /v1/queues/{queue}/take:
    post:
      operationId: takeJobs
      summary: Takes jobs. Each is locked for the caller until it is settled or its lock expires.
      description: A queue that does not exist is created, if the user may create it.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: workers }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 1 } }
        - {
            name: waitMs,
            in: query,
            description: How long to wait for a job.,
            schema: { type: integer, minimum: 0, maximum: 300000, default: 0 },
          }
        - { name: lockMs, in: query, schema: { type: integer, minimum: 1000, maximum: 43200000, default: 30000 } }
      responses: { "200": { $ref: JobList } }
  /v1/queues/{queue}/jobs:
    get:
      operationId: peekJobs
      summary: Returns the next jobs without taking them.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: workers }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 10 } }
      responses: { "200": { $ref: JobList } }
    delete:
      operationId: purgeQueue
      summary: Drops all current jobs, including those that workers hold.
      x-permissions: delete and read on the topic, read on the group
      parameters: [{ $ref: queue }, { $ref: workers }]
      responses: { "204": { description: The jobs are dropped. } }
  /v1/queues/{queue}/jobs/{job}:
    delete:
      operationId: endJob
      summary: Acknowledges a job, so that it is not redelivered.
      x-permissions: read on the topic and the group
      parameters: [{ $ref: queue }, { $ref: job }, { $ref: workers }]
      responses: { "204": { description: The job is acknowledged. } }
  /v1/queues/{queue}/jobs/{job}/retry:
    post:
      operationId: retryJob
      summary: Releases a job for redelivery to any worker.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: job }
        - { $ref: workers }
        - {
            name: delayMs,
            in: query,
            description: "The delay before redelivery. Defaults to 1 s after the first attempt and doubles with each attempt, up to a minute.",
            schema: { type: integer, minimum: 0, maximum: 86400000 },
          }
      requestBody: { $ref: JobFailure, required: false }
      responses: { "204": { description: The job will be redelivered. } }
  /v1/queues/{queue}/jobs/{job}/fail:
    post:
      operationId: failJob
      summary: Moves a job to the dead-letter queue.
      x-permissions: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: job }
        - { $ref: workers }
        - { name: reason, in: query, schema: { type: string, maxLength: 4096, default: "" } }
      requestBody: { $ref: JobFailure, required: false }
      responses: { "204": { description: The job is in the queue with the suffix `.dead`. } }
  /v1/queues/{queue}/jobs/{job}/extend:
    post:
      operationId: extendJob
      summary: Renews the lock of a job.
      x-permissions: read on the topic and the group
      parameters: [{ $ref: queue }, { $ref: job }, { $ref: workers }]
      responses: { "204": { description: The lock is renewed for its original duration. } }
  /v1/queues/{queue}/jobs/{job}/progress:
    post:
      operationId: reportProgress
      summary: Reports the progress of a job, and extends its lock.
      description: The body is any JSON value of at most 4,096 bytes.
      x-permissions: read on the topic and the group
      x-own-body: true
      parameters: [{ $ref: queue }, { $ref: job }, { $ref: workers }]
      responses: { "204": { description: The progress is recorded. } }
schemas:
  JobFailure:
    type: object
    properties:
      error: { $ref: JobError }
  JobError:
    description: The handler's error, which is recorded in the dead letter. Longer texts are truncated.
    type: object
    properties:
      name: { type: string, description: Code or class name; 255 characters. }
      message: { type: string, description: "4,096 characters." }
      stack: { type: string, description: "8,192 characters." }
  QueueState:
    type: object
    required:
      - queue
      - group
      - readyCount
      - takenCount
      - delayedCount
      - scheduledCount
      - deadCount
      - oldestAtMs
      - waitingWorkerCount
      - controls
    properties:
      queue: { type: string }
      group: { type: string }
      readyCount: { type: integer, description: Jobs available to workers now. }
      takenCount: { type: integer, description: Jobs that workers hold. }
      delayedCount: { type: integer, description: Jobs waiting for redelivery. }
      scheduledCount: { type: integer, description: Delayed jobs that are not enqueued yet. }
      deadCount:
        type: [integer, "null"]
        description: Jobs in the dead-letter queue. Null if the queue has none, or the user may not describe it.
      oldestAtMs: { type: [integer, "null"], description: When the oldest unfinished job was enqueued. }
      waitingWorkerCount: { type: integer }
      controls: { $ref: QueueControls }
      largestKeys: { $ref: LargestKeys }
  LargestKeys:
    description: Present if the queue has fair order, and the user may read its records.
    type: object
    required: [keys, unreadCount]
    properties:
      keys: { type: array, items: { $ref: KeyBacklog }, description: The ten keys with the most ready jobs. }
      unreadCount: { type: integer, description: Ready jobs whose keys the coordinator has not read yet. }
  KeyBacklog:
    type: object
    required: [readyCount, takenCount]
    properties:
      key: { type: [string, "null"] }
      keyBase64: { type: string }
      readyCount: { type: integer }
      takenCount: { type: integer }
  PutAnswer:
    type: object
    required: [id]
    properties:
      id:
        {
          type: string,
          description: "The job's partition and offset or, for a delayed job, the id with which to cancel it.",
        }
      duplicate: { type: boolean, description: True if the job was dropped because its id is in use; else omitted. }
      warnings:
        {
          type: array,
          items: { type: string },
          description: Guarantees that the queue cannot give. Omitted if there are none.,
        }
  CancelAnswer:
    type: object
    required: [cancelled]
    properties:
      cancelled: { type: boolean, description: False if the job is already enqueued or is unknown. }
  JobList:
    type: object
    required: [jobs]
    properties:
      jobs: { type: array, items: { $ref: Job } }
      warnings:
        {
          type: array,
          items: { type: string },
          description: Guarantees that the queue cannot give. Omitted if there are none.,
        }
  Job:
    type: object
    required: [job, id, position, attempt, putAtMs]
    properties:
      job: { type: string, description: The handle with which to settle the job. It differs for each attempt. }
      id: { type: string, description: "The same for each attempt, among the dead letters, and after a redrive." }
      position: { type: string, description: "`PARTITION@OFFSET` of its record." }
      putId: { type: string, description: The id with which the job or its schedule was put. }
      attempt:
        { type: integer, description: "Deliveries that count against the limit of attempts; 0 before the first." }
      putAtMs: { type: [integer, "null"] }
      lockedUntilMs: { type: integer }
      key: { type: [string, "null"] }
      keyBase64: { type: string }
      value: { type: [string, "null"] }
      valueBase64: { type: string }
      headers: { type: array, items: { $ref: Header } }
