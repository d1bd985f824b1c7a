paths:
  /v1/topics:
    get:
      operationId: listTopics
      summary: Topics with their size, rate and consumer groups, a page at a time.
      x-permissions: Topics without describe are left out.
      parameters:
        - {
            name: q,
            in: query,
            description: "Words that the name must contain, ignoring case.",
            schema: { type: string, default: "" },
          }
        - {
            name: sort,
            in: query,
            description: "Descending, except by name. `rate` is the byte rate of writes, and `lag` is the time lag of the slowest group.",
            schema: { enum: [name, partitions, rate, size, retention, lag], default: name },
          }
        - { name: offset, in: query, schema: { type: integer, minimum: 0, default: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 20000, default: 1000 } }
        - {
            name: internal,
            in: query,
            description: Whether to include internal topics.,
            schema: { type: boolean, default: false },
          }
      responses: { "200": { $ref: TopicList } }
    post:
      operationId: createTopic
      summary: Creates a topic, and responds when its partitions have leaders.
      x-permissions: create on the cluster or the topic
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: CreateTopicRequest }
      responses: { "201": { $ref: Topic } }
  /v1/topics/{topic}:
    get:
      operationId: describeTopic
      summary: One topic.
      x-permissions: describe on the topic
      parameters: [{ $ref: topic }]
      responses: { "200": { $ref: Topic } }
    delete:
      operationId: deleteTopic
      summary: Deletes a topic with all its records.
      description: The topic can be undeleted during the grace period `retention.deleted.topics.ms`.
      x-permissions: delete on the topic
      parameters:
        - { $ref: topic }
        - { $ref: dryRun }
        - { $ref: topicId }
        - {
            name: permanent,
            in: query,
            description: Whether to delete the topic without a grace period.,
            schema: { type: boolean, default: false },
          }
      responses: { "200": { $ref: TopicDeletion } }
  /v1/topics/{topic}/forks:
    post:
      operationId: forkTopic
      summary: Creates a topic that begins with the committed records of this tiered topic, at the same offsets.
      x-permissions: read and describe-configs on the topic, and create on the cluster or the fork
      parameters: [{ $ref: topic }, { $ref: dryRun }]
      requestBody: { $ref: ForkTopicRequest }
      responses: { "201": { $ref: Topic } }
  /v1/topics/{topic}/replication-factor:
    put:
      operationId: changeReplicationFactor
      summary: Starts the moves that give every partition this number of replicas, and does not wait for them.
      x-permissions: alter on the cluster and describe on the topic
      parameters: [{ $ref: topic }, { $ref: dryRun }]
      requestBody: { $ref: ReplicationFactorRequest }
      responses: { "200": { $ref: ReplicationFactorChange } }
  /v1/topics/{topic}/settings:
    get:
      operationId: describeTopicSettings
      summary: All settings of a topic, with topic-level overrides first.
      x-permissions: describe-configs on the topic
      parameters: [{ $ref: topic }]
      responses: { "200": { $ref: SettingList } }
    patch:
      operationId: changeTopicSettings
      summary: Atomically changes settings of a topic.
      x-permissions: alter-configs on the topic
      parameters: [{ $ref: topic }, { $ref: dryRun }]
      requestBody: { $ref: ChangeSettingsRequest }
      responses: { "200": { $ref: SettingsChange } }
  /v1/topics/{topic}/groups:
    get:
      operationId: listTopicGroups
      summary: The consumer groups that read a topic.
      x-permissions: describe on the topic; groups without describe are left out.
      parameters: [{ $ref: topic }]
      responses: { "200": { $ref: GroupList } }
  /v1/topics/{topic}/partitions:
    get:
      operationId: listPartitions
      summary: The partitions of a topic, with their replicas.
      x-permissions: describe on the topic
      parameters: [{ $ref: topic }]
      responses: { "200": { $ref: PartitionList } }
    post:
      operationId: addPartitions
      summary: Adds partitions, which moves keys. A topic that is compacted, or has a key index or an upsert table, is refused.
      x-permissions: alter on the topic
      parameters: [{ $ref: topic }, { $ref: dryRun }]
      requestBody: { $ref: AddPartitionsRequest }
      responses: { "200": { $ref: Topic } }
  /v1/topics/{topic}/partitions/{partition}:
    get:
      operationId: describePartition
      summary: One partition with its leader history and segments.
      x-permissions: describe on the topic
      parameters: [{ $ref: topic }, { $ref: partition }]
      responses: { "200": { $ref: PartitionDetails } }
  /v1/topics/{topic}/partitions/{partition}/leader:
    put:
      operationId: transferLeadership
      summary: Transfers the leadership of a partition to another of its replicas.
      x-permissions: alter on the cluster
      parameters: [{ $ref: topic }, { $ref: partition }]
      requestBody: { $ref: TransferRequest }
      responses: { "200": { $ref: Leader } }
  /v1/topics/{topic}/partitions/{partition}/replicas:
    put:
      operationId: movePartition
      summary: Moves a partition to other brokers while it stays online.
      x-permissions: alter on the cluster
      parameters: [{ $ref: topic }, { $ref: partition }, { $ref: dryRun }]
      requestBody: { $ref: MoveRequest }
      responses: { "200": { $ref: Placement } }
  /v1/topics/{topic}/partitions/{partition}/move:
    delete:
      operationId: cancelMove
      summary: Cancels the move in progress. The partition stays on its original brokers, or is moved back to them.
      x-permissions: alter on the cluster
      parameters: [{ $ref: topic }, { $ref: partition }]
      responses: { "200": { $ref: Placement } }
  /v1/topics/{topic}/partitions/{partition}/records:
    delete:
      operationId: deleteRecords
      summary: Deletes the oldest records of a partition, on all replicas.
      x-permissions: delete on the topic
      parameters:
        - { $ref: topic }
        - { $ref: partition }
        - {
            name: before,
            in: query,
            required: true,
            description: "The first offset to keep, or `end` to delete all committed records.",
            schema: { type: string, pattern: '^(end|\d{1,16})$' },
          }
        - { $ref: topicId }
        - { $ref: dryRun }
      responses: { "200": { $ref: RecordDeletion } }
  /v1/deleted-topics:
    get:
      operationId: listDeletedTopics
      summary: Lists the deleted topics that can be undeleted, the most recent first.
      x-permissions: Topics without describe are left out.
      responses: { "200": { $ref: DeletedTopicList } }
  /v1/deleted-topics/{topic}:
    delete:
      operationId: purgeTopic
      summary: Permanently deletes a deleted topic. A topic that now has the same name is not affected.
      x-permissions: delete on the topic
      parameters: [{ $ref: topic }, { $ref: deletedTopicId }, { $ref: dryRun }]
      responses: { "204": { description: The topic can no longer be undeleted. } }
  /v1/deleted-topics/{topic}/undelete:
    post:
      operationId: undeleteTopic
      summary: Restores a deleted topic with its records, settings and group offsets.
      x-permissions: delete on the topic, and create on the cluster or the restored topic. A new name also needs read on the topic.
      parameters:
        - { $ref: topic }
        - { $ref: deletedTopicId }
        - {
            name: newName,
            in: query,
            description: The name to restore it under; defaults to its former name.,
            schema: { type: string, minLength: 1 },
          }
        - { $ref: dryRun }
      responses: { "200": { $ref: Topic } }
schemas:
  DeletedTopicList:
    type: object
    required: [topics]
    properties:
      topics: { type: array, items: { $ref: DeletedTopic } }
  DeletedTopic:
    type: object
    required: [name, topicId, partitionCount, deletedAtMs, expiresAtMs, lostBrokerIds, rights]
    properties:
      name: { type: string }
      topicId: { type: string }
      partitionCount: { type: integer }
      deletedAtMs: { type: integer }
      expiresAtMs: { type: integer, description: The end of the grace period. Lack of disk space can end it earlier. }
      lostBrokerIds:
        type: array
        items: { type: integer }
        description: The brokers that no longer have their replicas. Undeleting the topic rebuilds those from the others.
      rights: { type: array, items: { enum: [delete] }, description: The user's permissions on the topic's name. }
  TopicList:
    type: object
    required: [total, matching, topics]
    properties:
      total: { type: integer, description: Topics that the user may see. }
      matching: { type: integer, description: The number of those topics that match `q`. }
      topics: { type: array, items: { $ref: Topic } }
  Topic:
    type: object
    required:
      [
        name,
        topicId,
        isInternal,
        partitionCount,
        replicationFactor,
        recordsInPerSecond,
        bytesInPerSecond,
        bytesOutPerSecond,
        logBytes,
        retentionMs,
        cleanupPolicy,
        groups,
        hasProblem,
      ]
    properties:
      name: { type: string }
      topicId: { type: string, description: 32 hexadecimal digits. }
      isInternal: { type: boolean }
      partitionCount: { type: integer }
      replicationFactor: { type: integer, description: The number of replicas of the partition that has the fewest. }
      replicationFactorMax:
        { type: integer, description: The number of replicas of the partition that has the most. Omitted in lists. }
      movingPartitionCount: { type: integer, description: Partitions with a move in progress. Omitted in lists. }
      recordsInPerSecond:
        type: [number, "null"]
        description: The write rate. All rates are averaged over the last few seconds, and are null while a partition has no leader.
      bytesInPerSecond: { type: [number, "null"] }
      bytesOutPerSecond: { type: [number, "null"], description: Read by clients. }
      logBytes: { type: [integer, "null"], description: The size of the leader replicas only. }
      recordCount: { type: [integer, "null"], description: "An upper bound after compaction, transactions or tiering." }
      remoteBytes:
        type: [integer, "null"]
        description: The size of the history in the bucket, part of which may also be on disk. Omitted unless the topic is tiered.
      retentionMs: { type: [integer, "null"], description: Null for unlimited retention. }
      cleanupPolicy:
        { type: string, description: "Empty without describe-configs on the topic, and then `retentionMs` is null." }
      groups: { type: array, items: { $ref: TopicGroup }, description: The groups that read the topic. }
      isLeaderless: { type: boolean, description: Whether a partition lacks a leader. }
      hasProblem: { type: boolean, description: "Whether a partition lacks a leader, a replica or disk space." }
      isQueue: { type: boolean, description: Whether the topic is configured as a queue. Omitted in lists. }
      hasTable: { type: boolean, description: Whether the topic has a `table.location`. Omitted in lists. }
      rights:
        {
          type: array,
          items: { enum: [read, write, alter, delete, alter-configs] },
          description: The user's permissions on the topic. Omitted in lists.,
        }
  TopicGroup:
    type: object
    required: [group, lagMs, lagRecords, isStuck]
    properties:
      group: { type: string }
      lagMs: { type: [integer, "null"] }
      lagRecords: { type: [integer, "null"] }
      isStuck: { type: boolean }
  CreateTopicRequest:
    type: object
    required: [name]
    properties:
      name: { type: string }
      partitionCount: { type: integer }
      replicationFactor: { type: integer }
      settings: { type: object, additionalProperties: { type: string } }
  ForkTopicRequest:
    type: object
    required: [name]
    properties:
      name: { type: string, description: The name of the new topic. }
      replicationFactor: { type: integer, minimum: 1, description: Defaults to that of the source. }
      settings:
        { type: object, additionalProperties: { type: string }, description: These replace settings of the source. }
  TopicDeletion:
    type: object
    required: [topicId, expiresAtMs, logBytes, recordsInPerSecond, groups]
    properties:
      topicId: { type: string }
      expiresAtMs:
        { type: [integer, "null"], description: The end of the grace period. Null if the deletion is permanent. }
      logBytes: { type: [integer, "null"], description: The size of the deleted data on the leaders' disks. }
      remoteBytes:
        {
          type: integer,
          description: The size of the deleted history in the bucket. Omitted unless the topic is tiered.,
        }
      recordsInPerSecond: { type: [number, "null"], description: The current write rate of the topic. }
      groups: { type: array, items: { type: string }, description: The groups that read the topic. }
  ReplicationFactorRequest:
    type: object
    required: [replicationFactor]
    properties:
      replicationFactor: { type: integer, minimum: 1, maximum: 32767 }
  ReplicationFactorChange:
    type: object
    required: [moves]
    properties:
      moves: { type: array, items: { $ref: PartitionMove }, description: The topic's moves that are in progress. }
  PartitionMove:
    type: object
    required: [partition, replicas, targetReplicas]
    properties:
      partition: { type: integer }
      replicas: { type: array, items: { type: integer } }
      targetReplicas: { type: array, items: { type: integer } }
  SettingList:
    type: object
    required: [settings]
    properties:
      settings: { type: array, items: { $ref: Setting } }
  Setting:
    type: object
    required: [name, value, source, inherited, text, type, unit, allowed, choices]
    properties:
      name: { type: string }
      value: { type: string }
      source: { enum: [topic, broker, default], description: The origin of the value. }
      inherited: { type: string, description: The value that applies without a topic-level override. }
      text: { type: string, description: The description of the setting. }
      type: { enum: [boolean, choice, integer, decimal, text] }
      unit: { enum: [ms, bytes, null] }
      allowed: { type: string, description: 'The allowed values, such as "an integer from 1 to 10".' }
      choices: { type: array, items: { type: string }, description: Empty unless the setting is an enumeration. }
  ChangeSettingsRequest:
    type: object
    properties:
      set: { type: object, additionalProperties: { type: string } }
      unset: { type: array, items: { type: string }, description: Settings to revert to the broker's value. }
  SettingsChange:
    type: object
    required: [settings, deletedBytes, deletedRemoteBytes]
    properties:
      settings: { type: array, items: { $ref: Setting } }
      deletedBytes:
        {
          type: [integer, "null"],
          description: "An estimate of the bytes that retention deletes because of the change, across all replicas. Null while a broker does not respond.",
        }
      deletedRemoteBytes:
        type: [integer, "null"]
        description: An estimate of the bytes that the change deletes from the bucket. Null while a leader or the bucket does not respond.
  PartitionList:
    type: object
    required: [partitions]
    properties:
      partitions: { type: array, items: { $ref: Partition } }
  Partition:
    type: object
    required:
      [
        partition,
        leaderId,
        leaderEpoch,
        replicas,
        targetReplicas,
        problems,
        logStartOffset,
        endOffset,
        logBytes,
        recordsInPerSecond,
        bytesInPerSecond,
        bytesOutPerSecond,
      ]
    properties:
      partition: { type: integer }
      leaderId: { type: [integer, "null"] }
      leaderEpoch: { type: integer }
      replicas: { type: array, items: { $ref: Replica } }
      standbys: { type: array, items: { $ref: Replica }, description: The non-voting replicas in the standby site. }
      targetReplicas:
        { type: [array, "null"], items: { type: integer }, description: The replicas after the move in progress. }
      problems: { type: array, items: { enum: [leaderless, under-replicated, damaged, disk-full] } }
      logStartOffset: { type: [integer, "null"] }
      endOffset: { type: [integer, "null"], description: One past the last committed record. }
      logBytes: { type: [integer, "null"], description: The size of the leader's log. }
      tiers: { $ref: PartitionTiers }
      recordsInPerSecond: { type: [number, "null"] }
      bytesInPerSecond: { type: [number, "null"] }
      bytesOutPerSecond: { type: [number, "null"] }
  PartitionTiers:
    description: Where the records are stored. Omitted unless the partition is tiered and its leader responds.
    type: object
    required: [localStartOffset, remoteEndOffset, remoteBytes]
    properties:
      localStartOffset: { type: integer, description: The first offset on the leader's disk. }
      remoteEndOffset:
        {
          type: [integer, "null"],
          description: The end of the history in the bucket (exclusive). Null before the first upload.,
        }
      remoteBytes: { type: integer }
  PartitionDetails:
    allOf: [{ $ref: Partition }]
    type: object
    required: [highWatermark, flushedEndOffsets, leaders, segments, segmentCount]
    properties:
      highWatermark: { type: [integer, "null"] }
      flushedEndOffsets:
        {
          type: object,
          additionalProperties: { type: integer },
          description: "The offset up to which each replica has the log on disk, by broker id.",
        }
      leaders: { type: array, items: { $ref: Leadership }, description: "The last 50 leaders, oldest first." }
      segments:
        {
          type: array,
          items: { $ref: Segment },
          description: "Up to 200 of the leader's newest segments, oldest first.",
        }
      segmentCount: { type: [integer, "null"] }
  Leadership:
    type: object
    required: [leaderId, leaderEpoch, startOffset, sinceAtMs]
    properties:
      leaderId: { type: [integer, "null"], description: Null if the log does not record it. }
      leaderEpoch: { type: integer }
      startOffset: { type: integer }
      sinceAtMs: { type: [integer, "null"], description: Known only for the current leader. }
  Segment:
    type: object
    required: [baseOffset, bytes, newestAtMs]
    properties:
      baseOffset: { type: integer }
      bytes: { type: integer }
      newestAtMs: { type: [integer, "null"], description: Time of its newest record. }
  AddPartitionsRequest:
    type: object
    required: [total]
    properties:
      total: { type: integer, description: "The new number of partitions, greater than the current one." }
  TransferRequest:
    type: object
    properties:
      brokerId: { type: integer, minimum: 0, description: Defaults to the preferred leader. }
  Leader:
    type: object
    required: [leaderId, leaderEpoch]
    properties:
      leaderId: { type: [integer, "null"] }
      leaderEpoch: { type: integer }
  MoveRequest:
    type: object
    required: [replicas]
    properties:
      replicas:
        {
          type: array,
          items: { type: integer, minimum: 0 },
          description: "The target brokers, preferred leader first.",
        }
  Placement:
    type: object
    required: [replicas, targetReplicas]
    properties:
      replicas: { type: array, items: { type: integer } }
      targetReplicas: { type: array, items: { type: integer }, description: Empty when no move is in progress. }
  RecordDeletion:
    type: object
    required: [logStartOffset, previousLogStartOffset, endOffset]
    properties:
      logStartOffset: { type: integer }
      previousLogStartOffset: { type: integer }
      endOffset: { type: integer }
