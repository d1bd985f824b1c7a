/**
 * Tracks which fetch streams are receiving data, and whether a partition's response may be queued behind it.
 *
 * A broker reports on each partition every few seconds, but the report queues behind earlier data. That can be several
 * MB, which take seconds or minutes on a slow link. A partition therefore counts as silent only after more than
 * QUEUED_BYTES_MAX have arrived without a response for it.
 */

/** A stream that receives this much within a second carries more than heartbeats. */
const BUSY_BYTES_MIN = 4 * 1024
/** The most that can be queued for one connection: 4 MiB each in the broker and its kernel, plus one message. */
const QUEUED_BYTES_MAX = 10 * 1024 * 1024

export class StreamProgress<Stream extends { readonly receivedBytes: number }, Partition extends object> {
  readonly #seenBytes = new WeakMap<Stream, number>()
  /** The bytes that the partition's stream had received when a response was first overdue. */
  readonly #overdueSince = new WeakMap<Partition, { readonly stream: Stream; readonly bytes: number }>()

  /** @returns the streams that have received at least BUSY_BYTES_MIN since the last call. */
  busyStreams(streams: Iterable<Stream>): ReadonlySet<Stream> {
    const busy = new Set<Stream>()
    for (const stream of streams) {
      const { receivedBytes } = stream
      if (receivedBytes - (this.#seenBytes.get(stream) ?? receivedBytes) >= BUSY_BYTES_MIN) busy.add(stream)
      this.#seenBytes.set(stream, receivedBytes)
    }
    return busy
  }

  /** Forgets that a response for the partition was overdue. */
  clear(partition: Partition): void {
    this.#overdueSince.delete(partition)
  }

  /** Whether a response for the partition may be queued behind the data that the stream is receiving. */
  mayBeQueuedBehind(stream: Stream, partition: Partition): boolean {
    const overdue = this.#overdueSince.get(partition)
    if (overdue?.stream === stream) return stream.receivedBytes - overdue.bytes < QUEUED_BYTES_MAX
    this.#overdueSince.set(partition, { stream, bytes: stream.receivedBytes })
    return true
  }
}
