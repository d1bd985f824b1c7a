import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import type { AnomalyKind } from './anomaly.ts'
import type { CommitEvent, HistoryEvent, OffsetRange, TransactionOutcome, ValueRun } from './history-event.ts'
import { check, illegalKinds, type Untimed, verdictOf } from './test/check-events.ts'
import { UNIFORM_NUMBERS } from './test/random-history.ts'
import { GROUP, randomTransactions } from './test/random-transactions.ts'

type Event = Untimed<HistoryEvent>

const send = (producer: number, transaction: number, partition: number, first: number, count = 1): Event => {
  return { kind: 'invoke', producer, transaction, partition, first, count }
}
const commit = (producer: number, transaction: number, reads: readonly OffsetRange[] = []): Event => {
  return { kind: 'commit', producer, transaction, reads, group: null }
}
const copy = (producer: number, transaction: number, reads: readonly OffsetRange[]): Event => {
  return { kind: 'commit', producer, transaction, reads, group: 'copiers' }
}
const ended = (producer: number, transaction: number, outcome: TransactionOutcome = 'ok'): Event => {
  return { kind: 'ended', producer, transaction, outcome }
}
const poll = (partition: number, ...runs: ValueRun[]): Event => {
  return { kind: 'poll', consumer: partition, partition, epoch: 1, runs }
}
const groupOffset = (partition: number, offset: number): Event => {
  return { kind: 'group-offset', group: 'copiers', partition, offset }
}

/** Transaction 0 of producer 1 writes a value to each of two partitions. */
const BOTH = [send(1, 0, 0, 0), send(1, 0, 1, 0), commit(1, 0)]
const BOTH_READ = [poll(0, [0, 1, 0, 1]), poll(1, [0, 1, 0, 1])]
/** Three values in partition 0, which are all read. */
const INPUT = [send(9, 0, 0, 0, 3), commit(9, 0), ended(9, 0), poll(0, [0, 9, 0, 3])]

const VALID: Record<string, readonly Event[]> = {
  'a transaction is committed, and read in all its partitions': [...BOTH, ended(1, 0), ...BOTH_READ],
  'one of unknown outcome is there as a whole': [...BOTH, ended(1, 0, 'unknown'), ...BOTH_READ],
  'one of unknown outcome is absent as a whole': [...BOTH, ended(1, 0, 'unknown')],
  'its client was killed as it was to be committed': [...BOTH, ...BOTH_READ],
  'its client was killed before that': [send(1, 0, 0, 0)],
  'its function threw': [send(1, 0, 0, 0), ended(1, 0, 'failed')],
  'its outcome was queried later': [...BOTH, ended(1, 0, 'unknown'), ended(1, 0, 'failed')],
  'the next one of the producer follows a failed one': [
    send(1, 0, 0, 0),
    ended(1, 0, 'failed'),
    send(1, 1, 0, 1),
    commit(1, 1),
    ended(1, 1),
    poll(0, [2, 1, 1, 1]),
  ],
  'a group processes each value once, after a first attempt has failed': [
    ...INPUT,
    copy(2, 0, [[0, 0, 2]]),
    ended(2, 0, 'failed'),
    copy(2, 1, [[0, 0, 2]]),
    ended(2, 1),
    copy(3, 0, [[0, 2, 3]]),
    ended(3, 0),
    groupOffset(0, 3),
  ],
  'it is unknown whether a transaction without values is committed': [
    ...INPUT,
    copy(2, 0, [[0, 0, 3]]),
    groupOffset(0, 3),
  ],
  'another group processes the same values': [
    ...INPUT,
    copy(2, 0, [[0, 0, 3]]),
    ended(2, 0),
    { kind: 'commit', producer: 3, transaction: 0, reads: [[0, 0, 3]], group: 'others' },
    ended(3, 0),
  ],
  'offsets without values between two transactions of a group are markers': [
    ...INPUT,
    send(9, 1, 0, 3),
    commit(9, 1),
    ended(9, 1),
    poll(0, [5, 9, 3, 1]),
    copy(2, 0, [[0, 0, 3]]),
    ended(2, 0),
    copy(2, 1, [[0, 5, 6]]),
    ended(2, 1),
    groupOffset(0, 7),
  ],
}

for (const [title, events] of Object.entries(VALID)) {
  test(`valid: ${title}`, () => {
    assert.deepEqual(check(events).anomalies, [])
  })
}

/** For each finding a history that has it, and a part of its message. */
const VIOLATIONS: Record<
  string,
  { readonly kinds: readonly AnomalyKind[]; readonly says: RegExp; readonly events: readonly Event[] }
> = {
  'a value of a failed transaction is read': {
    kinds: ['aborted-read'],
    says: /value 1\/0 of partition 0 was read at offset 4, and transaction 0 of producer 1 failed/,
    events: [send(1, 0, 0, 0), commit(1, 0), ended(1, 0, 'failed'), poll(0, [4, 1, 0, 1])],
  },
  'a value is read whose client was killed before it committed': {
    kinds: ['aborted-read'],
    says: /transaction 0 of producer 1 was never committed/,
    events: [send(1, 0, 0, 0), poll(0, [4, 1, 0, 1])],
  },
  'a value is read before its transaction is committed': {
    kinds: ['early-read'],
    says: /value 1\/0 of partition 0 was read at offset 0 while transaction 0 of producer 1 was still sending/,
    events: [send(1, 0, 0, 0), poll(0, [0, 1, 0, 1]), commit(1, 0), ended(1, 0)],
  },
  'a committed value is missing below a later one': {
    kinds: ['lost-write'],
    says: /value 1\/0 of partition 0 was committed with transaction 0 of producer 1, and never read/,
    events: [
      send(1, 0, 0, 0),
      commit(1, 0),
      ended(1, 0),
      send(1, 1, 0, 1),
      commit(1, 1),
      ended(1, 1),
      poll(0, [1, 1, 1, 1]),
    ],
  },
  'a committed value is never read': {
    kinds: ['unseen'],
    says: /value 1\/0 of partition 0/,
    events: [send(1, 0, 0, 0), commit(1, 0), ended(1, 0)],
  },
  'half of a transaction of unknown outcome is there': {
    kinds: ['torn-transaction'],
    says: /transaction 0 of producer 1: value 1\/0 of partition 1 was read, and value 1\/0 of partition 0 was not/,
    events: [...BOTH, ended(1, 0, 'unknown'), poll(1, [0, 1, 0, 1])],
  },
  'half of a committed transaction is there': {
    kinds: ['torn-transaction', 'unseen'],
    says: /transaction 0 of producer 1/,
    events: [...BOTH, ended(1, 0), poll(1, [0, 1, 0, 1])],
  },
  'a transaction reads what it has sent': {
    kinds: ['own-read'],
    says: /transaction 0 of producer 1 read offset 0 of partition 0/,
    events: [send(1, 0, 0, 0), commit(1, 0, [[0, 0, 1]]), ended(1, 0), poll(0, [0, 1, 0, 1])],
  },
  'two transactions read from one another': {
    kinds: ['cycle'],
    says: /transaction 0 of producer 1 read offset 0 of partition 1 from transaction 0 of producer 2; transaction 0 of producer 2 read offset 0 of partition 0 from transaction 0 of producer 1/,
    events: [
      send(1, 0, 0, 0),
      send(2, 0, 1, 0),
      commit(1, 0, [[1, 0, 1]]),
      commit(2, 0, [[0, 0, 1]]),
      ended(1, 0),
      ended(2, 0),
      poll(0, [0, 1, 0, 1]),
      poll(1, [0, 2, 0, 1]),
    ],
  },
  'two transactions of a group process a value': {
    kinds: ['twice-processed'],
    says: /group copiers, partition 0: offset 1 was processed by transaction 0 of producer 2 and by transaction 0 of producer 3/,
    events: [...INPUT, copy(2, 0, [[0, 0, 2]]), ended(2, 0), copy(3, 0, [[0, 1, 3]]), ended(3, 0)],
  },
  'a group skips a value': {
    kinds: ['not-processed'],
    says: /group copiers, partition 0: it went from offset 1 to 2, and 1 holds a value/,
    events: [...INPUT, copy(2, 0, [[0, 0, 1]]), ended(2, 0), copy(3, 0, [[0, 2, 3]]), ended(3, 0)],
  },
  'the offsets of a failed transaction are committed': {
    kinds: ['not-processed'],
    says: /it went from offset 0 to 3/,
    events: [...INPUT, copy(2, 0, [[0, 0, 3]]), ended(2, 0, 'failed'), groupOffset(0, 3)],
  },
  'the offsets of a committed transaction are not': {
    kinds: ['torn-transaction'],
    says: /transaction 0 of producer 2 has processed partition 0 up to 3, and group copiers has committed 0/,
    events: [...INPUT, copy(2, 0, [[0, 0, 3]]), ended(2, 0), groupOffset(0, 0)],
  },
}

for (const [title, { kinds: expected, says, events }] of Object.entries(VIOLATIONS)) {
  test(`${expected.join(', ')}: ${title}`, () => {
    const verdict = check(events)
    assert.deepEqual(illegalKinds(verdict), expected)
    assert.match(verdict.anomalies[0]!.examples[0]!, says)
  })
}

test('transactions are counted', () => {
  const { transactions, ok, failed, unknown, unknownRead } = check([
    ...BOTH,
    ended(1, 0),
    ...BOTH_READ,
    send(1, 1, 0, 1),
    ended(1, 1, 'failed'),
    send(1, 2, 0, 2),
    commit(1, 2),
    ended(1, 2, 'unknown'),
    send(1, 3, 0, 3, 2),
    commit(1, 3),
    poll(0, [5, 1, 3, 2]),
  ]).totals
  assert.deepEqual(transactions, { begun: 4, ok: 1, failed: 1, unknown: 2, unknownCommitted: 1 })
  assert.deepEqual([ok, failed, unknown, unknownRead], [2, 1, 3, 2])
})

type Pick = <T>(items: readonly T[]) => T | undefined

/** The values that a transaction with that outcome sent to some partition; undefined when there is none. */
function someSent(events: readonly HistoryEvent[], pick: Pick, outcome: TransactionOutcome) {
  const ended = events.filter((event) => event.kind === 'ended' && event.outcome === outcome)
  const those = new Set(ended.map((event) => event.kind === 'ended' && `${event.producer}/${event.transaction}`))
  return pick(events.filter((event) => event.kind === 'invoke' && those.has(`${event.producer}/${event.transaction}`)))
}

function reportInstead(events: HistoryEvent[], pick: Pick, outcome: TransactionOutcome, other: TransactionOutcome) {
  const victim = someSent(events, pick, outcome)
  if (victim?.kind !== 'invoke') return false
  const { producer, transaction } = victim
  const at = events.findIndex((event) => {
    return event.kind === 'ended' && event.producer === producer && event.transaction === transaction
  })
  events[at] = { ...events[at]!, outcome: other } as HistoryEvent
  return true
}

/** A committed transaction of the group that has processed a value; undefined when there is none. */
function someCopy(events: readonly HistoryEvent[], pick: Pick): CommitEvent | undefined {
  const offsets = new Set<string>()
  const committed = new Set<string>()
  for (const event of events) {
    if (event.kind === 'poll') for (const [offset] of event.runs) offsets.add(`${event.partition}/${offset}`)
    if (event.kind === 'ended' && event.outcome === 'ok') committed.add(`${event.producer}/${event.transaction}`)
  }
  const copies = events.filter((event) => {
    if (event.kind !== 'commit' || !committed.has(`${event.producer}/${event.transaction}`)) return false
    return event.reads.some(([partition, first]) => offsets.has(`${partition}/${first}`))
  })
  return pick(copies) as CommitEvent | undefined
}

/** Changes a valid history at a random place; false when there was nothing to change. */
const MUTATIONS: Record<string, (events: HistoryEvent[], pick: Pick) => boolean> = {
  'a committed value is never read': (events, pick) => {
    const victim = someSent(events, pick, 'ok')
    if (victim?.kind !== 'invoke') return false
    const { producer, partition, first } = victim
    for (const [index, event] of events.entries()) {
      if (event.kind !== 'poll' || event.partition !== partition) continue
      events[index] = { ...event, runs: event.runs.filter((run) => run[1] !== producer || run[2] !== first) }
    }
    return true
  },
  'a committed transaction is reported as failed': (events, pick) => reportInstead(events, pick, 'ok', 'failed'),
  'a failed transaction is reported as committed': (events, pick) => reportInstead(events, pick, 'failed', 'ok'),
  'the group offset is below what it has processed': (events, pick) => {
    const [read] = someCopy(events, pick)?.reads ?? []
    const at = events.findIndex((event) => event.kind === 'group-offset' && event.partition === read?.[0])
    if (read === undefined) return false
    events[at] = { ...events[at]!, offset: read[1] } as HistoryEvent
    return true
  },
  'another transaction processes the same values': (events, pick) => {
    const copy = someCopy(events, pick)
    if (copy === undefined) return false
    const { at } = events.at(-1)!
    const again = { at, producer: 1000, transaction: 0 }
    events.push({ ...copy, ...again, group: GROUP }, { kind: 'ended', ...again, outcome: 'ok' })
    return true
  },
}

const SHAPE = { steps: 60, partitions: 3, writers: 4 }

test('random valid histories of transactions pass', async () => {
  await fc.assert(
    fc.property(UNIFORM_NUMBERS, (numbers) => {
      const verdict = verdictOf(randomTransactions(() => numbers.next().value!, SHAPE))
      assert.deepEqual(illegalKinds(verdict), [], JSON.stringify(verdict.anomalies))
    }),
    { numRuns: 100 },
  )
})

for (const [title, mutate] of Object.entries(MUTATIONS)) {
  test(`random histories are caught when ${title}`, async () => {
    await fc.assert(
      fc.property(UNIFORM_NUMBERS, (numbers) => {
        const random = (): number => numbers.next().value!
        const events = randomTransactions(random, SHAPE)
        fc.pre(mutate(events, (items) => items[Math.floor(random() * items.length)]))
        assert.equal(verdictOf(events).valid, false)
      }),
      { numRuns: 30 },
    )
  })
}
