/** Runs a subscription's records through a handler with state: starts each partition once all its inputs are assigned. */
import { invalidOption, onAbort, withAbort } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import { handlerCaller } from '../../call-scope.ts'
import { ChangeSignal } from '../../change-signal.ts'
import type { PartitionState } from '../../partition-state.ts'
import { RecordExecutor } from '../run/record-executor.ts'
import { isIntendedAbort, type RunnerContext } from '../run/record-runner.ts'
import { type Chunk, stateOffsetsOf, stateRecordsOf } from './state-commits.ts'
import type { StateSettings } from './state-options.ts'
import { type BatchesOf, type PartitionContext, StatePartition } from './state-partition.ts'
import { StateMemory } from './state-store.ts'
import { StateTopic, type StateTopicOptions } from './state-topic.ts'

export interface StateRunnerContext<K, V>
  extends Pick<RunnerContext<K, V>, 'session' | 'scope' | 'onPoisoned' | 'endSubscription'>,
    Pick<StateTopicOptions, 'assign'> {
  readonly batchesOf: BatchesOf<K, V>
  /** The error that has ended the subscription, if any. */
  readonly failure: () => StratalogError | null
}

export class StateRunner<K, V> {
  readonly #settings: StateSettings<K, V>
  readonly #context: StateRunnerContext<K, V>
  readonly #partitions = new Set<StatePartition<K, V>>()
  readonly #pauseChanged = new ChangeSignal()
  readonly #stopping = new AbortController()
  #failure: { readonly error: unknown } | null = null

  /** Errors: INVALID_CONFIG for a subscription that cannot have state. */
  constructor(settings: StateSettings<K, V>, context: StateRunnerContext<K, V>) {
    const { topics, topicPattern, assignor } = context.session.options
    if (topicPattern !== '') throw invalidOption('topicPattern', topicPattern, 'unset with state; name the topics')
    if (topics.length > 1 && assignor !== 'range')
      throw invalidOption('assignor', assignor || undefined, "'range' if several topics share state")
    if (settings.source === null && topics.includes(settings.topic))
      throw invalidOption('state.topic', settings.topic, 'a topic that is not an input')
    this.#settings = settings
    this.#context = context
  }

  /** Runs until the subscription ends, the signal is aborted, or an error occurs. */
  async run(): Promise<void> {
    const { session, failure } = this.#context
    const { endSignal, member } = session
    const { run } = this.#settings
    // When closing the subscription gives up waiting for the handlers, this run stops waiting for them too.
    const abandoned = Promise.withResolvers<void>()
    const stopListening = [whenAborted(endSignal, abandoned.resolve), onAbort(run.signal, (error) => this.#stop(error))]
    const shared = await this.#open()
    const starting = this.#startPartitions(shared).catch((error: unknown) => {
      if (!shared.signal.aborted) this.#stop(error)
    })
    const drain = async (): Promise<void> => {
      await starting
      await Promise.all(Array.from(this.#partitions, ({ stopped }) => stopped.promise))
      await shared.series.end(member.client.options.requestTimeoutMs)
      await Promise.all(Array.from(this.#partitions, ({ done }) => done))
    }
    await Promise.race([drain(), abandoned.promise])
    this.#stopping.abort()
    shared.executor.close()
    for (const stop of stopListening) stop()
    if (endSignal.aborted) void shared.series.end(0)
    const error = this.#failure === null ? failure() : this.#failure.error
    if (error !== null && !isIntendedAbort(error, run)) throw error
  }

  onPauseChanged(): void {
    this.#pauseChanged.notify()
  }

  /** Errors: INVALID_REQUEST if the partition's state is in use. */
  assertMaySeek(state: PartitionState): void {
    if (!this.#context.session.handover.partitionOf(state)?.hold) return
    const hint = 'Seek in onAssigned, or stop the group and use `stratalog group seek`.'
    throw new StratalogError('INVALID_REQUEST', 'a partition cannot seek while a run has its state', { hint })
  }

  async #open(): Promise<PartitionContext<K, V>> {
    const { session, scope, assign, batchesOf, onPoisoned, endSubscription } = this.#context
    const { client, group } = session.member
    const settings = this.#settings
    const { signal } = this.#stopping
    const stop = (error: unknown): void => this.#stop(error)
    const series = await settings.run.transactions!.transaction((tx) =>
      tx.series<Chunk>({
        offsetsOf: (chunks) => stateOffsetsOf(session, chunks),
        recordsOf: (chunks) => stateRecordsOf(settings.topic, chunks),
        onDropped: () => {},
        // Later records have seen the chunk's writes, so no error policy can leave it out.
        onRefused: (chunk, error) => {
          stop(error)
          chunk.seriesInput.drop()
        },
        onFailed: (error) => {
          stop(error)
          // After an unknown outcome, only the coordinator knows which offsets are committed.
          if (error.code === 'TRANSACTION_OUTCOME_UNKNOWN') endSubscription(error)
        },
        signal,
      }),
    )
    const inputs = settings.source === null ? session.options.topics : []
    return {
      settings,
      session,
      group,
      series,
      batchesOf,
      signal,
      stop,
      memory: new StateMemory(settings.bytesMax),
      topic: new StateTopic({ client, name: settings.topic, inputs, assign }),
      executor: new RecordExecutor(settings.run, { session, scope, signal, stop, onPoisoned }),
      callInScope: handlerCaller(scope),
      pauseChanged: this.#pauseChanged,
    }
  }

  /** Errors: CANCELLED when the run stops. */
  async #startPartitions(shared: PartitionContext<K, V>): Promise<never> {
    const { handover, options } = this.#context.session
    await Promise.all([shared.executor.prepare(), shared.topic.ensure(shared.signal)])
    for (;;) {
      const free = [...handover.partitions].filter(
        (each) => each.isReady && !each.revocationSignal.aborted && !each.hold,
      )
      const failed = free.find(({ tracker }) => tracker === null)
      if (failed !== undefined) throw failed.state!.failure
      for (const inputs of Map.groupBy(free, ({ topicPartition }) => topicPartition.partition).values()) {
        if (inputs.length < options.topics.length || shared.signal.aborted) continue
        const partition = new StatePartition(inputs, shared)
        this.#partitions.add(partition)
        void partition.done.then(() => {
          this.#partitions.delete(partition)
          handover.assigned.notify()
        })
      }
      await withAbort(handover.assigned.wait(), shared.signal)
    }
  }

  #stop(error: unknown): void {
    this.#failure ??= { error }
    this.#stopping.abort()
  }
}
