paths:
  /v1/groups:
    get:
      operationId: listGroups
      summary: All consumer groups and queue groups with their lag.
      x-permissions: Groups without describe are left out.
      responses: { "200": { $ref: GroupList } }
  /v1/groups/{group}:
    get:
      operationId: describeGroup
      summary: Members, partitions and lag of a group, and why it makes no progress.
      x-permissions: describe on the group and its topics
      parameters: [{ $ref: group }]
      responses: { "200": { $ref: GroupDetails } }
    delete:
      operationId: deleteGroup
      summary: Deletes a group without members.
      x-permissions: delete on the group
      parameters: [{ $ref: group }]
      responses: { "204": { description: The group is deleted. } }
  /v1/groups/{group}/offsets:
    patch:
      operationId: resetOffsets
      summary: Changes the committed offsets of a group without members.
      x-permissions: read on the group and the topics
      parameters: [{ $ref: group }, { $ref: dryRun }]
      requestBody: { $ref: ResetRequest }
      responses: { "200": { $ref: ResetAnswer } }
    delete:
      operationId: deleteOffsets
      summary: Deletes the committed offsets of a topic.
      x-permissions: delete on the group, read on the topic
      parameters:
        - { $ref: group }
        - { name: topic, in: query, required: true, schema: { type: string } }
        - {
            name: partition,
            in: query,
            description: Defaults to all partitions.,
            schema: { type: integer, minimum: 0 },
          }
      responses: { "204": { description: The offsets are deleted. } }
schemas:
  GroupList:
    type: object
    required: [groups, errors]
    properties:
      groups: { type: array, items: { $ref: Group } }
      errors: { type: array, items: { $ref: ApiError }, description: Why groups may be missing. }
  Group:
    type: object
    required: [group, state, memberCount, topics, queues, lagRecords, lagMs, stall, emptySinceAtMs]
    properties:
      group: { type: string }
      state: { enum: [empty, reconciling, stable] }
      memberCount: { type: integer, description: "Members, or the workers of a queue group." }
      topics: { type: array, items: { type: string } }
      queues:
        type: array
        items: { type: string }
        description: The queues that the group works on; empty for a consumer group. A queue group's lag is its number of unfinished jobs.
      lagRecords: { type: [integer, "null"] }
      lagMs: { type: [integer, "null"] }
      stall: { anyOf: [{ $ref: Stall }, { type: "null" }], description: "The longest stall, if the group is stuck." }
      emptySinceAtMs: { type: [integer, "null"] }
  Stall:
    description: A record that a group has not passed for a long time.
    type: object
    required: [cause, isStuck, memberId, topic, partition, offset, sinceAtMs]
    properties:
      cause:
        enum: [record, no-progress, transaction]
        description: A member is processing it; nothing was committed for 10 minutes; or an open transaction hides it.
      isStuck: { type: boolean, description: False for the first minute in which a member is processing it. }
      transaction: { type: string, description: "As `PRODUCER:EPOCH`." }
      memberId: { type: string, description: Empty unless a member is processing it. }
      topic: { type: string }
      partition: { type: integer }
      offset: { type: integer }
      sinceAtMs: { type: integer }
  GroupDetails:
    type: object
    required:
      [
        group,
        state,
        coordinatorId,
        groupEpoch,
        assignor,
        members,
        queues,
        workerCount,
        partitions,
        stalls,
        reasons,
        rights,
      ]
    properties:
      group: { type: string }
      state: { enum: [empty, reconciling, stable] }
      coordinatorId: { type: [integer, "null"] }
      groupEpoch: { type: integer }
      assignor: { type: string }
      members: { type: array, items: { $ref: GroupMember } }
      queues: { type: array, items: { type: string }, description: As in Group. }
      workerCount: { type: integer, description: "Connected workers of a queue group, which has no `members`." }
      partitions: { type: array, items: { $ref: GroupPartition } }
      stalls: { type: array, items: { $ref: Stall } }
      rights: { type: array, items: { enum: [read, delete] }, description: The caller's permissions on the group. }
      reasons:
        { type: array, items: { type: string }, description: Why the group or a partition of it makes no progress. }
      settings:
        type: object
        additionalProperties: { type: string }
        description: The settings that were set for the group. Absent if there are none, or without DescribeConfigs on the group.
  GroupMember:
    type: object
    required: [memberId, instanceId, clientId, address, silentMs]
    properties:
      memberId: { type: string }
      instanceId: { type: string }
      clientId: { type: string }
      address: { type: string }
      silentMs: { type: integer, description: Time since the member's last heartbeat. }
  GroupPartition:
    type: object
    required:
      [topic, partition, ownerMemberId, committedOffset, committedAtMs, logStartOffset, endOffset, lagRecords, lagMs]
    properties:
      topic: { type: string }
      partition: { type: integer }
      ownerMemberId: { type: [string, "null"] }
      committedOffset: { type: [integer, "null"] }
      committedAtMs: { type: [integer, "null"] }
      logStartOffset: { type: [integer, "null"] }
      endOffset: { type: [integer, "null"] }
      lagRecords: { type: [integer, "null"] }
      lagMs: { type: [integer, "null"] }
  ResetRequest:
    type: object
    required: [to]
    properties:
      to:
        {
          type: string,
          description: "An offset, `earliest`, `latest`, `+N` or `-N` relative to the committed offset, a time such as `2026-01-14T03:07:00Z`, or `group:NAME`.",
        }
      partitions:
        {
          type: array,
          items: { $ref: TopicPartitions },
          description: Defaults to all partitions with a committed offset.,
        }
  TopicPartitions:
    type: object
    required: [topic]
    properties:
      topic: { type: string }
      partitions: { type: array, items: { type: integer, minimum: 0 }, description: Defaults to all partitions. }
  ResetAnswer:
    type: object
    required: [offsets]
    properties:
      offsets: { type: array, items: { $ref: OffsetChange } }
  OffsetChange:
    type: object
    required: [topic, partition, fromOffset, toOffset]
    properties:
      topic: { type: string }
      partition: { type: integer }
      fromOffset: { type: [integer, "null"] }
      toOffset: { type: [integer, "null"] }
      error: { $ref: ApiError }
