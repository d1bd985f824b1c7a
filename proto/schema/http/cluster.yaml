paths:
  /v1/cluster:
    get:
      operationId: describeCluster
      summary: The cluster, its brokers and its problems.
      x-permissions: Problems, processes and disks need describe on the cluster; they are left out without.
      responses: { "200": { $ref: Cluster } }
  /v1/cluster/changes:
    get:
      operationId: listChanges
      summary: Recent cluster events, newest first.
      description: Metadata changes come from the metadata log and survive restarts. Broker failures and leader changes are those that the responding broker has seen since it started.
      x-permissions: describe on the cluster
      parameters:
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 200, default: 50 } }
      responses: { "200": { $ref: ChangeList } }
  /v1/cluster/history:
    get:
      operationId: readHistory
      summary: Per-minute metrics of the cluster, a broker, a topic or a group, up to now.
      description: |
        Every broker keeps one day of history for all brokers in memory. For topics and groups it keeps one hour, for
        the 800 busiest of each broker. Specify at most one of `brokerId`, `topic` and `group`.
      x-permissions: describe on the cluster, the topic or the group
      parameters:
        - { name: minutes, in: query, schema: { type: integer, minimum: 1, maximum: 1440, default: 60 } }
        - { name: brokerId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: topic, in: query, schema: { type: string } }
        - { name: group, in: query, schema: { type: string } }
      responses: { "200": { $ref: History } }
  /v1/cluster/trends:
    get:
      operationId: listTrends
      summary: The last hour of metrics for several topics and groups, for list views.
      description: Names are comma-separated. Within a name, write %25 for a percent sign and %2C for a comma, then URL-encode the whole list.
      x-permissions: Topics and groups without describe are left out.
      parameters:
        - { name: topics, in: query, description: At most 200., schema: { type: string, default: "" } }
        - { name: groups, in: query, description: At most 200., schema: { type: string, default: "" } }
      responses: { "200": { $ref: TrendList } }
  /v1/cluster/quorum:
    get:
      operationId: describeQuorum
      summary: The replicas of the cluster's metadata log.
      x-permissions: describe on the cluster
      responses: { "200": { $ref: Quorum } }
  /v1/cluster/upgrade:
    post:
      operationId: upgradeCluster
      summary: Raises the feature level. This cannot be undone.
      x-permissions: alter on the cluster
      parameters: [{ $ref: dryRun }]
      requestBody: { $ref: UpgradeRequest }
      responses: { "200": { $ref: Upgrade } }
  /v1/events:
    get:
      operationId: watchChanges
      summary: Server-sent events that name what has changed, so that a client can reload it.
      description: "Events are `topics`, `groups`, `brokers` and `problems`, without data, each at most once a second."
      x-permissions: A login, where the cluster wants one.
      responses: { "200": { description: Events., content: { text/event-stream: { schema: { type: string } } } } }
  /v1/brokers/{brokerId}/drain:
    post:
      operationId: drainBroker
      summary: Drains a broker. It transfers its leaderships and receives no new replicas.
      x-permissions: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      requestBody: { $ref: DrainRequest }
      responses: { "200": { $ref: BrokerChange } }
    delete:
      operationId: undrainBroker
      summary: Takes a broker out of maintenance.
      x-permissions: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
  /v1/brokers/{brokerId}/decommission:
    post:
      operationId: decommissionBroker
      summary: Moves all replicas off a broker, which then leaves the cluster permanently.
      x-permissions: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
    delete:
      operationId: keepBroker
      summary: Cancels the decommissioning of a broker. Replicas that have moved are not moved back.
      x-permissions: alter on the cluster
      parameters: [{ $ref: brokerId }, { $ref: dryRun }]
      responses: { "200": { $ref: BrokerChange } }
schemas:
  Cluster:
    type: object
    required:
      [
        clusterId,
        name,
        brokerId,
        version,
        controllerId,
        featureLevel,
        partitions,
        brokers,
        problems,
        incidents,
        areProblemsHidden,
        notices,
      ]
    properties:
      clusterId: { type: string }
      foundingId:
        {
          type: string,
          description: A random id generated when the cluster was created. It distinguishes clusters with the same cluster id.,
        }
      name: { type: string, description: The `cluster.name` setting; empty if unset. }
      brokerId: { type: integer, description: The responding broker. }
      version: { type: string, description: The responding broker's version. }
      controllerId: { type: [integer, "null"] }
      featureLevel: { type: integer }
      partitions: { $ref: PartitionCounts }
      brokers: { type: array, items: { $ref: Broker } }
      problems:
        { type: array, items: { $ref: Problem }, description: "One for each cause, the worst consequence first." }
      incidents:
        type: array
        items: { $ref: Incident }
        description: The recoveries of the last three days, newest first. They do not make the cluster unhealthy.
      areProblemsHidden:
        { type: boolean, description: Whether `problems` is empty because the user lacks describe on the cluster. }
      notices: { type: array, items: { type: string }, description: Informational notices that are not problems. }
      tolerance: { $ref: FailureTolerance }
  FailureTolerance:
    type: object
    description: How many more failures of each kind, whichever they are, leave all partitions and the metadata available.
    required: [brokers, hosts, zones]
    properties:
      brokers: { type: integer }
      hosts: { type: integer }
      zones: { type: [integer, "null"], description: By `broker.rack`; null if no broker has one. }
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
        description: Partitions that would lose their majority if the most critical broker failed.
  Problem:
    type: object
    required: [kind, severity, consequence, title, text, sinceAtMs, place, command]
    properties:
      kind:
        enum:
          - leaderless-partitions
          - no-controller
          - damaged-replicas
          - stuck-group
          - lagging-group
          - broker-unreachable
          - disk-fault
          - disk-full
          - disk-filling
          - under-replicated-partitions
          - intent-unmet
          - standby-unreachable
          - standby-missing
          - standby-lagging
          - standby-broker
          - group-without-members
          - broker
          - table-retention
          - table-failed
          - table-without-writer
          - table-stale
          - table-gap
          - table-diverged
          - recovery
      severity: { enum: [urgent, warning], description: "`urgent` if records are lost, unavailable or at risk." }
      consequence:
        enum: [records-lost, unavailable, at-risk, degraded, advisory]
        description: The rank of the problem, from worst to least.
      title: { type: string, description: 'A sentence without a full stop, such as "Broker 4 is unreachable".' }
      text: { type: string, description: "The impact of the problem, and what still works." }
      sinceAtMs: { type: [integer, "null"] }
      place: { $ref: Place }
      command: { type: [string, "null"], description: A command that diagnoses or fixes the problem. }
  Incident:
    type: object
    description: A past event that may have lost records. `problem.sinceAtMs` is its time.
    required: [problem, partitions]
    properties:
      problem: { $ref: Problem }
      partitions: { type: array, items: { $ref: IncidentPartition } }
  IncidentPartition:
    type: object
    required: [topic, partition, endOffset]
    properties:
      topic: { type: string, description: The topic's id if it has been deleted permanently. }
      partition: { type: integer }
      endOffset:
        { type: integer, description: "Any records from this offset on were lost, and their offsets are reused." }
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
      site: { type: string, description: Absent if the broker has no site. }
      isStandby:
        { type: boolean, description: "Whether its site is the standby. False during a switch, which needs both." }
      hostName:
        type: string
        description: "The machine: `broker.host`, or else the host of the peer address. Empty if unknown."
      state: { enum: [running, draining, decommissioning, unreachable] }
      isDrained: { type: boolean, description: Also known while it is unreachable. }
      isDecommissioning: { type: boolean, description: Also known while it is unreachable. }
      isController: { type: boolean }
      version: { type: [string, "null"] }
      startedAtMs: { type: [integer, "null"] }
      leaderCount: { type: [integer, "null"] }
      replicaCount: { type: integer, description: According to the cluster metadata. }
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
      user: { type: [string, "null"], description: Null for the cluster's own actions and for unauthenticated clients. }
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
          description: The 99th percentile of batch acknowledgement latency at the slowest broker. For brokers and the cluster only.,
        }
      lagMs: { $ref: Values, description: The time lag of the slowest group. }
      lagRecords: { $ref: Values, description: The largest record lag of any group. }
  TrendList:
    type: object
    required: [endAtMs, topics, groups]
    properties:
      endAtMs: { type: integer, description: The end of the last minute. }
      topics:
        { type: object, additionalProperties: { $ref: Values }, description: "Records written per second, by topic." }
      groups: { type: object, additionalProperties: { $ref: Values }, description: "Lag in records, by group." }
  Values:
    description: One value per minute, oldest first. Unknown values are null; the list is empty if the metric does not apply.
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
      role:
        {
          enum: [leader, voter, learner, missing, unknown],
          description: "`unknown` while the partition has no leader.",
        }
      logEndOffset: { type: [integer, "null"] }
      lagOffsets: { type: [integer, "null"] }
      isLive: { type: boolean }
      isCaughtUp: { type: boolean }
      lagMs: { type: [integer, "null"], description: Only for replicas in the standby site. }
      lagBytes: { type: [integer, "null"], description: Only for replicas in the standby site. }
  UpgradeRequest:
    type: object
    properties:
      featureLevel:
        { type: integer, minimum: 1, description: Defaults to the highest level that every broker supports. }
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
      leaderCount: { type: [integer, "null"], description: Partitions that the broker currently leads. }
      replicaCount: { type: integer, description: Replicas currently on the broker. }
      logBytes: { type: [integer, "null"], description: The total size of those replicas. }
