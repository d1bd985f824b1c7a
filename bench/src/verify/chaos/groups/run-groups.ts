/**
 * The scenario `groups`: members of one consumer group read a topic that is written to continuously, while members and
 * brokers are killed, paused and restarted; at the end the histories are checked.
 *
 * ```
 * members and producer start ─> faults ─> heal ─> group settles ─> producer stops ─> lag 0 ─> members close ─> check
 * ```
 * The group has *settled* when it is stable, has all its members and is making progress; see `GroupWatch`.
 */
import { readdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { partitionsOf } from '../broker/cluster-health.ts'
import { FaultRun, type FaultRunOptions, type FaultRunReport } from '../fault-run.ts'
import type { LibraryName } from '../libraries/client-library.ts'
import { checkFaultNames } from '../nemesis/faults.ts'
import { GroupChecker, type GroupVerdict } from './group-checker.ts'
import { type GroupFaultContext, groupFaults } from './group-faults.ts'
import { type GroupHistory, openGroupHistory, readGroupHistory } from './group-history.ts'
import { GroupWatch, type SettleResult } from './group-watch.ts'
import { GroupMember } from './members.ts'

export interface GroupRunOptions extends FaultRunOptions {
  readonly memberCount: number
  /** Client libraries, assigned to the members in rotation; default: Stratalog's own. */
  readonly libraries?: readonly LibraryName[]
  readonly partitionCount: number
  /** Number of records to write; null = keep writing until the group has settled after the last fault. */
  readonly recordCount: number | null
  /** Records per second. */
  readonly rate: number
  readonly sessionTimeoutMs: number
  /** The run reports a problem if the group takes longer than this to settle after the last fault. */
  readonly settleTargetMs: number
  /** Directory of `.log` files whose lines become the records; null = the sample flight records. */
  readonly input: string | null
}

export interface GroupReport extends FaultRunReport {
  readonly verdict: GroupVerdict
  /** How long the group took to settle, by fault. */
  readonly settleTimes: readonly { readonly fault: string; readonly tookMs: number }[]
  /** How long the group took to settle after the last fault; null if it did not settle. */
  readonly lastSettleMs: number | null
  /** How long each member took to close at the end. */
  readonly closeDurationsMs: readonly number[]
}

/** How long the run waits for the group to settle after a fault, before it reports the group as stuck. */
const SETTLE_TIMEOUT_MS = 45_000
const DRAIN_TIMEOUT_MS = 60_000
/** A partition's owner counts as stuck if it processes no record for this long. */
const STUCK_MS = 20_000
const AUTO_COMMIT_INTERVAL_MS = 500
const GROUP = 'readers'
const TOPIC = 'lines'

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runGroups(options: GroupRunOptions): Promise<GroupReport> {
  const { sessionTimeoutMs, partitionCount } = options
  const settings = {
    'group.heartbeat.interval.ms': String(Math.max(100, Math.round(sessionTimeoutMs / 6))),
    'group.min.session.timeout.ms': String(sessionTimeoutMs),
  }
  const partitions = partitionsOf(TOPIC, partitionCount)
  await using run = await FaultRun.start(options, partitions, { hasProxy: false, settings })
  await using groupRun = new GroupRun(options, run)
  return await groupRun.run()
}

class GroupRun implements AsyncDisposable {
  readonly #options: GroupRunOptions
  readonly #run: FaultRun
  readonly #history: GroupHistory
  readonly #settleTimes: { readonly fault: string; readonly tookMs: number }[] = []
  readonly #members: readonly GroupMember[]
  #watch: GroupWatch | null = null

  constructor(options: GroupRunOptions, run: FaultRun) {
    this.#options = options
    this.#run = run
    this.#history = openGroupHistory(run.historyPath('run'))
    this.#members = Array.from({ length: options.memberCount }, (_, index) => this.#createMember(index))
  }

  async run(): Promise<GroupReport> {
    const { brokerCount, partitionCount, memberCount, settleTargetMs, rate, input } = this.#options
    const run = this.#run
    const { client } = run.cluster
    const topic = { name: TOPIC, partitionCount, replicationFactor: Math.min(3, brokerCount) }
    await client.admin.createTopic(topic, { timeoutMs: 30_000 })
    await run.waitForClusterRecovery('the start')
    await Promise.all(this.#members.map((member) => member.start()))
    const recordCount = this.#options.recordCount ?? Number.MAX_SAFE_INTEGER
    const producer = await run.startClient('feed', {
      kind: 'feed',
      topic: TOPIC,
      partitionCount,
      recordCount,
      rate,
      input,
    })
    const watch = new GroupWatch({ client, group: GROUP, memberCount, partitionCount, history: this.#history })
    this.#watch = watch
    await this.#waitUntilSettled(watch, 'the start')
    await this.#injectFaults(watch)
    await run.cluster.heal()
    for (const member of this.#members) {
      member.resume()
      await member.start()
    }
    const finalSettle = await this.#waitUntilSettled(watch, 'the last fault')
    if (finalSettle.isSettled && finalSettle.tookMs > settleTargetMs)
      run.problems.push(notSettledMessage('the last fault', finalSettle, settleTargetMs))
    run.log(`settled ${Math.round(finalSettle.tookMs)} ms after the last fault; the producer continues to its end`)
    await run.runAndRecordFailure('the producer', () =>
      this.#options.recordCount === null ? producer.stop() : producer.done,
    )
    const drained = await watch.waitUntilSettled(DRAIN_TIMEOUT_MS, true)
    if (!drained.isSettled) run.problems.push(notSettledMessage('the last write', drained, DRAIN_TIMEOUT_MS))
    await watch.stop()
    const closeDurationsMs = await this.#close()
    await run.stopCluster()
    this.#history.close()
    const verdict = await this.#check()
    const lastSettleMs = finalSettle.isSettled ? finalSettle.tookMs : null
    return { ...run.report(verdict.valid), verdict, settleTimes: this.#settleTimes, lastSettleMs, closeDurationsMs }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#watch?.stop()
    await Promise.all(this.#members.map((member) => member.kill().catch(() => {})))
  }

  #createMember(index: number): GroupMember {
    const { directory, sessionTimeoutMs, libraries = ['stratalog'] } = this.#options
    const name = `member-${index + 1}`
    return new GroupMember({
      directory,
      history: this.#history,
      job: {
        kind: 'group-member',
        // Assign libraries in pairs, so that each library has both a static and a dynamic member.
        library: libraries[Math.floor(index / 2) % libraries.length]!,
        bootstrap: this.#run.cluster.bootstrap,
        name,
        group: GROUP,
        topic: TOPIC,
        // Every second member is static.
        instanceId: index % 2 === 0 ? name : null,
        sessionTimeoutMs,
        autoCommitIntervalMs: AUTO_COMMIT_INTERVAL_MS,
      },
      onUnexpectedExit: (message) => this.#run.problems.push(message),
    })
  }

  async #injectFaults(watch: GroupWatch): Promise<void> {
    const run = this.#run
    const { sessionTimeoutMs, faults } = this.#options
    const kinds = groupFaults(sessionTimeoutMs)
    const names = faults ?? Object.keys(kinds)
    checkFaultNames(names, Object.keys(kinds), (name) => name in kinds)
    await run.injectFaults<GroupFaultContext>({
      names,
      kinds,
      contextOf: (context) => ({
        ...context,
        members: this.#members,
        coordinator: () => run.cluster.broker(watch.coordinatorId ?? run.cluster.ids[0]!),
      }),
      waitForRecovery: async (after) => {
        await run.waitForClusterRecovery(after)
        await this.#waitUntilSettled(watch, after)
      },
      history: this.#history,
      // The last fault lasts at least this long, so that sessions have expired before the settle time is measured.
      minLastFaultDurationMs: sessionTimeoutMs,
    })
  }

  async #waitUntilSettled(watch: GroupWatch, after: string): Promise<SettleResult> {
    const result = await watch.waitUntilSettled(SETTLE_TIMEOUT_MS)
    if (result.isSettled) this.#settleTimes.push({ fault: after, tookMs: result.tookMs })
    else this.#run.problems.push(notSettledMessage(after, result, SETTLE_TIMEOUT_MS))
    return result
  }

  #close(): Promise<number[]> {
    const closing = this.#members.map(async (member) => {
      const startedMs = performance.now()
      await this.#run.runAndRecordFailure(`closing ${member.name}`, () => member.stop())
      return performance.now() - startedMs
    })
    return Promise.all(closing)
  }

  async #check(): Promise<GroupVerdict> {
    const { directory, sessionTimeoutMs } = this.#options
    const checker = new GroupChecker(sessionTimeoutMs, STUCK_MS)
    const histories = join(directory, 'history')
    for (const name of await readdir(histories)) {
      const source = basename(name, '.ndjson')
      for await (const event of readGroupHistory(join(histories, name))) checker.add(source, event)
    }
    return checker.finish()
  }
}

function notSettledMessage(after: string, { problems }: SettleResult, limitMs: number): string {
  return `the group has not settled ${limitMs} ms after ${after}: ${problems.join('; ')}`
}
