/**
 * Delivers the output of a replay in order. Workers read splits (offset ranges of a partition) in parallel and send
 * their output in chunks. This class buffers the chunks, and passes them on one split after another.
 *
 * Memory is bounded by credit: a worker may send only a limited amount ahead, and regains a chunk's credit when the
 * consumer has taken the chunk.
 */
import { ChangeSignal } from '../../change-signal.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { SplitResult } from './thread-messages.ts'

export interface ChunkConsumer {
  /** Takes a chunk. The next one is delivered after the returned promise resolves. */
  take(split: ReplaySplit, bytes: Buffer): void | Promise<void>
  /** Called after the last chunk of a split. */
  finish(split: ReplaySplit, result: SplitResult): void | Promise<void>
}

type Item =
  | { readonly kind: 'chunk'; readonly bytes: Buffer; readonly onTaken: () => void }
  | { readonly kind: 'end'; readonly result: SplitResult }

export class OrderedChunks {
  readonly #order: readonly ReplaySplit[]
  readonly #queues: ReadonlyMap<string, Item[]>
  readonly #changed = new ChangeSignal()

  constructor(order: readonly ReplaySplit[]) {
    this.#order = order
    this.#queues = new Map(order.map(({ id }) => [id, []]))
  }

  /** @param onTaken called when the consumer has taken the chunk. */
  addChunk(splitId: string, bytes: Buffer, onTaken: () => void): void {
    this.#push(splitId, { kind: 'chunk', bytes, onTaken })
  }

  endSplit(result: SplitResult): void {
    this.#push(result.splitId, { kind: 'end', result })
  }

  /** Resolves after the last split; rejects when the consumer fails. */
  async deliver(consumer: ChunkConsumer): Promise<void> {
    for (const split of this.#order) {
      for (let item = await this.#next(split.id); ; item = await this.#next(split.id)) {
        if (item.kind === 'end') {
          await consumer.finish(split, item.result)
          break
        }
        await consumer.take(split, item.bytes)
        item.onTaken()
      }
    }
  }

  async #next(splitId: string): Promise<Item> {
    const queue = this.#queues.get(splitId) ?? []
    while (queue.length === 0) await this.#changed.wait()
    return queue.shift()!
  }

  #push(splitId: string, item: Item): void {
    this.#queues.get(splitId)?.push(item)
    this.#changed.notify()
  }
}
