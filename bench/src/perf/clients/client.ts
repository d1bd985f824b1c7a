/**
 * The interface through which a benchmark's load generator writes and reads numbered records with any client library.
 */

/** Batching settings; the same for every system in a comparison. */
export interface Batching {
  readonly batchBytesMax: number
  readonly lingerMs: number
  /** Batches in flight per partition, or per connection if the system has no partitions. */
  readonly inFlightMax: number
  readonly compression: 'none' | 'gzip' | 'lz4' | 'zstd'
}

export interface ClientTarget {
  /** The system's address: `host:port`, a comma-separated list of those, or a directory. */
  readonly address: string
  readonly topic: string
  readonly partitionCount: number
  readonly batching: Batching
  /** The consumer group that a reader joins. Only Stratalog's client supports it. */
  readonly group?: string
}

/** The buffers of a record are reused once `enqueue` has returned or `send` has resolved. */
export interface LoadRecord {
  /** Target partition, or null to let the client choose it from the key. */
  readonly partition: number | null
  readonly key: Buffer | null
  readonly value: Buffer
}

/** Writes to one topic. Records of one partition are written in the order of the calls. */
export interface Writer extends AsyncDisposable {
  /**
   * Enqueues a record without waiting for its acknowledgement. If the client's buffer is full, the record is still
   * accepted, and the caller must await the returned promise before the next call.
   */
  enqueue(record: LoadRecord): Promise<void> | undefined
  /** Resolves when all enqueued records are acknowledged. Rejects with the first failure. */
  flush(): Promise<void>
  /** Sends a record immediately, for the lowest latency, and resolves when it is acknowledged. */
  send(record: LoadRecord): Promise<void>
}

/** Called for each record read. The value is valid only during the call. Returns false to stop reading. */
export type ValueHandler = (partition: number, value: Buffer) => boolean

export interface Reader extends AsyncDisposable {
  /** Delivers every record from the beginning of each partition, in order. */
  read(onValue: ValueHandler): Promise<void>
}

/**
 * Reads through a library that calls back for each record.
 *
 * @param start starts reading, and must call `deliver` for each record
 * @returns resolves when `onValue` has returned false; rejects with the first failure of `onValue` or `start`
 */
export function readByCallback(
  onValue: ValueHandler,
  start: (deliver: ValueHandler) => Promise<unknown>,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const deliver: ValueHandler = (partition, value) => {
      try {
        if (onValue(partition, value)) return true
        resolve()
      } catch (error) {
        reject(error)
      }
      return false
    }
    start(deliver).catch(reject)
  })
}

export interface Client {
  openWriter(target: ClientTarget): Promise<Writer>
  openReader(target: ClientTarget): Promise<Reader>
}
