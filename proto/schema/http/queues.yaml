paths:
  /v1/queues/{queue}:
    get:
      operationId: describeQueue
      summary: How many jobs wait, are being worked on, and come again later.
      x-rights: describe on the topic and the group
      parameters: [{ $ref: queue }, { $ref: workers }]
      responses: { "200": { $ref: QueueState } }
    post:
      operationId: putJob
      summary: Puts a job. The whole body is the job, whatever it is.
      description: A queue that does not exist is created. The headers `traceparent` and `tracestate` are copied to the job.
      x-rights: write on the topic
      x-own-body: true
      parameters:
        - { $ref: queue }
        - { name: key, in: query, description: Jobs of a key go to the same partition., schema: { type: string } }
        - {
            name: priority,
            in: query,
            description: A queue that is created with the first job has priorities if that has one.,
            schema: { type: string, enum: [high, normal, low] },
          }
        - { name: delayMs, in: query, description: When to put it., schema: { type: integer, minimum: 0, default: 0 } }
        - {
            name: everyMs,
            in: query,
            description: Puts it again and again; 0 is once.,
            schema: { type: integer, minimum: 0, default: 0 },
          }
        - {
            name: cron,
            in: query,
            description: "Puts it again and again, such as `0 8 * * 1-5`.",
            schema: { type: string, default: "" },
          }
        - {
            name: timeZone,
            in: query,
            description: "For `cron`: such as Europe/Berlin; otherwise UTC.",
            schema: { type: string, default: "" },
          }
        - {
            name: id,
            in: query,
            description: "A job is dropped when one with its id was put in the last five minutes; one that is put later replaces the one that waits.",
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
      summary: Puts a job and waits for what its worker answers.
      description: The whole body is the job. After REQUEST_TIMED_OUT it is done all the same. JOB_FAILED has the reason of the worker.
      x-rights: write on the topic
      x-own-body: true
      parameters:
        - { $ref: queue }
        - { name: key, in: query, description: Jobs of a key go to the same partition., schema: { type: string } }
        - {
            name: timeoutMs,
            in: query,
            description: How long to wait for the answer.,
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
              description: "What the worker has answered: JSON if it uses our client. Empty if it answered nothing.",
              content: { application/octet-stream: { schema: { type: string, format: binary } } },
            },
        }
  /v1/queues/{queue}/delayed/{job}:
    delete:
      operationId: cancelJob
      summary: Takes back a job that was to be put later.
      x-rights: write on the topic
      parameters: [{ $ref: queue }, { $ref: job }]
      responses: { "200": { $ref: CancelAnswer } }
  /v1/queues/{queue}/take:
    post:
      operationId: takeJobs
      summary: Takes jobs. Each is locked for the caller until it is ended, or its lock is over.
      description: A queue that does not exist is created, if the user may create it.
      x-rights: read on the topic and the group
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
      summary: The next jobs, which stay where they are.
      x-rights: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: workers }
        - { name: count, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 10 } }
      responses: { "200": { $ref: JobList } }
    delete:
      operationId: purgeQueue
      summary: Drops all jobs that are there now, also those that somebody works on.
      x-rights: delete and read on the topic, read on the group
      parameters: [{ $ref: queue }, { $ref: workers }]
      responses: { "204": { description: They are gone. } }
  /v1/queues/{queue}/jobs/{job}:
    delete:
      operationId: endJob
      summary: The job is done, and never comes again.
      x-rights: read on the topic and the group
      parameters: [{ $ref: queue }, { $ref: job }, { $ref: workers }]
      responses: { "204": { description: It is done. } }
  /v1/queues/{queue}/jobs/{job}/retry:
    post:
      operationId: retryJob
      summary: Gives the job back, for anybody to take.
      x-rights: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: job }
        - { $ref: workers }
        - {
            name: delayMs,
            in: query,
            description: "When it may be taken again. Unless given: 1 s after the first attempt, and twice as long each time, up to a minute.",
            schema: { type: integer, minimum: 0, maximum: 86400000 },
          }
      requestBody: { $ref: JobFailure, required: false }
      responses: { "204": { description: It comes again. } }
  /v1/queues/{queue}/jobs/{job}/fail:
    post:
      operationId: failJob
      summary: Puts the job to the dead letters.
      x-rights: read on the topic and the group
      parameters:
        - { $ref: queue }
        - { $ref: job }
        - { $ref: workers }
        - { name: reason, in: query, schema: { type: string, maxLength: 4096, default: "" } }
      requestBody: { $ref: JobFailure, required: false }
      responses: { "204": { description: It is in the queue with `.dead` behind its name. } }
  /v1/queues/{queue}/jobs/{job}/extend:
    post:
      operationId: extendJob
      summary: Begins the lock of the job anew.
      x-rights: read on the topic and the group
      parameters: [{ $ref: queue }, { $ref: job }, { $ref: workers }]
      responses: { "204": { description: It is locked for as long as when it was taken. } }
  /v1/queues/{queue}/jobs/{job}/progress:
    post:
      operationId: reportProgress
      summary: Reports the progress of a job, and extends its lock.
      description: The body is any JSON value of at most 4,096 bytes. Requires feature level 3.
      x-rights: read on the topic and the group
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
      readyCount: { type: integer, description: Jobs that somebody could take now. }
      takenCount: { type: integer, description: Jobs that somebody works on. }
      delayedCount: { type: integer, description: Jobs that come again later. }
      scheduledCount: { type: integer, description: Jobs that are to be put later. }
      deadCount: { type: [integer, "null"], description: Jobs with the dead letters. Null for a queue that has none. }
      oldestAtMs: { type: [integer, "null"], description: When the oldest job that is not done was put. }
      waitingWorkerCount: { type: integer }
      controls: { $ref: QueueControls }
  PutAnswer:
    type: object
    required: [id]
    properties:
      id:
        { type: string, description: "Of the job: partition and offset. Of one that is put later: what takes it back." }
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
      cancelled: { type: boolean, description: "False when it is in the queue already, or never was." }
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
    required: [job, id, attempt, putAtMs]
    properties:
      job: { type: string, description: What the requests that end it name. Another attempt has another one. }
      id: { type: string, description: The same for each attempt. }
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
