/**
 * Merges the send outcomes of individual values into history events. A run of consecutive values with the same outcome
 * and consecutive offsets becomes one event.
 *
 * An event is written and timestamped after its outcomes have occurred, at most one turn of the event loop later. Its
 * timestamp is therefore never earlier than those outcomes.
 */
import type { HistoryEvent } from '../../history/index.ts'
import type { HistoryFile, Untimed } from './history-file.ts'

type Outcome =
  | {
      readonly kind: 'ok'
      readonly offset: number
      readonly acks: 'all' | 'leader'
      /** The durability level of the write. Unset if the protocol does not report it. */
      readonly durability?: string
      /** Epoch of the leader that responded; unset when unknown. */
      readonly leader?: number
    }
  /** As in Jepsen, `fail` means that the write was rejected, and `info` that its outcome is unknown. */
  | { readonly kind: 'fail' | 'info'; readonly error: string }

interface Run {
  readonly producer: number
  readonly partition: number
  /** The sequence number of the first value. */
  readonly first: number
  count: number
  readonly outcome: Outcome
}

export class OutcomeRuns {
  readonly #history: HistoryFile
  readonly #runs = new Map<string, Run>()
  #isFlushScheduled = false

  constructor(history: HistoryFile) {
    this.#history = history
  }

  add(producer: number, partition: number, sequence: number, outcome: Outcome): void {
    const key = `${producer}/${partition}`
    const run = this.#runs.get(key)
    if (run !== undefined) {
      if (continuesRun(run, sequence, outcome)) {
        run.count++
        return
      }
      this.#write(run)
    }
    this.#runs.set(key, { producer, partition, first: sequence, count: 1, outcome })
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    setImmediate(() => this.flush())
  }

  flush(): void {
    this.#isFlushScheduled = false
    for (const run of this.#runs.values()) this.#write(run)
    this.#runs.clear()
  }

  #write({ producer, partition, first, count, outcome }: Run): void {
    this.#history.append({ producer, partition, first, count, ...outcome } as Untimed<HistoryEvent>)
  }
}

function continuesRun(run: Run, sequence: number, outcome: Outcome): boolean {
  if (sequence !== run.first + run.count || outcome.kind !== run.outcome.kind) return false
  if (outcome.kind !== 'ok' || run.outcome.kind !== 'ok') {
    return outcome.kind !== 'ok' && run.outcome.kind !== 'ok' && outcome.error === run.outcome.error
  }
  const { offset, durability, leader } = run.outcome
  const isNextOffset = offset < 0 ? outcome.offset < 0 : outcome.offset === offset + run.count
  return isNextOffset && outcome.durability === durability && outcome.leader === leader
}
