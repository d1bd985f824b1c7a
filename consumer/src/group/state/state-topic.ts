/** Creates, checks and reads the compacted topic that has a group's state. */
import { isUtf8 } from 'node:buffer'
import { type Client, isStratalogError, type TopicMetadata } from '@stratalog/client'
import { fallbackOn, StratalogError } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { retrying } from '@stratalog/proto/waiting'
import type { AssignOptions } from '../../positions.ts'
import { settledOffsets } from '../../settled-offsets.ts'
import type { Subscription } from '../../subscription.ts'
import { CHECKPOINT_HEADER, type Checkpoint, decodeCheckpoint } from './checkpoint.ts'
import { type Scope, StateMemory, type Writes } from './state-store.ts'

export interface StateTopicOptions {
  readonly client: Client
  readonly name: string
  /** The input topics; none for a source, whose state has one partition. */
  readonly inputs: readonly string[]
  /** Opens a subscription of a new consumer with default options. */
  readonly assign: (selection: AssignOptions, signal: AbortSignal) => Promise<Subscription>
}

export interface StoredState {
  /** By prefix. */
  readonly scopes: ReadonlyMap<string, Scope>
  readonly checkpoint: Checkpoint | null
  readonly hasLostTombstones: boolean
}

const CONFIGS = { 'cleanup.policy': 'compact', 'retention.ms': '-1', 'retention.bytes': '-1' }

export class StateTopic {
  /** 0 until {@link ensure} has resolved. */
  partitionCount = 0
  readonly #options: StateTopicOptions

  constructor(options: StateTopicOptions) {
    this.#options = options
  }

  /**
   * Creates the topic if it has not been seen, and checks it against the inputs.
   * Errors: INVALID_PARTITIONS; INVALID_CONFIG; UNKNOWN_TOPIC_OR_PARTITION for an input; the broker's error.
   */
  async ensure(signal: AbortSignal): Promise<void> {
    const { client, name } = this.#options
    const describe = (names: readonly string[]): Promise<readonly TopicMetadata[]> =>
      retrying(client.options.requestTimeoutMs, signal, () => client.admin.describeTopics(names, { signal }))
    const inputs = this.#options.inputs.length === 0 ? [] : await describe(this.#options.inputs)
    const partitionCount = inputs[0]?.partitions.length ?? 1
    assertSameCount(inputs, 'Send the records of one through a topic with as many partitions as the other.')
    let [topic] = await client.admin
      .describeTopics([name], { signal })
      .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
    if (topic === undefined) {
      const replicationFactor = Math.max(0, ...inputs.map((input) => input.replicationFactor))
      await client.admin
        .createTopic({ name, partitionCount, replicationFactor, configs: CONFIGS }, { signal })
        .catch((cause: unknown) => {
          if (isStratalogError(cause, 'TOPIC_ALREADY_EXISTS')) return
          if (!isStratalogError(cause) || cause.retriable || signal.aborted) throw cause
          const command = cli`topic create ${name} --partitions ${partitionCount} --config cleanup.policy=compact`
          const hint = `Set state.topic, or ask an administrator to run: ${command}`
          throw new StratalogError(cause.code, `the state topic ${name} cannot be created: ${cause.message}`, {
            cause,
            hint,
          })
        })
      ;[topic] = await describe([name])
    }
    const remedy =
      'Keys have moved to other partitions. Regroup the input through a new topic: see docs/state.md#changes.'
    assertSameCount([topic!, ...inputs], remedy)
    const configs = await client.admin
      .describeTopicConfig(name, { signal })
      .catch(fallbackOn('TOPIC_AUTHORIZATION_FAILED', []))
    if (configs.some(({ key, value }) => key === 'cleanup.policy' && value !== 'compact')) {
      const hint = `Set another state.topic, or run: ${cli`topic alter ${name} --config cleanup.policy=compact`}`
      throw new StratalogError('INVALID_CONFIG', `retention would delete records of the state topic ${name}`, { hint })
    }
    this.partitionCount = partitionCount
  }

  /**
   * Reads a partition, with every transaction that has written to it so far.
   * @param prefixLength the length of the part of a key that names its scope.
   * Errors: STATE_TOO_LARGE; those of a consumer.
   */
  async read(partition: number, prefixLength: number, memory: StateMemory, signal: AbortSignal): Promise<StoredState> {
    const { client, name: topic, assign } = this.#options
    const scopes = new Map<string, Scope>()
    let checkpoint: Buffer | null = null
    let hasLostTombstones = false
    await settledOffsets(client, [{ topic, partition }], signal)
    await using subscription = await assign(
      { partitions: [{ topic, partition }], from: 'earliest', until: 'end' },
      signal,
    )
    subscription.on('tombstonesRemoved', () => {
      hasLostTombstones = true
    })
    // The log has the partition's past sizes, which need not fit beside the other partitions.
    const history = new StateMemory(memory.bytesMax)
    for await (const batch of subscription.batches()) {
      const mayHaveCheckpoint = batch.mayHaveHeader(CHECKPOINT_HEADER)
      const writesByScope = new Map<string, Writes>()
      for (const record of batch) {
        const { rawKey, rawValue: value } = record
        const key = rawKey?.toString() ?? ''
        const writes = writesByScope.getOrInsertComputed(key.slice(0, prefixLength), () => new Map())
        writes.set(key.slice(prefixLength), value && (isUtf8(value) ? value.toString() : Buffer.from(value)))
        if (mayHaveCheckpoint)
          checkpoint = record.headers.find((each) => each.key === CHECKPOINT_HEADER)?.value ?? checkpoint
      }
      for (const [prefix, writes] of writesByScope) {
        const scope = scopes.getOrInsertComputed(prefix, () => ({ prefix, entries: new Map() }))
        history.apply(scope, writes)
        if (scope.entries.size === 0) scopes.delete(prefix)
      }
    }
    memory.adopt(history)
    return { scopes, checkpoint: decodeCheckpoint(String(checkpoint)), hasLostTombstones }
  }
}

function assertSameCount([first, ...others]: readonly TopicMetadata[], hint: string): void {
  const other = others.find(({ partitions }) => partitions.length !== first!.partitions.length)
  if (other === undefined) return
  const text = `${first!.name} has ${first!.partitions.length} partitions, but ${other.name} has ${other.partitions.length}`
  throw new StratalogError('INVALID_PARTITIONS', `${text}, so they cannot share state`, { topic: other.name, hint })
}
