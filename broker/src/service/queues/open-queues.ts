/** The queues that are open on this broker. Applies changes of their groups' stored state to them. */
import { StratalogError } from '@stratalog/proto'
import type { GroupRecord } from '../../coordinator/consumer-groups/group-records.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import { NO_CONTROLS } from '../../coordinator/queues/queue-types.ts'
import type { Queue } from './queue.ts'

export class OpenQueues {
  /** Keyed first by active coordinator, then by topic id and group. Each leadership term has its own coordinator. */
  readonly #queues = new Map<ActiveCoordinator, Map<string, Queue>>()

  /**
   * Registers a newly opened queue. Applies the group's controls (pause, rate limit and bindings) to it now, and again
   * whenever they change.
   * @returns the queue.
   */
  add(active: ActiveCoordinator, groupId: string, topicId: string, queue: Queue): Queue {
    let queues = this.#queues.get(active)
    if (queues === undefined) {
      queues = new Map()
      this.#queues.set(active, queues)
      active.onCommand((records) => {
        for (const record of records) this.#applyRecord(active, record)
      })
    }
    queues.set(keyOf(groupId, topicId), queue)
    queue.setControls(active.controlsOf(groupId, topicId))
    return queue
  }

  /** Returns null if the queue is not open. */
  find(active: ActiveCoordinator, groupId: string, topicId: string): Queue | null {
    const queue = this.#queues.get(active)?.get(keyOf(groupId, topicId))
    return queue === undefined || queue.isClosed ? null : queue
  }

  /** Releases closed queues. To be called periodically. */
  prune(): void {
    for (const [active, queues] of this.#queues) {
      for (const [key, { isClosed }] of queues) if (isClosed) queues.delete(key)
      if (active.isOver) this.#queues.delete(active)
    }
  }

  #applyRecord(active: ActiveCoordinator, record: GroupRecord): void {
    if (record.type === 'queue-end' && record.value === null) {
      // The group's progress was deleted. An open queue would continue from memory and write part of it back.
      const error = new StratalogError('NOT_COORDINATOR', `the progress of group ${record.groupId} was deleted`)
      this.find(active, record.groupId, record.topicId)?.close(error)
    } else if (record.type === 'queue-controls') {
      const queue = this.find(active, record.groupId, record.topicId)
      // Deleting a group also deletes its controls. Ignore that change, or the group would receive the jobs that its
      // controls held back.
      if (active.shard.hasStartedOn(record.groupId, record.topicId)) queue?.setControls(record.value ?? NO_CONTROLS)
    }
  }
}

function keyOf(groupId: string, topicId: string): string {
  return `${topicId}/${groupId}`
}
