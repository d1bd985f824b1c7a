/**
 * Decides whether failed jobs may be written to `TOPIC.dead`.
 *
 * The Read permission is enough to consume any topic as a queue, but it must not allow a worker to create or write to
 * another topic. Dead letters are therefore authorized as follows:
 *
 * - If the topic is configured as a queue, they are allowed. The user who configured it needed a permission on the
 *   dead-letter topic to do so.
 * - For any other topic, the worker itself needs the permission.
 */

import { DEAD_SUFFIX } from '@stratalog/proto'
import type { TopicDefaults } from '../../config/topic-config.ts'
import type { JobResult } from '../../coordinator/queues/queue-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import { type AccessCaller, type AccessControl, CLUSTER, creationPermissions } from '../../security/access-control.ts'

export interface DeadLetterAccessOptions {
  readonly access: Pick<AccessControl, 'allows' | 'authorizationError' | 'authorizationErrorUnlessAny'>
  readonly image: () => Pick<MetadataImage, 'topicsByName'>
  readonly topicDefaults: TopicDefaults
}

/**
 * Any of these makes a topic a queue, as does `queue.unfinished.jobs=keep`. `queue.max.records` does not, because it
 * also bounds ordinary topics.
 */
const QUEUE_CONFIGS = ['queue.done.jobs', 'queue.attempts', 'queue.ttl.ms', 'queue.order', 'queue.priorities']

export class DeadLetterAccess {
  readonly #options: DeadLetterAccessOptions

  constructor(options: DeadLetterAccessOptions) {
    this.#options = options
  }

  /**
   * Whether the topic is configured as a queue, by its own settings or by a broker default that deletes finished jobs.
   */
  isQueue(topic: string): boolean {
    const { image, topicDefaults } = this.#options
    const configs = image().topicsByName.get(topic)?.configs
    if (configs === undefined) return false
    return hasQueueConfig(configs) || topicDefaults.get('queue.done.jobs') === 'delete'
  }

  /** Whether the caller's failed jobs may be dead-lettered. Used before any job has failed, so nothing is audited. */
  allows(caller: AccessCaller, topic: string): boolean {
    const { access } = this.#options
    const deadLetterTopic = topic + DEAD_SUFFIX
    const mayWrite = access.allows(caller, 'write', 'topic', deadLetterTopic)
    return (
      (mayWrite && (this.#exists(deadLetterTopic) || this.#mayCreate(caller, deadLetterTopic))) || this.isQueue(topic)
    )
  }

  /** As {@link allows}, for a job that has failed. A denial is written to the audit log. */
  authorize(caller: AccessCaller, topic: string): boolean {
    if (this.isQueue(topic)) return true
    const { access } = this.#options
    const deadLetterTopic = topic + DEAD_SUFFIX
    if (access.authorizationError(caller, 'write', 'topic', deadLetterTopic) !== null) return false
    return (
      this.#exists(deadLetterTopic) ||
      access.authorizationErrorUnlessAny(caller, creationPermissions(deadLetterTopic)) === null
    )
  }

  /**
   * Whether these job results may cause dead letters. If one of them is `fail`, uses {@link authorize}, which audits a
   * denial. Otherwise uses {@link allows}. The check is needed even then, because a `retry` after the job's last
   * attempt also causes a dead letter.
   */
  allowsResults(caller: AccessCaller, topic: string, results: readonly JobResult[]): boolean {
    const hasFailed = results.some(({ outcome }) => outcome.kind === 'fail')
    return hasFailed ? this.authorize(caller, topic) : this.allows(caller, topic)
  }

  /**
   * Checks the settings that a topic is created or altered with. Errors: TOPIC_AUTHORIZATION_FAILED if they would make
   * it a queue and the caller has no permission on the dead-letter topic.
   */
  assertConfigurable(caller: AccessCaller, topic: string, configs: ReadonlyMap<string, string>): void {
    if (!hasQueueConfig(configs) || this.isQueue(topic)) return
    const deadLetterTopic = topic + DEAD_SUFFIX
    const write = { operation: 'write', type: 'topic', name: deadLetterTopic } as const
    const alternatives = this.#exists(deadLetterTopic)
      ? [...creationPermissions(deadLetterTopic), write]
      : creationPermissions(deadLetterTopic)
    orThrow(this.#options.access.authorizationErrorUnlessAny(caller, alternatives))
  }

  /** Whether {@link assertConfigurable} would accept queue settings from this caller. A denial is not audited. */
  allowsConfiguring(caller: AccessCaller, topic: string): boolean {
    const deadLetterTopic = topic + DEAD_SUFFIX
    const mayWrite =
      this.#exists(deadLetterTopic) && this.#options.access.allows(caller, 'write', 'topic', deadLetterTopic)
    return mayWrite || this.#mayCreate(caller, deadLetterTopic) || this.isQueue(topic)
  }

  #mayCreate(caller: AccessCaller, topic: string): boolean {
    const { access } = this.#options
    return access.allows(caller, 'create', 'cluster', CLUSTER) || access.allows(caller, 'create', 'topic', topic)
  }

  #exists(topic: string): boolean {
    return this.#options.image().topicsByName.has(topic)
  }
}

function hasQueueConfig(configs: ReadonlyMap<string, string>): boolean {
  return QUEUE_CONFIGS.some((key) => configs.has(key)) || configs.get('queue.unfinished.jobs') === 'keep'
}
