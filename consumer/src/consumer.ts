/** The consumer. It has a client and at most one open subscription, so `prefetchBytesMax` limits the whole consumer. */
import {
  type Bytes,
  Client,
  type ClientOptions,
  type CloseOptions,
  checkClientOptions,
  closeTimeoutOf,
  createClient,
  isStratalogError,
  StratalogError,
  throwIfAborted,
} from '@stratalog/client'
import { runInBackground } from '@stratalog/client/background'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
import type { SubscriptionSetup } from './base-subscription.ts'
import { GroupSubscription } from './group/group-subscription.ts'
import { isIntendedAbort } from './group/run/record-runner.ts'
import {
  RUN_OPTIONS,
  type RunOptions,
  resolveRunOptions,
  type TransactionalRunOptions,
} from './group/run/run-options.ts'
import {
  type AnyStatefulOptions,
  isStateful,
  type RunSourceOptions,
  resolveSourceOptions,
  resolveStateOptions,
  STATEFUL_RUN_OPTIONS,
  type StatefulRunOptions,
  type UntypedState,
} from './group/state/state-options.ts'
import { StateTopic, type StateTopicOptions } from './group/state/state-topic.ts'
import {
  type GroupStart,
  resolveSubscribeOptions,
  SUBSCRIBE_OPTIONS,
  type SubscribeOptions,
} from './group/subscribe-options.ts'
import {
  CONSUMER_OPTIONS_ADVICE,
  type ConsumerOptions,
  type ResolvedConsumerOptions,
  resolveConsumerOptions,
} from './options.ts'
import {
  type AssignOptions,
  checkAssignOptions,
  invalidRequestError,
  type PartitionAssignment,
  resolveEnd,
  resolveStart,
} from './positions.ts'
import { offsetLookupFor, planStart } from './start-plan.ts'
import { Subscription, type SubscriptionPartition } from './subscription.ts'

/** The options of `consumer.run`, which combine the options of `subscribe` and of the subscription's `run`. */
type GroupRunOptions<K, V> = StatefulSubscribeOptions &
  (RunOptions<K, V> | TransactionalRunOptions<K, V, unknown, unknown> | AnyStatefulOptions<K, V>)

/** With state, `from` defaults to `earliest`, and `assignor` to `range` if there are several topics. */
export interface StatefulSubscribeOptions extends Omit<SubscribeOptions, 'from'> {
  readonly from?: GroupStart | undefined
}

export interface AssignCallOptions {
  /** Cancels the call. After the call has resolved, it cancels the subscription, whose iterations throw CANCELLED. */
  readonly signal?: AbortSignal | undefined
}

const CALL_OPTIONS: OptionNames<AssignCallOptions> = { signal: true }

/**
 * Creates a consumer. Errors: INVALID_CONFIG.
 * @param client a shared client, which stays open when the consumer closes, or options for a client that the consumer
 * owns.
 */
export function createConsumer<K = Buffer, V = Buffer>(
  client: Client | ClientOptions = {},
  options: ConsumerOptions<K, V> = {},
): Consumer<K, V> {
  const resolved = resolveConsumerOptions(options)
  if (client instanceof Client) return new Consumer(client, resolved, false)
  checkClientOptions('createConsumer', client, CONSUMER_OPTIONS_ADVICE)
  return new Consumer(createClient(client), resolved, true)
}

export class Consumer<K = Buffer, V = Buffer> implements AsyncDisposable {
  readonly client: Client
  readonly #options: ResolvedConsumerOptions<K, V>
  readonly #ownsClient: boolean
  readonly #assignWithDefaults: StateTopicOptions['assign'] = (selection, signal) =>
    createConsumer(this.client).assign(selection, { signal })
  #isOpening = false
  #subscription: Subscription<K, V> | GroupSubscription<K, V> | null = null
  #closed = false

  constructor(client: Client, options: ResolvedConsumerOptions<K, V>, ownsClient: boolean) {
    this.client = client
    this.#options = options
    this.#ownsClient = ownsClient
  }

  get subscription(): Subscription<K, V> | GroupSubscription<K, V> | null {
    return this.#subscription
  }

  /**
   * Reads explicitly assigned partitions, without a group. Closes an earlier manual subscription that has been read and
   * has no active loop. Retriable failures are retried for the client's `requestTimeoutMs`.
   *
   * Errors: INVALID_REQUEST for invalid arguments, or if a subscription is open; UNKNOWN_TOPIC_OR_PARTITION;
   * OFFSET_OUT_OF_RANGE under `onOutOfRange: 'fail'`; CANCELLED; CLIENT_CLOSED; network errors.
   */
  async assign(selection: AssignOptions, call: AssignCallOptions = {}): Promise<Subscription<K, V>> {
    checkAssignOptions(selection)
    checkOptions('the call of assign', call, CALL_OPTIONS)
    const { signal } = call
    return await this.#openExclusively(signal, async () => {
      const partitions = await retrying(this.client.options.requestTimeoutMs, signal, () => {
        this.#assertOpen()
        return this.#plan(selection, signal)
      })
      throwIfAborted(signal)
      this.#assertOpen()
      const subscription = new Subscription(this.#replaceSubscription(signal), partitions)
      this.#subscription = subscription
      return subscription
    })
  }

  /**
   * Joins a group and reads the partitions assigned to this member, starting at the committed offsets. Resolves when
   * the member has joined. Retriable failures are retried for the client's `requestTimeoutMs`.
   *
   * Errors: INVALID_REQUEST for invalid arguments, or if a subscription is open; INVALID_CONFIG; INVALID_GROUP_ID,
   * INVALID_REGULAR_EXPRESSION, UNSUPPORTED_ASSIGNOR, GROUP_MAX_SIZE_REACHED; UNRELEASED_INSTANCE_ID if another member
   * holds this instance id for the whole time; CANCELLED; CLIENT_CLOSED; network errors.
   */
  async subscribe(selection: SubscribeOptions, call: AssignCallOptions = {}): Promise<GroupSubscription<K, V>> {
    checkOptions('the call of subscribe', call, CALL_OPTIONS)
    const { signal } = call
    const subscribe = resolveSubscribeOptions(selection, this.#options.rack)
    return await this.#openExclusively(signal, async () => {
      const setup = this.#replaceSubscription(signal)
      const options = { ...setup.options, rack: subscribe.rack }
      const subscription = new GroupSubscription({ ...setup, options, subscribe, assign: this.#assignWithDefaults })
      this.#subscription = subscription
      await subscription.join(this.client.options.requestTimeoutMs)
      return subscription
    })
  }

  /**
   * Joins a group, calls `handler` for each record, and leaves the group at the end. Combines `subscribe` and the
   * subscription's `run`.
   *
   * Resolves when the consumer is closed and all handlers have returned. Errors: as for those two methods.
   */
  run<S = UntypedState, OutKey = Bytes, OutValue = Bytes>(
    options: StatefulSubscribeOptions & StatefulRunOptions<K, V, S, OutKey, OutValue>,
  ): Promise<void>
  run<OutKey, OutValue>(options: SubscribeOptions & TransactionalRunOptions<K, V, OutKey, OutValue>): Promise<void>
  run(options: SubscribeOptions & RunOptions<K, V>): Promise<void>
  async run(options: GroupRunOptions<K, V>): Promise<void> {
    const { subscribe, run } = splitGroupRunOptions(options)
    if (!isStateful<K, V>(run)) {
      resolveRunOptions(run)
      return await this.#runInGroup(subscribe, run, (subscription) => subscription.run(run))
    }
    const settings = resolveStateOptions(subscribe.group, run)
    const { from = 'earliest', topics = [], assignor = topics.length > 1 ? 'range' : undefined } = subscribe
    await this.#runInGroup({ ...subscribe, from, assignor }, settings.run, (subscription) =>
      subscription.runWithState(settings),
    )
  }

  /**
   * Copies from another system into topics, exactly once: calls `poll` repeatedly in one instance of the group, and
   * commits what it sends together with its state. An instance that has been replaced can commit nothing.
   *
   * Resolves when the consumer is closed. Errors: as for `run`.
   */
  runSource<S = UntypedState, OutKey = Bytes, OutValue = Bytes>(
    options: RunSourceOptions<S, OutKey, OutValue>,
  ): Promise<void>
  async runSource(options: RunSourceOptions<unknown, unknown, unknown>): Promise<void> {
    const settings = resolveSourceOptions<K, V>(options)
    const { group, sessionTimeoutMs } = options
    const topic = new StateTopic({
      client: this.client,
      name: settings.topic,
      inputs: [],
      assign: this.#assignWithDefaults,
    })
    // A subscription would report the topic as missing. The run repeats this, and reports any error.
    await topic.ensure(settings.run.signal ?? new AbortController().signal).catch(() => undefined)
    // The owner of the state topic's only partition is the one that polls.
    const subscribe = { group, sessionTimeoutMs, topics: [settings.topic], from: 'latest' } as const
    await this.#runInGroup(subscribe, settings.run, (subscription) => subscription.runWithState(settings))
  }

  async #runInGroup(
    subscribe: SubscribeOptions,
    run: Pick<RunOptions, 'signal' | 'onAbort'>,
    work: (subscription: GroupSubscription<K, V>) => Promise<void>,
  ): Promise<void> {
    this.#assertOpen()
    let subscription: GroupSubscription<K, V> | null = null
    try {
      subscription = await this.subscribe(subscribe, { signal: run.signal })
      await work(subscription)
    } catch (error) {
      const wasClosedWhileJoining = subscription === null && this.#closed && isStratalogError(error, 'CLIENT_CLOSED')
      if (!wasClosedWhileJoining && !isIntendedAbort(error, run)) throw error
    } finally {
      await subscription?.close()
    }
  }

  /**
   * Closes the subscription (see GroupSubscription.close), and then the client if the consumer owns it. Errors:
   * INVALID_CONFIG.
   */
  close(options: CloseOptions = {}): Promise<void> {
    const isCalledFromHandler = this.#subscription?.isCalledWithin(this.close) === true
    const closing = this.#end(this.#subscription, options)
    return isCalledFromHandler ? Promise.race([closing, Promise.resolve()]) : closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #end(subscription: Subscription<K, V> | GroupSubscription<K, V> | null, options: CloseOptions): Promise<void> {
    const timeoutMs = closeTimeoutOf(options)
    this.#closed = true
    void subscription?.close({ timeoutMs })
    // `over` resolves when the subscription has finished closing.
    await subscription?.over
    if (this.#ownsClient) await this.client.close()
  }

  #assertOpen(): void {
    if (this.#closed) throw new StratalogError('CLIENT_CLOSED', 'the consumer is closed')
  }

  /** Ends an earlier manual subscription, and returns the setup for the next subscription. */
  #replaceSubscription(signal: AbortSignal | undefined): SubscriptionSetup<K, V> {
    if (this.#subscription instanceof Subscription) this.#subscription.giveWay()
    const onClosed = (): void => {
      this.#subscription = null
    }
    return { client: this.client, options: this.#options, signal, onClosed }
  }

  async #openExclusively<T>(signal: AbortSignal | undefined, open: () => Promise<T>): Promise<T> {
    throwIfAborted(signal)
    this.#assertOpen()
    const { subscription } = this
    const isInUse = subscription !== null && !subscription.closed && !subscription.isIdle
    if (this.#isOpening || isInUse) {
      const which =
        subscription instanceof GroupSubscription ? ', to a group' : ' that is being read, or was not read yet'
      const hint = 'close it first, or create another consumer to read both'
      throw invalidRequestError(`this consumer has an open subscription${which}: ${hint}`)
    }
    this.#isOpening = true
    try {
      // The closed subscription may still be leaving its group.
      if (subscription?.closed) await subscription.over
      throwIfAborted(signal)
      this.#assertOpen()
      return await runInBackground(open)
    } finally {
      this.#isOpening = false
    }
  }

  async #plan(selection: AssignOptions, signal: AbortSignal | undefined): Promise<SubscriptionPartition[]> {
    const { metadata, admin } = this.client
    const topics = new Set([...(selection.topics ?? []), ...(selection.partitions ?? []).map(({ topic }) => topic)])
    if (topics.size === 0) throw invalidRequestError('neither topics nor partitions are given: specify what to read')
    const assignments = new Map<string, PartitionAssignment>()
    for (const assignment of selection.partitions ?? []) {
      const key = checkedKeyOf(assignment)
      if (assignments.has(key))
        throw invalidRequestError(`partition ${assignment.partition} of ${assignment.topic} is given twice`)
      assignments.set(key, assignment)
    }
    // Bypass the cache, because a re-created topic has a new id.
    await metadata.refresh([...topics], { signal })
    for (const name of selection.topics ?? []) {
      for (const { partition } of (await metadata.topic(name, { signal })).partitions) {
        const assignment = { topic: name, partition }
        const key = checkedKeyOf(assignment)
        if (!assignments.has(key)) assignments.set(key, assignment)
      }
    }
    const requests = [...assignments.values()].map((assignment) => ({
      topic: assignment.topic,
      partition: assignment.partition,
      start: resolveStart(assignment, selection.from),
      end: resolveEnd(assignment, selection.until),
    }))
    const { isolation, onOutOfRange } = this.#options
    const planned = await planStart(offsetLookupFor(admin, isolation), requests, onOutOfRange, signal)
    return Promise.all(
      planned.map(async (plan) => ({ ...plan, topicId: (await metadata.topic(plan.topic, { signal })).topicId })),
    )
  }
}

/** Validates a partition's topic and number, and returns its map key. Errors: INVALID_REQUEST. */
function checkedKeyOf({ topic, partition }: PartitionAssignment): string {
  if (typeof topic !== 'string' || topic === '')
    throw invalidRequestError(`topic is ${JSON.stringify(topic)}; it must be a name`)
  if (!Number.isInteger(partition) || partition < 0) {
    throw invalidRequestError(`partition of ${topic} is ${String(partition)}; it must be an integer of 0 or more`)
  }
  return `${topic}/${partition}`
}

/** Errors: INVALID_CONFIG for an unknown option. */
function splitGroupRunOptions<K, V>(
  options: GroupRunOptions<K, V>,
): { readonly subscribe: SubscribeOptions; readonly run: RunOptions<K, V> } {
  checkOptions('consumer.run', options, { ...SUBSCRIBE_OPTIONS, ...RUN_OPTIONS, ...STATEFUL_RUN_OPTIONS })
  const isRunOption = ([name]: readonly [string, unknown]): boolean => !Object.hasOwn(SUBSCRIBE_OPTIONS, name)
  const entries = Object.entries(options)
  const subscribe = Object.fromEntries(entries.filter((entry) => !isRunOption(entry))) as unknown as SubscribeOptions
  const run = Object.fromEntries(entries.filter(isRunOption)) as unknown as RunOptions<K, V>
  return { subscribe, run }
}
