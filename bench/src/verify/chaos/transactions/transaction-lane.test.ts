import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { StratalogError, TransactionOutcomeError } from '@stratalog/producer'
import type { HistoryEvent } from '../../history/index.ts'
import { HistoryFile, readHistory } from '../workload/history-file.ts'
import { laneNumber, type SendingTransaction, TransactionLane, UnknownOutcomeError } from './transaction-lane.ts'

const PLACE = { number: 4, topic: 'alpha', partition: 1 }
const NAME = laneNumber(3, 2, 1)

/** Events of transactions whose commit ends like this, one after another. */
async function eventsOf(ends: readonly (() => void)[]): Promise<unknown[]> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-lane-'))
  try {
    const path = join(directory, 'lane.ndjson')
    const history = new HistoryFile(path)
    let next = 0
    const producer = {
      transaction: async (work: (tx: SendingTransaction) => Promise<void>) => {
        await work({ send: async () => {} })
        ends[next++]!()
      },
    }
    const lane = new TransactionLane({
      producer,
      number: NAME,
      history,
      pause: null,
      signal: AbortSignal.abort(),
    })
    for (const _ of ends) await lane.run((transaction) => transaction.send(PLACE, [32, 40]))
    await lane.run(async (transaction) => {
      await transaction.send(PLACE, [32])
      transaction.fail()
    })
    history.close()
    const events: unknown[] = []
    for await (const event of readHistory(path)) events.push(summaryOf(event))
    return events
  } finally {
    await rm(directory, { recursive: true })
  }
}

function summaryOf(event: HistoryEvent): unknown {
  if (event.kind === 'invoke') return ['invoke', event.transaction, event.first, event.count]
  if (event.kind === 'ended') return ['ended', event.transaction, event.outcome]
  return [event.kind, event.kind === 'commit' && event.transaction]
}

test('a lane records the sends, commit request and outcome of each transaction', async () => {
  const unknown = (outcome: () => Promise<'committed' | 'aborted'>) => (): void => {
    throw new TransactionOutcomeError(new StratalogError('COORDINATOR_NOT_AVAILABLE'), outcome)
  }
  const events = await eventsOf([
    () => {},
    () => {
      throw new StratalogError('TRANSACTION_FENCED')
    },
    unknown(async () => 'committed'),
    unknown(async () => {
      throw new StratalogError('TRANSACTION_OUTCOME_UNKNOWN')
    }),
    () => {
      throw new UnknownOutcomeError('TimeoutException')
    },
  ])
  const sent = (transaction: number): unknown[] => [
    ['invoke', transaction, 2 * transaction, 2],
    ['commit', transaction],
  ]
  assert.deepEqual(events, [
    ...sent(0),
    ['ended', 0, 'ok'],
    ...sent(1),
    ['ended', 1, 'failed'],
    ...sent(2),
    ['ended', 2, 'unknown'],
    ['ended', 2, 'ok'],
    ...sent(3),
    ['ended', 3, 'unknown'],
    ...sent(4),
    ['ended', 4, 'unknown'],
    ['invoke', 5, 10, 1],
    ['ended', 5, 'failed'],
  ])
})
