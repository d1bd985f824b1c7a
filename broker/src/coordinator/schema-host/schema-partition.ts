/** The schema registry's partition on this broker. Followers only replicate it; a new leader replays it from the start. */
import { StratalogError } from '@stratalog/proto'
import { decodeEntry, RegistryState } from '@stratalog/registry/state'
import type { DecodedBatch, ReplicatedState } from '../../replication/log-follower.ts'
import { CoordinatorPartition, type CoordinatorPartitionOptions, type LoadAttempt } from '../coordinator-partition.ts'
import { ActiveRegistry, type ActiveRegistryOptions } from './active-registry.ts'

export type SchemaPartitionOptions = CoordinatorPartitionOptions &
  Pick<ActiveRegistryOptions, 'sizeBytesMax' | 'controllerEpoch' | 'idGap' | 'feedLimits'>

export class SchemaPartition extends CoordinatorPartition<ActiveRegistry> {
  readonly #options: SchemaPartitionOptions
  readonly #stopListening: () => void

  constructor(options: SchemaPartitionOptions) {
    super(options, 'schema', (load) => this.#load(load))
    this.#options = options
    this.#stopListening = options.log.onAdvance(() => this.checkLeadership())
    this.checkLeadership()
  }

  close(): void {
    this.#stopListening()
    this.end(new StratalogError('SHUTTING_DOWN'))
  }

  /** @returns a function that stops the replay. */
  #load(load: LoadAttempt<ActiveRegistry>): () => void {
    const { log, topic } = this.#options
    const loaded = new LoadedRegistry(log.localStartOffset)
    return this.replay(load, loaded, { topic }, () => this.#activate(load, loaded))
  }

  #activate(load: LoadAttempt<ActiveRegistry>, { state, appliedEnd }: LoadedRegistry): void {
    const { epoch } = load
    const onFailed = (error: StratalogError): void => this.onAppendFailed(active, error)
    // Two loads of one epoch that end at the same offset have the same entries in the same order, unless compaction ran
    // between them. The time covers that case.
    const feedId = `${epoch}/${appliedEnd}/${this.#options.clock.nowMs()}`
    const active = new ActiveRegistry({ ...this.#options, state, epoch, feedId, onFailed })
    load.complete(active)
  }
}

/** The state that results from replaying the log. */
class LoadedRegistry implements ReplicatedState {
  readonly appliesInBulk = true
  readonly state = new RegistryState()
  appliedEnd: number

  constructor(logStartOffset: number) {
    this.appliedEnd = logStartOffset
  }

  async apply(batches: readonly DecodedBatch[]): Promise<void> {
    for (const { endOffset, records } of batches) {
      for (const { key, value } of records) this.state.apply(decodeEntry(key, value))
      this.appliedEnd = endOffset
    }
  }

  skipTo(offset: number): void {
    this.appliedEnd = offset
  }
}
