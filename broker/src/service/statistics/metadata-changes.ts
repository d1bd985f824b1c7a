/**
 * Derives human-readable changes from metadata log records. Pure: its state comes only from the records so far.
 *
 * If the log is not read from its start, only the current state is known, so a change may lack its old value.
 */

import { pluralize } from '@stratalog/proto'
import { fromStoredSettingName } from '@stratalog/proto/stored-setting-names'
import type { MetadataRecord, RecordOf, Sites } from '../../metadata/metadata-records.ts'
import { type Acl, isSecurityRecord, type QuotaEntity, type SecurityRecord } from '../../metadata/security-image.ts'
import { type ClusterChange, RecentChanges } from './cluster-change.ts'

/** A topic's state before a record. */
interface KnownTopic {
  readonly name: string
  readonly partitionCount: number
  /** Null if unknown. */
  readonly configs: ReadonlyMap<string, string> | null
  /** Set if the topic is deleted, but can be undeleted. */
  readonly isRetained?: true
}

/** The part of a metadata image that supplies the names and old values of topics and ACLs. */
export interface BaselineImage {
  readonly topicsById: ReadonlyMap<
    string,
    { readonly name: string; readonly partitions: readonly unknown[]; readonly configs: ReadonlyMap<string, string> }
  >
  readonly retainedTopics?: ReadonlyMap<string, { readonly topic: { readonly name: string } }>
  readonly security: { readonly acls: ReadonlyMap<string, Acl> }
}

type TopicRecord = RecordOf<
  | 'topic-created'
  | 'topic-deleted'
  | 'topic-config-changed'
  | 'partitions-added'
  | 'topic-retained'
  | 'retained-replicas-reclaimed'
  | 'topic-undeleted'
>

/** When a change was made, and by which user. */
interface Origin {
  /** Null for records of releases that wrote no timestamp. Such records update the state, but are not listed. */
  readonly atMs: number | null
  readonly user: string | null
}

/** The description of a change, and the topic, partition or broker that it concerns. */
type ChangeText = readonly [text: string, place?: ClusterChange['place']]

export class MetadataChanges {
  readonly recent: RecentChanges = new RecentChanges()
  readonly #topics = new Map<string, KnownTopic>()
  readonly #acls = new Map<string, Acl>()
  #baseline: BaselineImage
  /** Whether `#baseline` is the state before the next records, rather than the state at the end of the log. */
  #isBaselineExact = false

  /** @param current the state at the end of the log. It supplies the names that unread earlier records defined. */
  constructor(current: BaselineImage) {
    this.#baseline = current
  }

  /** Replaces the state derived from the records so far with `image`, which includes all of them. */
  resetTo(image: BaselineImage): void {
    this.#baseline = image
    this.#isBaselineExact = true
    this.#topics.clear()
    this.#acls.clear()
  }

  /** Applies the records of one command. */
  apply(records: readonly MetadataRecord[], { atMs, user }: Origin): void {
    for (const record of records) {
      const texts = isSecurityRecord(record)
        ? this.#describeSecurityChange(record)
        : this.#describe(record, { atMs, user })
      if (atMs === null) continue
      for (const [text, place = {}] of texts) this.recent.add({ atMs, user, text, place })
    }
  }

  #describe(record: Exclude<MetadataRecord, SecurityRecord>, { atMs, user }: Origin): readonly ChangeText[] {
    switch (record.type) {
      case 'topic-created':
      case 'topic-deleted':
      case 'topic-config-changed':
      case 'partitions-added':
      case 'topic-retained':
      case 'retained-replicas-reclaimed':
      case 'topic-undeleted':
        return this.#describeTopicChange(record)
      case 'cluster-founded':
        return [['The cluster was bootstrapped']]
      case 'feature-level-raised':
        return [[`Feature level raised to ${record.featureLevel}`]]
      case 'controllers-changed':
        return [[`The controllers are brokers ${record.controllers.map(({ brokerId }) => brokerId).join(', ')}`]]
      case 'broker-registered':
        return brokerChange(record, ` started${record.storageLost ? ' without its data' : ''}`)
      case 'sites-changed':
        return [[sitesText(record.sites)]]
      case 'broker-host-named':
        return brokerChange(record, ` runs on ${record.hostName || 'an unnamed host'}`)
      case 'broker-drained':
        return brokerChange(record, `: maintenance ${record.drained ? 'begun' : 'ended'}`)
      case 'broker-decommissioned':
        return brokerChange(record, `: decommissioning ${record.decommissioning ? 'begun' : 'cancelled'}`)
      case 'broker-fenced':
        return [[`Broker ${record.brokerId} was declared lost and fenced`]]
      case 'partition-recovered':
        return [this.#recoveryText(record)]
      case 'recovery-completed':
        return [['The recovery is complete']]
      case 'broker-removed':
        return [[`Broker ${record.brokerId} has left the cluster`]]
      case 'partition-reassigned':
      case 'reassignment-cancelled':
      case 'replica-renewed':
        if (atMs !== null) this.#addPartitionChange(record, atMs, user)
        return []
      case 'broker-settings-changed':
        return [settingsText(record)]
      case 'balancing-requested':
        return [['The cluster is being balanced']]
      case 'balancing-completed':
        return [['The cluster is balanced']]
      case 'balancing-paused':
        return [[`Balancing ${record.paused ? 'paused' : 'resumed'}`]]
      case 'broker-configured':
      case 'cluster-intent-changed':
      case 'intent-changed':
      case 'balancing-excluded':
      case 'standbys-changed':
      case 'replica-count-accepted':
      case 'promotion-approved':
      case 'reassignment-completed':
      case 'producer-ids-allocated':
      case 'command-executed':
        return []
    }
  }

  #recoveryText({ topicId, partition, recovery }: RecordOf<'partition-recovered'>): ChangeText {
    const topic = this.#topicState(topicId)?.name ?? topicId
    const text = `recovered on broker ${recovery.replica.brokerId} up to offset ${recovery.endOffset}`
    return [`${topic}-${partition}: ${text}`, { topic }]
  }

  #addPartitionChange(
    { type, topicId, partition }: RecordOf<'partition-reassigned' | 'reassignment-cancelled' | 'replica-renewed'>,
    atMs: number,
    user: string | null,
  ): void {
    const topic = this.#topicState(topicId)?.name
    const place = topic === undefined ? {} : { topic, partition }
    this.recent.addCounted({
      kind: type,
      count: 1,
      atMs,
      user,
      place,
      textOf: (count) => {
        const what = count === 1 && topic !== undefined ? `${topic}-${partition}` : pluralize(count, 'partition')
        const verb = count === 1 ? 'is' : 'are'
        switch (type) {
          case 'partition-reassigned':
            return `${what} ${verb} moved to other brokers`
          case 'reassignment-cancelled':
            return `${what}: move cancelled`
          case 'replica-renewed':
            return `${what}: a lost replica is rebuilt`
        }
      },
    })
  }

  #describeTopicChange(record: TopicRecord): readonly ChangeText[] {
    const { topicId } = record
    if (record.type === 'topic-created') {
      const { name, partitions, configs } = record
      this.#topics.set(topicId, { name, partitionCount: partitions.length, configs: new Map(Object.entries(configs)) })
      return [[`${name}: created with ${pluralize(partitions.length, 'partition')}`, { topic: name }]]
    }
    const known = this.#topicState(topicId) ?? { name: `topic ${topicId}`, partitionCount: 0, configs: null }
    const { name, partitionCount, configs } = known
    const place = { topic: name }
    switch (record.type) {
      case 'topic-deleted':
        this.#topics.delete(topicId)
        return [[known.isRetained ? `${name}: the deleted topic was purged` : `${name}: deleted`]]
      case 'topic-retained':
        this.#topics.set(topicId, { ...known, isRetained: true })
        return [[`${name}: deleted`]]
      case 'retained-replicas-reclaimed':
        return [[`${name}: broker ${record.brokerId} removed its replicas of the deleted topic to free disk space`]]
      case 'topic-undeleted':
        this.#topics.set(topicId, { name: record.name, partitionCount: record.partitions.length, configs })
        return [[`${record.name}: undeleted`, { topic: record.name }]]
      case 'partitions-added': {
        // The last new partition gives the total count.
        const total = (record.partitions.at(-1)?.partition ?? 0) + 1
        this.#topics.set(topicId, { ...known, partitionCount: total })
        const before = partitionCount === 0 ? total - record.partitions.length : Math.min(partitionCount, total - 1)
        return [[`${name}: ${before} → ${pluralize(total, 'partition')}`, place]]
      }
      case 'topic-config-changed': {
        const after = new Map(configs ?? [])
        const texts = [...Object.entries(record.set), ...record.unset.map((key) => [key, null] as const)].map(
          ([key, value]): ChangeText => {
            const old = configs === null ? '' : `${configs.get(key) ?? 'default'} `
            if (value === null) after.delete(key)
            else after.set(key, value)
            return [`${name}: ${key} ${old}→ ${value ?? 'default'}`, place]
          },
        )
        this.#topics.set(topicId, { ...known, configs: configs === null ? null : after })
        return texts
      }
    }
  }

  #topicState(topicId: string): KnownTopic | undefined {
    const fromRecords = this.#topics.get(topicId)
    const before = this.#baseline.topicsById.get(topicId)
    if (fromRecords !== undefined) return fromRecords
    if (before === undefined) {
      const name = this.#baseline.retainedTopics?.get(topicId)?.topic.name
      return name === undefined ? undefined : { name, partitionCount: 0, configs: null, isRetained: true }
    }
    const { name, partitions, configs } = before
    return this.#isBaselineExact
      ? { name, partitionCount: partitions.length, configs }
      : { name, partitionCount: 0, configs: null }
  }

  #describeSecurityChange(record: SecurityRecord): readonly ChangeText[] {
    switch (record.type) {
      case 'credential-set':
        return [[`User ${record.user}: password set`]]
      case 'credential-removed':
        return [[`User ${record.user}: password removed`]]
      case 'acl-added':
        this.#acls.set(record.id, record)
        return [[`ACL added: ${aclText(record)}`]]
      case 'acl-removed': {
        const acl = this.#acls.get(record.id) ?? this.#baseline.security.acls.get(record.id)
        return [[acl === undefined ? 'An ACL was removed' : `ACL removed: ${aclText(acl)}`]]
      }
      case 'quota-set':
        return [[`Quota of ${entityText(record.entity)}: ${record.key} → ${record.value}`]]
      case 'quota-removed':
        return [[`Quota of ${entityText(record.entity)}: ${record.key} removed`]]
      case 'secret-made':
        return []
    }
  }
}

function settingsText({ broker, set, unset }: RecordOf<'broker-settings-changed'>): ChangeText {
  const changes = [
    ...Object.entries(set).map(([name, value]) => `${fromStoredSettingName(name)}=${value}`),
    ...unset.map((name) => `${fromStoredSettingName(name)} reset to its startup value`),
  ].join(', ')
  return broker === 'all' ? [`All brokers: ${changes}`] : [`Broker ${broker}: ${changes}`, { brokerId: broker }]
}

function brokerChange({ brokerId }: { readonly brokerId: number }, predicate: string): ChangeText[] {
  return [[`Broker ${brokerId}${predicate}`, { brokerId }]]
}

function aclText({ permission, principal, host, operation, resourceType, pattern, name }: Acl): string {
  const from = host === '*' ? '' : ` from ${host}`
  const which = pattern === 'prefixed' ? `${resourceType}s that begin with ${name}` : `${resourceType} ${name}`
  return `${permission} ${principal}${from} to ${operation} ${which}`
}

function entityText({ user, clientId, address }: QuotaEntity): string {
  const parts = [
    ...(user === undefined ? [] : [user === null ? 'all users' : `user ${user}`]),
    ...(clientId === undefined ? [] : [clientId === null ? 'all clients' : `client ${clientId}`]),
    ...(address === undefined ? [] : [address === null ? 'all addresses' : `address ${address}`]),
  ]
  return parts.join(', ')
}

function sitesText({ active, switch: siteSwitch }: Sites): string {
  if (siteSwitch !== null) return `The switch to site ${siteSwitch.to} is in its ${siteSwitch.phase} phase`
  return active === null ? 'The cluster no longer has sites' : `Site ${active} is active`
}
