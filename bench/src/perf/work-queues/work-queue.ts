/** The interface through which the benchmark's load generator enqueues, takes and acknowledges jobs in any product. */
export interface WorkQueue extends AsyncDisposable {
  /** Resolves when the job is stored. */
  put(value: Buffer): Promise<void>
  /** Takes one available job and acknowledges it. Resolves with its value when the acknowledgement is stored. */
  takeOne(): Promise<Buffer>
  /**
   * Receives jobs as fast as they are handled, and acknowledges each. Resolves when `handle` has returned false and the
   * acknowledgements are stored.
   *
   * @param prefetch maximum jobs in flight
   */
  work(prefetch: number, handle: (value: Buffer) => boolean): Promise<void>
}

export interface QueueTarget {
  /** `host:port`, or several separated by commas. */
  readonly address: string
  readonly queue: string
  /** Number of concurrent calls. */
  readonly concurrency: number
}

export type OpenWorkQueue = (target: QueueTarget) => Promise<WorkQueue>

/** Runs `count` concurrent loops of `takeOne`, for systems without push delivery. */
export async function workByPolling(
  count: number,
  takeOne: () => Promise<Buffer>,
  handle: (value: Buffer) => boolean,
): Promise<void> {
  let isStopped = false
  const takeLoop = async (): Promise<void> => {
    while (!isStopped) if (!handle(await takeOne())) isStopped = true
  }
  await Promise.all(Array.from({ length: count }, takeLoop))
}
