/**
 * Runs concurrent sequences of transactions (lanes) that write to several partitions. Some transactions throw after
 * their last send, and some are empty. Others exceed the client's buffer, so their records are sent before the commit.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createProducer } from '@stratalog/producer'
import type { ClientProgram } from '../../../perf/competitors/kafka/client-programs.ts'
import { HistoryFile } from '../workload/history-file.ts'
import type { RunningClient, SendTransactionsWorkload } from '../workload/job.ts'
import { CommitPause } from './commit-pause.ts'
import { ProgramTransactions } from './program-transactions.ts'
import {
  type LaneTransaction,
  laneNumber,
  type SendingTransaction,
  TRANSACTION_TIMEOUT_MS,
  TransactionLane,
  type TransactionSource,
} from './transaction-lane.ts'

const PARTITIONS_PER_TRANSACTION_MAX = 4
const VALUES_PER_PARTITION_MAX = 3
const VALUE_BYTES_MIN = 32
const VALUE_BYTES_MAX = 1024
const FAIL_CHANCE = 0.1
const EMPTY_CHANCE = 0.02
const BUFFER_BYTES = 1024 * 1024
const REQUEST_TIMEOUT_MS = 10_000
/** Transactions that exceed BUFFER_BYTES. */
const LARGE_TRANSACTIONS = { chance: 0.01, failChance: 0.5, valueCount: 40, valueBytes: 32 * 1024 }

export async function sendTransactions(job: SendTransactionsWorkload): Promise<RunningClient> {
  const { historyPath, client, startCount, laneCount } = job
  const history = new HistoryFile(historyPath, 0)
  const transactions = job.library === 'stratalog' ? stratalogClient(job) : await programClient(job, job.library)
  const pause = new CommitPause()
  const stopping = new AbortController()
  const { signal } = stopping
  const counts = { ok: 0, failed: 0, unknown: 0 }
  const run = async (index: number): Promise<void> => {
    const number = laneNumber(client, startCount, index)
    const lane = new TransactionLane({ producer: transactions.lane(index), number, history, pause, signal })
    while (!signal.aborted) {
      counts[await lane.run((transaction) => fillTransaction(transaction, job))]++
      await sleep(Math.random() * 2 * job.pauseMs)
    }
  }
  const ended = Promise.all(Array.from({ length: laneCount }, (_, index) => run(index))).then(() => {})
  return {
    ended,
    pauseAtCommit: () => pause.request(),
    stop: async () => {
      stopping.abort()
      await ended
      await transactions.close()
      history.close()
      return counts
    },
  }
}

interface TransactionsClient {
  lane(index: number): TransactionSource<SendingTransaction>
  close(): Promise<void>
}

/** Creates a Stratalog client. All lanes share its producer. */
function stratalogClient({
  bootstrap,
  name: clientId,
  deliveryTimeoutMs,
}: SendTransactionsWorkload): TransactionsClient {
  const requestTimeoutMs = Math.min(REQUEST_TIMEOUT_MS, deliveryTimeoutMs)
  const producer = createProducer(
    { bootstrap, clientId },
    { deliveryTimeoutMs, bufferMemoryBytes: BUFFER_BYTES, requestTimeoutMs },
  )
  return { lane: () => producer, close: () => producer.close() }
}

/** Starts an external program that runs the transactions with a Kafka client library. */
function programClient(
  { bootstrap, name, deliveryTimeoutMs }: SendTransactionsWorkload,
  program: ClientProgram,
): Promise<TransactionsClient> {
  const transactionTimeoutMs = TRANSACTION_TIMEOUT_MS
  return ProgramTransactions.start({ program, bootstrap, name, transactionTimeoutMs, deliveryTimeoutMs, member: null })
}

async function fillTransaction(
  transaction: LaneTransaction<SendingTransaction>,
  { partitions }: SendTransactionsWorkload,
): Promise<void> {
  if (Math.random() < EMPTY_CHANCE) return
  const isLarge = Math.random() < LARGE_TRANSACTIONS.chance
  const unusedPartitions = [...partitions]
  for (
    let count = randomIntBelow(PARTITIONS_PER_TRANSACTION_MAX) + 1;
    count > 0 && unusedPartitions.length > 0;
    count--
  ) {
    const [partition] = unusedPartitions.splice(randomIntBelow(unusedPartitions.length), 1)
    await transaction.send(
      partition!,
      isLarge ? Array(LARGE_TRANSACTIONS.valueCount).fill(LARGE_TRANSACTIONS.valueBytes) : randomValueLengths(),
    )
  }
  if (Math.random() < (isLarge ? LARGE_TRANSACTIONS.failChance : FAIL_CHANCE)) transaction.fail()
}

function randomValueLengths(): number[] {
  return Array.from({ length: randomIntBelow(VALUES_PER_PARTITION_MAX) + 1 }, () => {
    return VALUE_BYTES_MIN + randomIntBelow(VALUE_BYTES_MAX - VALUE_BYTES_MIN)
  })
}

function randomIntBelow(count: number): number {
  return Math.floor(Math.random() * count)
}
