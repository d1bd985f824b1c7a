/**
 * Lists the administrative changes, and what the audit log records of each. The tests of the permission tables require an
 * entry for every request that changes something other than records, jobs or a member's own state.
 * Users, ACLs and quotas are in security-changes.ts, and schemas in schema-services.ts.
 */

import type { AuditLog } from '../security/audit-log.ts'
import { auditMethods } from '../security/audited-methods.ts'
import type { ClientServices } from './client-services.ts'

export function auditChanges(services: ClientServices): void {
  for (const auditPart of [auditTopics, auditPartitions, auditCluster, auditGroups, auditQueues, auditRestores])
    auditPart(services.audit, services)
}

function auditTopics(audit: AuditLog, { topics, deletedTopics, forks }: ClientServices): void {
  auditMethods(audit, topics, {
    create: ({ name, partitionCount, replicationFactor, configs, validateOnly }) => {
      return { change: 'topic-created', topic: name, partitionCount, replicationFactor, set: configs, validateOnly }
    },
    addPartitions: ({ name, partitionCount, validateOnly }) => {
      return { change: 'partitions-added', topic: name, partitionCount, validateOnly }
    },
    delete: ({ name, permanent, validateOnly }) => ({ change: 'topic-deleted', topic: name, permanent, validateOnly }),
    changeReplicationFactor: ({ name, replicationFactor, validateOnly }) => {
      return { change: 'replication-factor-changed', topic: name, replicationFactor, validateOnly }
    },
    alterConfig: ({ name, set, unset, validateOnly }) => {
      return { change: 'topic-settings-changed', topic: name, set, unset, validateOnly }
    },
    deleteById: (topicId) => ({ change: 'topic-deleted', topic: topics.nameOf(topicId), topicId }),
  })
  auditMethods(audit, deletedTopics, {
    undelete: ({ name, newName, validateOnly }) => {
      return { change: 'topic-undeleted', topic: name, newName: newName || null, validateOnly }
    },
    purge: ({ name, validateOnly }) => ({ change: 'topic-purged', topic: name, validateOnly }),
  })
  auditMethods(audit, forks, {
    fork: ({ name, source, validateOnly }) => ({ change: 'topic-forked', topic: name, source, validateOnly }),
    attach: ({ name }) => ({ change: 'history-attached', topic: name }),
  })
}

function auditPartitions(audit: AuditLog, { cluster, replicas, bucket, transactions }: ClientServices): void {
  auditMethods(audit, cluster, {
    movePartition: ({ topic, partition, replicas: brokerIds, validateOnly }) => {
      return { change: 'move-started', topic, partition, replicas: brokerIds, validateOnly }
    },
    cancelMove: ({ topic, partition }) => ({ change: 'move-cancelled', topic, partition }),
    transferLeader: ({ topic, partition }, broker) => ({ change: 'leader-transferred', topic, partition, broker }),
    deleteRecords: ({ topic, partition, beforeOffset, validateOnly }) => {
      return { change: 'records-deleted', topic, partition, beforeOffset, validateOnly }
    },
  })
  auditMethods(audit, replicas, {
    electPreferredLeader: ({ topic, partition }) => ({ change: 'leader-transferred', topic, partition }),
  })
  auditMethods(audit, bucket, { sync: (topic, _, overwrite) => ({ change: 'bucket-synced', topic, overwrite }) })
  auditMethods(audit, transactions.api, {
    abort: ({ producerId, producerEpoch }) => ({ change: 'transaction-aborted', producerId, producerEpoch }),
  })
}

function auditCluster(audit: AuditLog, { cluster, configs, balance, recovery }: ClientServices): void {
  auditMethods(audit, cluster, {
    drain: ({ brokerId, undo, force, validateOnly }) => {
      return { change: undo ? 'drain-ended' : 'drain-started', broker: brokerId, force, validateOnly }
    },
    decommission: ({ brokerId, cancel, validateOnly }) => {
      return { change: cancel ? 'decommission-cancelled' : 'decommission-started', broker: brokerId, validateOnly }
    },
    upgrade: (level, validateOnly) => ({ change: 'cluster-upgraded', featureLevel: level || null, validateOnly }),
  })
  auditMethods(audit, configs, {
    changeBrokerSettings: (brokerId, { set, unset }, validateOnly) => {
      return { change: 'broker-settings-changed', broker: brokerId ?? 'all', set, unset, validateOnly }
    },
  })
  auditMethods(audit, balance, {
    start: () => ({ change: 'balancing-started' }),
    setPaused: (isPaused) => ({ change: isPaused ? 'balancing-paused' : 'balancing-resumed' }),
  })
  auditMethods(audit, cluster.sites, { switch: (site) => ({ change: 'site-switched', site }) })
  auditMethods(audit, recovery.api, { run: (scope, planId) => ({ change: 'recovery-run', scope, planId }) })
}

function auditGroups(audit: AuditLog, { groups, shares, configs }: ClientServices): void {
  const names = (topics: readonly { readonly name: string }[]): string[] => topics.map(({ name }) => name)
  const selection = (topics: readonly { readonly topic: string; readonly partitions: unknown }[] | null) =>
    topics?.map(({ topic, partitions }) => ({ topic, partitions }))
  auditMethods(audit, groups, {
    delete: (group) => ({ change: 'group-deleted', group }),
    deleteOffsets: (group, topics) => ({ change: 'offsets-deleted', group, topics: selection(topics) }),
    resetOffsets: ({ groupId, partitions, to, dryRun }) => {
      return { change: 'offsets-reset', group: groupId, topics: selection(partitions), to, validateOnly: dryRun }
    },
  })
  auditMethods(audit, groups.changes, {
    delete: (group) => ({ change: 'group-deleted', group }),
    deleteOffsets: (group, topic) => ({ change: 'offsets-deleted', group, topics: selection([topic]) }),
    reset: (group, topics, to, validateOnly) => {
      return { change: 'offsets-reset', group, topics: selection(topics), to, validateOnly }
    },
  })
  auditMethods(audit, groups.classic, {
    // Kafka's tools reset offsets with a commit from outside the group, as consumers with assigned partitions commit.
    commitOffsets: (group, member, _, transaction) =>
      member === null && !transaction ? { change: 'offsets-set', group, isRepeated: true } : null,
  })
  auditMethods(audit, shares, {
    alterOffsets: (group, topics) => ({ change: 'offsets-reset', group, topics: names(topics) }),
    deleteOffsets: (group, topics) => ({ change: 'offsets-deleted', group, topics: names(topics) }),
  })
  auditMethods(audit, configs, {
    changeGroupSettings: (group, changes, validateOnly) => {
      const set = Object.fromEntries(changes.map(({ key, value }) => [key, value]))
      return { change: 'group-settings-changed', group, set, validateOnly }
    },
  })
}

function auditQueues(audit: AuditLog, { queues, jobs, redrives, queueAdmin }: ClientServices): void {
  auditMethods(audit, queues, { purge: (queue, group) => ({ change: 'queue-purged', queue, group: group || queue }) })
  auditMethods(audit, jobs, {
    remove: ({ queue, group, id }) => ({ change: 'job-removed', queue, group: group || queue, id }),
  })
  auditMethods(audit, redrives, {
    redrive: ({ queue, ids }) => ({ change: 'dead-letters-redriven', queue, ids: ids.length > 0 ? ids : null }),
  })
  auditMethods(audit, queueAdmin.controls, {
    alter: (queue, group, { isPaused, rateLimit, bindings }) => ({
      change: 'queue-controls-changed',
      queue,
      group: group || queue,
      paused: isPaused,
      rateLimit: rateLimit === null ? 'none' : rateLimit,
      keyPatterns: bindings?.map(({ keyPattern }) => keyPattern),
    }),
  })
}

function auditRestores(audit: AuditLog, { backup, restore }: ClientServices): void {
  auditMethods(audit, backup, {
    importGroupState: ({ groupId }) => ({ change: 'group-restored', group: groupId, isRepeated: true }),
    importDelayedJobs: ({ queue }) => ({ change: 'delayed-jobs-restored', queue, isRepeated: true }),
  })
  auditMethods(audit, restore, {
    restoreBatches: ({ topic }) => ({ change: 'records-restored', topic, isRepeated: true }),
  })
}
