/**
 * `npm run bench -- lines`: throughput over slow and distant links, for clients and between brokers, as Markdown
 * tables.
 *
 * Client measurements run the client, the broker, and the TCP relay that emulates the link in this process.
 * Measurements between brokers run each broker as a separate process.
 */
import { join } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { measureBrokerLinks } from './broker-links.ts'
import { type ClientLinkResult, measureClientLink } from './client-links.ts'

interface Flags {
  readonly rates: number[]
  readonly delays: number[]
  readonly brokerDelays: number[]
  readonly seconds: number
  readonly out: string
}

/** The command exits with status 1 if a client's link utilization is below this fraction. */
const UTILIZATION_MIN = 0.7
const BROKER_TABLE_HEADER = [
  'between brokers, round trip',
  'written',
  'one record: median',
  'slowest',
  'leader killed: no writes',
]

export function slowLinksCommand(): Command {
  return new Command('lines')
    .description(
      'measure throughput over links of different rates and delays; exit with status 1 below 70 % utilization',
    )
    .option('--rates <list>', 'Mbit/s between client and broker; none: skip', parseNumberList, [0.3, 2.4, 10, 100])
    .option('--delays <list>', 'round trips between client and broker, ms', parseNumberList, [0, 50, 200, 600])
    .option('--broker-delays <list>', 'round trips between brokers, ms; none: skip', parseNumberList, [0, 200])
    .option('--seconds <n>', 'duration of each measurement', (text) => parseNumberList(text)[0]!, 10)
    .option('--out <dir>', 'directory for broker data', join(import.meta.dirname, '../../../out/lines'))
    .action(run)
}

async function run({ rates, delays, brokerDelays, seconds, out }: Flags): Promise<void> {
  const clientResults: ClientLinkResult[] = []
  if (rates.length > 0) {
    printRow(['client, round trip', ...delays.map((ms) => `${ms} ms`)])
    printRow(['---', ...delays.map(() => '---')])
  }
  for (const megabitsPerSecond of rates) {
    const row: ClientLinkResult[] = []
    for (const roundTripMs of delays) row.push(await measureClientLink({ megabitsPerSecond, roundTripMs }, seconds))
    printRow([`${megabitsPerSecond} Mbit/s`, ...row.map(clientCell)])
    clientResults.push(...row)
  }
  if (brokerDelays.length > 0) {
    console.log('')
    printRow(BROKER_TABLE_HEADER)
    printRow(BROKER_TABLE_HEADER.map(() => '---'))
  }
  for (const roundTripMs of brokerDelays) {
    const { bytesPerSecond, ackMs, slowestAckMs, failoverMs } = await measureBrokerLinks(roundTripMs, seconds, out)
    const figures = [`${(bytesPerSecond / 1e6).toFixed(1)} MB/s`, ...[ackMs, slowestAckMs, failoverMs].map(formatMs)]
    printRow([`${roundTripMs} ms`, ...figures])
  }
  if (
    clientResults.some(
      ({ writeUtilization, readUtilization }) => Math.min(writeUtilization, readUtilization) < UTILIZATION_MIN,
    )
  )
    process.exitCode = 1
}

function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

function clientCell({ writeUtilization, readUtilization, ackMs }: ClientLinkResult): string {
  return `${formatPercent(writeUtilization)} / ${formatPercent(readUtilization)}, ${(ackMs / 1000).toFixed(1)} s`
}

function formatPercent(share: number): string {
  return `${(share * 100).toFixed(0)} %`
}

function formatMs(ms: number): string {
  return `${ms.toFixed(0)} ms`
}

function parseNumberList(text: string): number[] {
  if (text === 'none') return []
  return text.split(',').map((part) => {
    const value = Number(part)
    if (part.trim() === '' || !(value >= 0)) throw new InvalidArgumentError('expected non-negative numbers')
    return value
  })
}
