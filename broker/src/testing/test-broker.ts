/**
 * A real broker in this process, with its own port. Its temporary data directory is removed when the broker is closed.
 *
 * Nothing is faked: the broker runs the same code as `stratalog broker`, without a separate process.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import { Broker, type BrokerDependencies } from '../broker.ts'
import { loadConfig } from '../config/load-config.ts'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { reservePorts } from '../runtime/free-ports.ts'
import { checkInitialTopics, type InitialTopic } from '../startup/initial-topics.ts'
import { ShiftedClock } from './shifted-clock.ts'

/** Options for a test broker. */
export interface TestBrokerOptions {
  /** Settings by name, such as `{ 'limits.connections.max': 10 }`. Logging and reflection are off by default. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>
  readonly dependencies?: BrokerDependencies
  /** Topics to create at startup, as names or as names with options. */
  readonly topics?: readonly (string | InitialTopic)[]
  /** A data directory that is kept when the broker is closed. Default: a temporary directory, which is removed. */
  readonly dataDir?: string
}

const OPTIONS: OptionNames<TestBrokerOptions> = { settings: true, dependencies: true, topics: 'list', dataDir: true }

/** A running test broker. */
export interface TestBroker extends AsyncDisposable {
  /** `127.0.0.1:PORT`, the same across restarts. */
  readonly bootstrap: string
  readonly dataDir: string
  /** The current broker instance, which a restart replaces. */
  readonly broker: Broker
  /** Stops the broker cleanly. The data directory is kept until disposal. */
  stop(): Promise<void>
  /**
   * Stops the broker and removes its temporary data directory, as disposal does.
   * @param options `timeoutMs`: how long calls in flight may continue before they are aborted; default 2,000.
   */
  close(options?: { readonly timeoutMs?: number | undefined }): Promise<void>
  /** Stops the broker if it is running, and starts it again with the same directory and port. */
  restart(): Promise<void>
  /**
   * Moves the broker's date ahead: delayed jobs and retries become due, jobs expire and records age. New delays, TTLs
   * and record timestamps count from the new date. Locks, sessions and timeouts stay in real time.
   */
  passTime(ms: number): void
}

/** Starts a broker. Dispose of it (`await using`) to stop it and remove its directory. */
export async function startTestBroker(options: TestBrokerOptions = {}): Promise<TestBroker> {
  checkOptions('startTestBroker', options, OPTIONS, {
    port: `it is a setting: settings: { listen: '127.0.0.1:PORT' }`,
    data: 'did you mean dataDir?',
  })
  const topics = checkInitialTopics(options.topics ?? [])
  // The reservation keeps the port free while the broker is stopped, so that it can restart.
  const reservation = await reservePorts(1)
  const dataDir = options.dataDir ?? (await mkdtemp(join(tmpdir(), 'stratalog-broker-')))
  const cleanUp = async () => {
    reservation.release()
    if (options.dataDir === undefined) await rm(dataDir, { recursive: true, force: true })
  }
  const clock = new ShiftedClock(options.dependencies?.clock ?? SYSTEM_CLOCK)
  const start = (port: number): Promise<Broker> => {
    const testDefaults = {
      'peer.listen': '127.0.0.1:0',
      'log.level': 'silent',
      'reflection.enabled': false,
      'shutdown.grace.ms': 2000,
    }
    const given = Object.entries(options.settings ?? {}).filter(([, value]) => value !== undefined)
    const flags = { ...testDefaults, ...Object.fromEntries(given), 'data.dir': dataDir }
    return Broker.start(loadConfig({ flags: { listen: `127.0.0.1:${port}`, ...flags } }), {
      ...options.dependencies,
      clock,
    })
  }
  let broker: Broker
  try {
    broker = await start(reservation.ports[0]!)
  } catch (error) {
    await cleanUp()
    throw error
  }
  const { port } = broker.address
  const close = async ({ timeoutMs }: { readonly timeoutMs?: number | undefined } = {}): Promise<void> => {
    await broker.stop(timeoutMs === undefined ? {} : { graceMs: timeoutMs })
    await cleanUp()
  }
  try {
    await broker.createTopics(topics)
  } catch (error) {
    await close()
    throw error
  }
  return {
    bootstrap: `127.0.0.1:${port}`,
    dataDir,
    get broker() {
      return broker
    },
    stop: () => broker.stop(),
    async restart() {
      await broker.stop()
      broker = await start(port)
    },
    passTime: (ms) => clock.passTime(ms),
    close,
    [Symbol.asyncDispose]: () => close(),
  }
}
