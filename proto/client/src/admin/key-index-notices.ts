/** Warns of the ways in which a topic with a key index loses keys or rejects producers. */
import { cli } from '@stratalog/proto/terminal-text'
import type { Notices } from '../notices.ts'
import type { TopicMetadata } from '../topic-metadata.ts'

/** Warns once if the topic has an index, and a retention that it only inherits. */
export function warnOfInheritedRetention(notices: Notices, { name, configs }: TopicMetadata): void {
  if (configs['key.index'] !== 'true' || 'retention.ms' in configs) return
  if (!(configs['cleanup.policy'] ?? 'delete').includes('delete')) return
  notices.reportOnce(`key retention ${name}`, {
    code: 'KEYS_EXPIRE',
    message: `topic ${name} has a key index but no retention of its own, so the brokers' default retention (7 days unless changed) deletes inactive keys and older events`,
    hint: 'Set cleanup.policy=compact to keep the last value of each key, retention.ms=-1 to keep all events, or retention.ms to the time after which keys should expire.',
  })
}

/** For a topic whose index is being enabled, and which may have running producers. */
export function warnOfPartitioners(notices: Notices, { name, partitions }: TopicMetadata): void {
  if (partitions.length === 1) return
  notices.report({
    code: 'PARTITIONER_ENFORCED',
    message: `with its key index, topic ${name} rejects records from producers that do not use Java's default partitioner`,
    hint: `Set partitioner=murmur2_random in librdkafka and the clients built on it. \`${cli`key status ${name}`}\` shows whether older records are misplaced, and key.index=false lifts the rule.`,
  })
}
