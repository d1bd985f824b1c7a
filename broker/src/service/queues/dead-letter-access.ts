/**
 * Decides whether failed jobs may be written to `TOPIC.dead`.
 *
 * Any topic can be consumed as a queue with Read alone, so consuming must not be enough to create or write to another
 * topic. Dead letters are therefore authorized as follows:
 *
 * - If the topic is configured as a queue, they are allowed. The user who configured it needed a permission on the
 *   dead-letter topic to do so.
 * - For any other topic, the worker itself needs the permission.
 */
import { DEAD_SUFFIX } from '@stratalog/proto'
import type { TopicDefaults } from '../../config/topic-config.ts'
import type { JobResult } from '../../coordinator/queues/queue-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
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
    const name = topic + DEAD_SUFFIX
    const mayWrite = access.allows(caller, 'write', 'topic', name)
    return (mayWrite && (this.#exists(name) || this.#mayCreate(caller, name))) || this.isQueue(topic)
  }

  /** As {@link allows}, for a job that has failed. A denial is written to the audit log. */
  authorize(caller: AccessCaller, topic: string): boolean {
    if (this.isQueue(topic)) return true
    const { access } = this.#options
    const name = topic + DEAD_SUFFIX
    if (access.authorizationError(caller, 'write', 'topic', name) !== null) return false
    return this.#exists(name) || access.authorizationErrorUnlessAny(caller, creationPermissions(name)) === null
  }

  /**
   * Checks the permission for a set of job results. If a result fails its job, uses {@link authorize}, which audits a
   * denial. Otherwise uses {@link allows}: a retry can still cause a dead letter if it was the job's last attempt.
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
    const name = topic + DEAD_SUFFIX
    const write = { operation: 'write', type: 'topic', name } as const
    const alternatives = this.#exists(name) ? [...creationPermissions(name), write] : creationPermissions(name)
    const denial = this.#options.access.authorizationErrorUnlessAny(caller, alternatives)
    if (denial !== null) throw denial
  }

  /** Whether {@link assertConfigurable} accepts queue settings. Writes nothing to the audit log. */
  allowsConfiguring(caller: AccessCaller, topic: string): boolean {
    const name = topic + DEAD_SUFFIX
    const mayWrite = this.#exists(name) && this.#options.access.allows(caller, 'write', 'topic', name)
    return mayWrite || this.#mayCreate(caller, name) || this.isQueue(topic)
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
