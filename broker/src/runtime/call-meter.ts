/** Measures client requests by protocol and operation: latency and errors. */
import { Histogram } from './histogram.ts'

/** Bucket bounds in seconds. There are fewer buckets than by default, because each operation has its own histogram. */
const LATENCY_BUCKETS_SECONDS: readonly number[] = [
  0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
]

export class CallMeter {
  readonly protocol: string
  readonly operation: string
  /** The number of open streams; null for a unary operation. */
  openStreamCount: number | null = null
  /**
   * The latency histogram. It is created at the first call, because most operations are never used on a given broker.
   */
  #latencies: Histogram | null = null
  #errors: Map<string, number> | null = null

  constructor(protocol: string, operation: string) {
    this.protocol = protocol
    this.operation = operation
  }

  get latencies(): Histogram | null {
    return this.#latencies
  }

  /** Error counts by code. One call may have several errors. */
  get errors(): ReadonlyMap<string, number> {
    return this.#errors ?? NO_ERRORS
  }

  /** Records the duration of a completed call. */
  ended(seconds: number): void {
    this.#latencies ??= new Histogram(LATENCY_BUCKETS_SECONDS)
    this.#latencies.observe(seconds)
  }

  /**
   * Counts an error.
   * @param code must come from a fixed set, because each code gets its own counter.
   */
  recordError(code: string): void {
    this.#errors ??= new Map()
    this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1)
  }
}

const NO_ERRORS: ReadonlyMap<string, number> = new Map()

export class CallMeters {
  readonly #meters = new Map<string, CallMeter>()

  /** Returns the meter of an operation. Call it once per operation, not per request. */
  of(protocol: string, operation: string): CallMeter {
    return this.#meters.getOrInsertComputed(`${protocol} ${operation}`, () => new CallMeter(protocol, operation))
  }

  all(): Iterable<CallMeter> {
    return this.#meters.values()
  }
}
