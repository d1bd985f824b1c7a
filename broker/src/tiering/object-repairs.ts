/** Has a missing or corrupt object uploaded again by any replica that still has its records. */
import { type LostObject, parseKey } from '@stratalog/bucket'
import { withAbort } from '@stratalog/proto/waiting'
import type { TopicIdPartition } from '../cluster/cluster-types.ts'
import { nullOnError } from '../cluster/leader-requests.ts'
import { BUCKET_REPAIR } from './peer-requests.ts'
import type { TieringContext } from './tiered-replica.ts'

/** Readers cause at most one attempt per object in this time. */
const RETRY_MS = 10_000
const ATTEMPTS_MAX = 16

export class ObjectRepairs {
  readonly #shared: TieringContext
  /** When each recent attempt ended, in monotonic time, by the object's SHA-256; infinite while it is in flight. */
  readonly #attempts = new Map<string, number>()

  constructor(shared: TieringContext) {
    this.#shared = shared
    shared.host.requests.serve(BUCKET_REPAIR, async ({ object, ...partition }) => {
      if (parseKey(object.key)?.startOffset !== object.startOffset) return false
      return (await shared.replicaOf(partition)?.repair(object)) ?? false
    })
  }

  /** Starts a repair in the background, unless this object or too many others had one recently. */
  start(partition: TopicIdPartition, object: LostObject): void {
    const { host, track } = this.#shared
    for (const [sha256, endedMs] of this.#attempts) {
      if (host.clock.monotonicMs() - endedMs >= RETRY_MS) this.#attempts.delete(sha256)
    }
    if (this.#attempts.has(object.sha256) || this.#attempts.size >= ATTEMPTS_MAX) return
    this.#attempts.set(object.sha256, Number.POSITIVE_INFINITY)
    const recordEnd = (): void => void this.#attempts.set(object.sha256, host.clock.monotonicMs())
    void track(this.run(partition, object).then(recordEnd, host.onFatal))
  }

  /** Asks the replicas in turn. Returns whether one has uploaded the object. */
  async run(
    { topicId, partition }: TopicIdPartition,
    { key, startOffset, endOffset, sha256 }: LostObject,
  ): Promise<boolean> {
    const { host, signal } = this.#shared
    const topic = host.image().topicsById.get(topicId)
    const request = { topicId, partition, object: { key, startOffset, endOffset, sha256 } }
    for (const { brokerId } of topic?.partitions[partition]?.replicas ?? []) {
      if (signal.aborted || (brokerId !== host.brokerId && !host.isUp(brokerId))) continue
      const repairing = withAbort(host.requests.send(brokerId, BUCKET_REPAIR, request), signal, 'SHUTTING_DOWN')
      if ((await nullOnError(repairing)) !== true) continue
      host.logger.warn(
        { topic: topic?.name, partition, key, brokerId },
        'tiered storage: a lost object was uploaded again',
      )
      return true
    }
    return false
  }
}
