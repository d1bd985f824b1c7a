/** Warns that a topic with a key index rejects some producers. */
import { cli } from '@stratalog/proto/terminal-text'
import type { Notices } from '../notices.ts'
import type { TopicMetadata } from '../topic-metadata.ts'

/** For a topic whose index is being enabled, and which may have running producers. */
export function warnOfPartitioners(notices: Notices, { name, partitions }: TopicMetadata): void {
  if (partitions.length === 1) return
  notices.report({
    code: 'PARTITIONER_ENFORCED',
    message: `with its key index, topic ${name} rejects records from producers that do not use Java's default partitioner`,
    hint: `Set partitioner=murmur2_random in librdkafka and the clients built on it. \`${cli`key status ${name}`}\` shows whether older records are misplaced, and key.index=false lifts the rule.`,
  })
}
