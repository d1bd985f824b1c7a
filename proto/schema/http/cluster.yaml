paths:
  /v1/cluster:
    get:
      operationId: describeCluster
      summary: The cluster, its brokers, and what is wrong with it.
      x-rights: Problems, processes and disks need describe on the cluster; they are left out without.
      responses: { "200": { $ref: Cluster } }
  /v1/cluster/changes:
    get:
      operationId: listChanges
      summary: What has changed lately, the newest first.
      description: "Changes of the metadata are those of its log, which outlives restarts. Lost brokers and new leaders are those that the broker has seen since its own start."
      x-rights: describe on the cluster
      parameters:
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 200, default: 50 } }
      responses: { "200": { $ref: ChangeList } }
  /v1/cluster/history:
    get:
      operationId: readHistory
      summary: One value a minute of what the whole cluster, a broker, a topic or a group did, up to now.
      description: |
        Every broker remembers a day of all brokers, in memory. Topics and groups have their last hour, of each broker the 800 busiest. At most
        one of `brokerId`, `topic` and `group` is given.
      x-rights: describe on the cluster, the topic or the group
      parameters:
        - { name: minutes, in: query, schema: { type: integer, minimum: 1, maximum: 1440, default: 60 } }
        - { name: brokerId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: topic, in: query, schema: { type: string } }
        - { name: group, in: query, schema: { type: string } }
      responses: { "200": { $ref: History } }
  /v1/cluster/trends:
    get:
      operationId: listTrends
      summary: The last hour of several topics and groups, for lists of them.
      description: "Names are separated by commas. In a name write %25 for a percent sign and %2C for a comma, before the whole is encoded for the URL."
      x-rights: Topics and groups without describe are left out.
      parameters:
        - { name: topics, in: query, description: At most 200., schema: { type: string, default: "" } }
        - { name: groups, in: query, description: At most 200., schema: { type: string, default: "" } }
      responses: { "200": { $ref: TrendList } }
  /v1/cluster/quorum:
    get:
      operationId: describeQuorum
      summary: The replicas of the cluster's metadata log.
      x-rights: describe on the cluster
      responses: { "200": { $ref: Quorum } }
  /v1/cluster/upgrade:
    post:
      operationId: upgradeCluster
      summary: Raises the feature level, for good.
      x-rights: alter on the cluster
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: UpgradeRequest }
      responses: { "200": { $ref: Upgrade } }
  /v1/events:
    get:
      operationId: watchChanges
      summary: Server-sent events that name what has changed, so that it can be asked for again.
      description: "Events are `topics`, `groups`, `brokers` and `problems`, without data, each at most once a second."
      x-rights: A login, where the cluster wants one.
      responses: { "200": { description: Events., content: { text/event-stream: { schema: { type: string } } } } }
  /v1/brokers/{brokerId}/drain:
    post:
      operationId: drainBroker
      summary: Hands over the leaderships of a broker, which then gets no new replicas.
      x-rights: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      requestBody: { $ref: DrainRequest }
      responses: { "200": { $ref: BrokerChange } }
    delete:
      operationId: undrainBroker
      summary: Ends the maintenance of a broker.
      x-rights: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
  /v1/brokers/{brokerId}/decommission:
    post:
      operationId: decommissionBroker
      summary: Moves all replicas off a broker, which then leaves the cluster for good.
      x-rights: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
    delete:
      operationId: keepBroker
      summary: Keeps a broker that is being decommissioned. Replicas that have moved stay where they are.
      x-rights: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
schemas:
  Cluster:
    type: object
    required: [clusterId, name, brokerId, version, controllerId, featureLevel, partitions, brokers, problems, notices]
    properties:
      clusterId: { type: string }
      foundingId:
        { type: string, description: Random identity of this founding; it tells apart clusters with the same id. }
      name: { type: string, description: Of the setting `cluster.name`; empty for none. }
      brokerId: { type: integer, description: The broker that answers. }
      version: { type: string, description: What it runs. }
      controllerId: { type: [integer, "null"] }
      featureLevel: { type: integer }
      partitions: { $ref: PartitionCounts }
      brokers: { type: array, items: { $ref: Broker } }
      problems: { type: array, items: { $ref: Problem }, description: "One for each cause, the most urgent first." }
      notices: { type: array, items: { type: string }, description: What should be known and is no problem. }
  PartitionCounts:
    type: object
    required: [total, leaderless, underReplicated, moving, fragile]
    properties:
      total: { type: integer }
      leaderless: { type: integer }
      underReplicated: { type: integer }
      moving: { type: integer }
      fragile:
        type: integer
        description: Lose their majority if one more broker fails, the one that most depend on.
  Problem:
    type: object
    required: [kind, severity, title, text, sinceAtMs, place, command]
    properties:
      kind:
        enum:
          - leaderless-partitions
          - no-controller
          - damaged-replicas
          - stuck-group
          - lagging-group
          - broker-unreachable
          - disk-full
          - disk-filling
          - under-replicated-partitions
          - group-without-members
          - broker
      severity: { enum: [urgent, warning] }
      title: { type: string, description: 'A sentence without a full stop, such as "Broker 4 is unreachable".' }
      text: { type: string, description: What it means and what still works. }
      sinceAtMs: { type: [integer, "null"] }
      place: { $ref: Place }
      command: { type: [string, "null"], description: That shows or mends it. }
  Broker:
    type: object
    required:
      [
        brokerId,
        host,
        port,
        rack,
        state,
        isController,
        version,
        startedAtMs,
        leaderCount,
        replicaCount,
        logBytes,
        diskBytes,
        diskFreeBytes,
        bytesInPerSecond,
        bytesOutPerSecond,
        unreachableSinceAtMs,
      ]
    properties:
      brokerId: { type: integer }
      host: { type: [string, "null"] }
      port: { type: [integer, "null"] }
      rack: { type: string }
      state: { enum: [running, draining, decommissioning, unreachable] }
      isController: { type: boolean }
      version: { type: [string, "null"] }
      startedAtMs: { type: [integer, "null"] }
      leaderCount: { type: [integer, "null"] }
      replicaCount: { type: integer, description: As the metadata say. }
      logBytes: { type: [integer, "null"] }
      diskBytes: { type: [integer, "null"] }
      diskFreeBytes: { type: [integer, "null"] }
      bytesInPerSecond: { type: [number, "null"], description: Written by clients. }
      bytesOutPerSecond: { type: [number, "null"], description: Read by clients. }
      unreachableSinceAtMs: { type: [integer, "null"] }
  ChangeList:
    type: object
    required: [changes]
    properties:
      changes: { type: array, items: { $ref: Change } }
  Change:
    type: object
    required: [atMs, text, user, place]
    properties:
      atMs: { type: integer }
      text: { type: string, description: 'Such as "orders: retention.ms 604800000 → 259200000".' }
      user: { type: [string, "null"], description: Null for what the cluster did itself and where nobody logs in. }
      place: { $ref: Place }
  History:
    type: object
    required: [endAtMs, recordsInPerSecond, bytesInPerSecond, bytesOutPerSecond, writeP99Ms, lagMs, lagRecords]
    properties:
      endAtMs: { type: integer, description: The end of the last minute. }
      recordsInPerSecond: { $ref: Values }
      bytesInPerSecond: { $ref: Values }
      bytesOutPerSecond: { $ref: Values }
      writeP99Ms:
        {
          $ref: Values,
          description: "99 of 100 batches were acknowledged within this time, at the slowest broker. Of brokers and the cluster.",
        }
      lagMs: { $ref: Values, description: Of the slowest group. }
      lagRecords: { $ref: Values, description: Of the group with the most. }
  TrendList:
    type: object
    required: [endAtMs, topics, groups]
    properties:
      endAtMs: { type: integer, description: The end of the last minute. }
      topics:
        { type: object, additionalProperties: { $ref: Values }, description: "Records written to each, by the second." }
      groups:
        { type: object, additionalProperties: { $ref: Values }, description: Records that each has still to read. }
  Values:
    description: A value a minute, the oldest first. Null where it is unknown; the list is empty where there is no such value.
    type: array
    items: { type: [number, "null"] }
  Quorum:
    type: object
    required: [leaderId, leaderEpoch, highWatermark, voters, learners]
    properties:
      leaderId: { type: [integer, "null"] }
      leaderEpoch: { type: integer }
      highWatermark: { type: integer }
      voters: { type: array, items: { $ref: Replica } }
      learners: { type: array, items: { $ref: Replica } }
  Replica:
    type: object
    required: [brokerId, generation, role, logEndOffset, lagOffsets, isLive, isCaughtUp]
    properties:
      brokerId: { type: integer }
      generation: { type: integer, description: "How many earlier replicas on this broker were lost." }
      role: { enum: [leader, voter, learner, missing] }
      logEndOffset: { type: [integer, "null"] }
      lagOffsets: { type: [integer, "null"] }
      isLive: { type: boolean }
      isCaughtUp: { type: boolean }
  UpgradeRequest:
    type: object
    properties:
      featureLevel: { type: integer, minimum: 1, description: The highest that every broker knows unless given. }
  Upgrade:
    type: object
    required: [featureLevel, previousFeatureLevel]
    properties:
      featureLevel: { type: integer }
      previousFeatureLevel: { type: integer }
  DrainRequest:
    type: object
    properties:
      force: { type: boolean, default: false, description: Even if partitions lose their quorum when the broker stops. }
  BrokerChange:
    type: object
    required: [state, leaderCount, replicaCount, logBytes]
    properties:
      state: { enum: [running, draining, decommissioning, unreachable, removed] }
      leaderCount: { type: [integer, "null"], description: Partitions that it leads now. }
      replicaCount: { type: integer, description: Replicas on it now. }
      logBytes: { type: [integer, "null"], description: Their size. }
