/** Serves the requests that brokers send to the registry's leader. The state is loaded for the first of them. */

import { type InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import type { CommandResult, FeedCursor, FeedPage, RegistryCommand } from '@stratalog/registry/state'
import type { ActiveRegistry } from '../../coordinator/schema-host/active-registry.ts'
import { SchemaPartition } from '../../coordinator/schema-host/schema-partition.ts'
import { SCHEMAS_TOPIC } from '../../metadata/schemas-topic.ts'
import type { Partition } from '../../partition/partition.ts'
import { PartitionReplicatedLog } from '../../partition/partition-replicated-log.ts'
import { orThrow } from '../../runtime/result-or-error.ts'
import type { SchemaOptions } from './schema-options.ts'

export class RegistryHost {
  readonly #options: SchemaOptions
  readonly #idGap: { count: number }
  #hosted: { readonly replica: Partition; readonly coordinator: SchemaPartition } | null = null

  constructor(options: SchemaOptions) {
    this.#options = options
    this.#idGap = { count: options.skippedSchemaIdCount ?? 0 }
  }

  /** Describes a permanent failure for operators; null if there is none. */
  get problem(): string | null {
    return this.#hosted?.coordinator.problem ?? null
  }

  async pageAfter(cursor: FeedCursor): Promise<FeedPage> {
    return await this.#active().pageAfter(cursor)
  }

  async execute(command: RegistryCommand): Promise<CommandResult> {
    return await this.#active().execute(command)
  }

  close(): void {
    this.#hosted?.coordinator.close()
    this.#hosted = null
  }

  /** Errors: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, STORAGE_ERROR. */
  #active(): ActiveRegistry {
    const replica = this.#options.registry.get(SCHEMAS_TOPIC, 0)
    if (this.#hosted?.replica !== replica) this.close()
    if (isStratalogError(replica)) throw new StratalogError('NOT_COORDINATOR', replica.message, { cause: replica })
    this.#hosted ??= { replica, coordinator: this.#open(replica) }
    return orThrow(this.#hosted.coordinator.active)
  }

  #open(replica: Partition): SchemaPartition {
    const { clock, logger, controller, onInvariantBroken, schemaRegistryBytesMax, feedLimits } = this.#options
    return new SchemaPartition({
      topic: SCHEMAS_TOPIC,
      partition: 0,
      log: new PartitionReplicatedLog(replica),
      clock,
      logger,
      onFatal: (error) => onInvariantBroken(error as InvariantError),
      sizeBytesMax: schemaRegistryBytesMax,
      controllerEpoch: () => controller().leaderEpoch,
      idGap: this.#idGap,
      feedLimits,
    })
  }
}
