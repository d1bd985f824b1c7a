/** Keeps one broker process running until it is stopped or decommissioned. */
import type { Logger } from '@stratalog/broker'
import { backoffDelayMs, delay } from '@stratalog/client'
import { whenAborted } from '@stratalog/proto/waiting'
import { BrokerProcess, type BrokerProcessOptions, BrokerStartError } from '../cluster/broker-process.ts'

const RESTART_BACKOFF = { initialMs: 100, maxMs: 30_000 }
/** A process that has run for this long is restarted without the delay of earlier failures. */
const STABLE_MS = 60_000
/** A crash, or a failed, replaced or unmounted disk, must not keep the host's other brokers from starting. */
const RETRIED_CODES: readonly string[] = [
  'BROKER_EXITED',
  'DATA_DIRECTORY_CORRUPT',
  'DATA_DIRECTORY_FOREIGN',
  'DATA_DIRECTORY_MISMATCH',
  'DATA_DIRECTORY_UNUSABLE',
  'REGISTRATION_REFUSED',
]

export class SupervisedBroker {
  readonly brokerId: number
  /** Null while it is not running, or not ready yet. */
  process: BrokerProcess | null = null
  isRemoved = false
  /** Whether it has been started, and has failed each time. */
  hasNeverStarted = false
  /** Whether it was killed during the shutdown. */
  wasKilled = false
  #options: BrokerProcessOptions
  readonly #logger: Logger
  #hasStarted = false

  constructor(options: BrokerProcessOptions, logger: Logger) {
    this.brokerId = options.brokerId
    this.#options = options
    this.#logger = logger
  }

  /**
   * Resolves when the process has exited and will not be restarted.
   * Errors: BrokerStartError if its first start fails because of a setting, or no broker of the host can start.
   * @param onFailedStart returns whether another broker of the host runs or may still start.
   */
  async run(
    signal: AbortSignal,
    onFailedStart: () => boolean,
    onReady: (process: BrokerProcess) => void,
  ): Promise<void> {
    for (let failureCount = 1; !signal.aborted; failureCount++) {
      const startedMs = performance.now()
      const end = await this.#runOnce(signal, onReady).catch((error: BrokerStartError) => {
        const { code, message, hint } = error
        this.isRemoved = error instanceof BrokerStartError && message.includes('BROKER_DECOMMISSIONED')
        this.hasNeverStarted = !this.#hasStarted
        const isRetried = this.#hasStarted || (RETRIED_CODES.includes(code) && onFailedStart())
        if (!isRetried && !this.isRemoved && !signal.aborted) throw error
        return { reason: message, code, hint }
      })
      if (this.isRemoved) this.#logger.warn({ process: this.brokerId }, 'the cluster has removed a broker of this host')
      this.wasKilled = signal.aborted && end.reason.includes('SIGKILL')
      if (this.wasKilled)
        this.#logger.error({ process: this.brokerId }, 'a broker process did not stop in time, and was killed')
      if (signal.aborted || this.isRemoved) return
      if (performance.now() - startedMs >= STABLE_MS) failureCount = 1
      const delayMs = Math.round(backoffDelayMs(failureCount, RESTART_BACKOFF, Math.random))
      this.#logger.error({ process: this.brokerId, ...end, delayMs }, 'a broker process has failed, and is restarted')
      await delay(delayMs, signal).catch(() => undefined)
    }
  }

  /** Returns why the process has ended. Errors: those of `BrokerProcess.start`. */
  async #runOnce(signal: AbortSignal, onReady: (process: BrokerProcess) => void): Promise<{ readonly reason: string }> {
    const process = await BrokerProcess.start(this.#options, signal)
    this.hasNeverStarted = false
    this.#hasStarted = true
    this.#options = { ...this.#options, port: process.port }
    this.process = process
    onReady(process)
    const stopListening = whenAborted(signal, () => void process.stop())
    const reason = await process.exited
    stopListening()
    this.process = null
    this.isRemoved = process.isDecommissioned
    return { reason: `it ${reason}` }
  }
}
