/**
 * The anomalies that the checker can find in the history (event log) of a fault-injection test. Anomalies that Jepsen's
 * Kafka workload also defines have the same name and definition here. An `illegal` anomaly violates a guarantee.
 */

export const ANOMALIES = {
  'inconsistent-offsets': {
    illegal: true,
    text: 'one offset holds two values, from acknowledgements and reads together',
  },
  'inconsistent-epochs': { illegal: true, text: 'one offset was read under two leader epochs: its batch has changed' },
  'epoch-order': { illegal: true, text: 'a later offset has an earlier leader epoch' },
  duplicate: { illegal: true, text: 'one value is at two offsets' },
  'lost-write': { illegal: true, text: 'an acknowledged value below the highest offset read was never read' },
  unseen: { illegal: true, text: 'an acknowledged value was never read, not even by the final reads' },
  'aborted-read': {
    illegal: true,
    text: 'a value was read that was permanently rejected, or whose transaction failed',
  },
  'early-read': { illegal: true, text: 'a value was read while its transaction was still sending' },
  'torn-transaction': { illegal: true, text: 'a part of a transaction is committed, and another part is not' },
  'own-read': { illegal: true, text: 'a transaction read a value that it had itself sent' },
  cycle: { illegal: true, text: 'transactions read from one another in a cycle' },
  'twice-processed': { illegal: true, text: 'two committed transactions of a group processed the same value' },
  'not-processed': {
    illegal: true,
    text: 'a group moved past a value that no committed transaction processed',
  },
  'invented-read': { illegal: true, text: 'a record was read that no producer sent in this form' },
  'read-refused': { illegal: true, text: 'a consumer was refused an offset that it had reached by reading' },
  'int-poll-skip': { illegal: true, text: 'inside one batch a consumer skipped an offset that holds a value' },
  'poll-skip': { illegal: true, text: 'between two batches a consumer skipped an offset that holds a value' },
  'int-nonmonotonic-poll': { illegal: true, text: 'inside one batch offsets go back or repeat' },
  'nonmonotonic-poll': { illegal: true, text: 'between two batches offsets go back or repeat without a seek' },
  'nonmonotonic-send': {
    illegal: true,
    text: 'values of one producer are not stored in the order in which they were sent',
  },
  'send-skip': {
    illegal: false,
    text: "a producer's consecutive values are interleaved with others (allowed: there is no isolation)",
  },
  'realtime-order': {
    illegal: true,
    text: 'a value lies below one that had been acknowledged or read before it was sent',
  },
  'zero-offset': { illegal: true, text: 'offset 0 was acknowledged for a record that was not the first' },
  'weak-acknowledgement': {
    illegal: true,
    text: 'an acknowledgement reports weaker durability than the topic guarantees',
  },
  'read-above-end': {
    illegal: true,
    text: 'a leader reported an end at or below an offset that had been read or acknowledged under its epoch or before',
  },
  'stale-end': {
    illegal: false,
    text: 'as read-above-end, but by a deposed leader (allowed: it reports what it may still serve)',
  },
  'end-order': { illegal: true, text: 'a visible end above the high watermark, or a log start that is not 0' },
  'beyond-final-end': { illegal: true, text: 'an offset read or acknowledged is at or above the final end' },
  'short-final-read': { illegal: true, text: 'final reads stopped before the final end' },
} as const satisfies Record<string, { readonly illegal: boolean; readonly text: string }>

export type AnomalyKind = keyof typeof ANOMALIES

export interface AnomalyCount {
  readonly kind: AnomalyKind
  readonly illegal: boolean
  readonly count: number
  readonly examples: readonly string[]
}

const EXAMPLES_MAX = 10

export class AnomalyLedger {
  readonly #found = new Map<AnomalyKind, { count: number; examples: string[] }>()

  /** @param describe called only for the examples that are kept */
  add(kind: AnomalyKind, describe: () => string): void {
    const found = this.#found.get(kind) ?? { count: 0, examples: [] }
    this.#found.set(kind, found)
    found.count++
    if (found.examples.length < EXAMPLES_MAX) found.examples.push(describe())
  }

  counts(): AnomalyCount[] {
    return [...this.#found]
      .map(([kind, { count, examples }]) => ({ kind, illegal: ANOMALIES[kind].illegal, count, examples }))
      .sort((a, b) => Number(b.illegal) - Number(a.illegal) || (a.kind < b.kind ? -1 : 1))
  }
}
