/** The coordinator partitions of one internal topic on this broker, one for each open local replica. */
import type { Partition } from '../partition/partition.ts'
import type { CoordinatorPartition, EpochCoordinator } from './coordinator-partition.ts'

type Closable<Active extends EpochCoordinator> = CoordinatorPartition<Active> & { close(): Promise<void> | void }

export class HostedPartitions<Active extends EpochCoordinator> {
  readonly #hosted = new Map<number, { readonly replica: Partition; readonly coordinator: Closable<Active> }>()

  get(partition: number): CoordinatorPartition<Active> | undefined {
    return this.#hosted.get(partition)?.coordinator
  }

  add(partition: number, replica: Partition, coordinator: Closable<Active>): void {
    this.#hosted.set(partition, { replica, coordinator })
  }

  /** Removes a partition and closes its coordinator. */
  close(partition: number): Promise<void> | void {
    const hosted = this.#hosted.get(partition)
    this.#hosted.delete(partition)
    return hosted?.coordinator.close()
  }

  /** The numbers of the hosted partitions that match `filter`; by default, all. */
  partitions(filter: (coordinator: CoordinatorPartition<Active>) => boolean = () => true): number[] {
    return [...this.#hosted].filter(([, { coordinator }]) => filter(coordinator)).map(([partition]) => partition)
  }

  /**
   * The partitions whose replica was closed or reopened.
   * @param openReplicas the replicas that are open now.
   */
  stalePartitions(openReplicas: ReadonlyMap<number, Partition>): number[] {
    return [...this.#hosted].filter(([id, { replica }]) => openReplicas.get(id) !== replica).map(([id]) => id)
  }

  /** The coordinators of the partitions that this broker leads. */
  *activeCoordinators(): Generator<Active> {
    for (const { coordinator } of this.#hosted.values()) {
      const { activeOrNull } = coordinator
      if (activeOrNull !== null) yield activeOrNull
    }
  }

  /** Describes, for operators, each coordinator that has failed permanently. */
  problems(): string[] {
    return [...this.#hosted.values()].flatMap(({ coordinator }) => coordinator.problem ?? [])
  }
}
