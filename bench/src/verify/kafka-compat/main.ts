/**
 * `npm run test:kafka`: tests Kafka's clients and tools against Stratalog, and compares responses to individual requests
 * with those of Apache Kafka.
 *
 * Arguments select the parts: `clients`, `sequences`, `secured`, `sessions`, `suites`, `tools`, `requests`,
 * `differential`, `rights` (authentication and ACLs), `schemas` (schema registry clients) and `engines` (systems built on
 * Kafka, such as Connect). Any other argument selects the checks whose names contain it. The argument `record` instead
 * captures the Kafka messages that the tests of proto/kafka use as fixtures.
 */
import { checkClients } from './clients.ts'
import { compareRandomRequests } from './differential/compare.ts'
import { checkEngines } from './engines/index.ts'
import { USERS } from './permissions/acl-broker.ts'
import { compareAcls } from './permissions/compare-acls.ts'
import { compareAuthentication } from './permissions/compare-authentication.ts'
import { comparePermissions } from './permissions/compare-permissions.ts'
import { recordMessages } from './record-messages.ts'
import { Report } from './report.ts'
import { compareRequests } from './requests/compare.ts'
import { checkSchemaClients } from './schemas/index.ts'
import { checkSecured } from './secured/index.ts'
import { checkSessions } from './secured/sessions.ts'
import { checkSequences } from './sequences.ts'
import { startApacheKafka, startSecuredStratalog, startStratalog } from './servers.ts'
import { runSuites } from './suites.ts'
import { compareTools } from './tools.ts'

type Part = (report: Report, isChosen: (name: string) => boolean) => Promise<void>

const PARTS: Readonly<Record<string, Part>> = {
  clients: checkClients,
  sequences: checkSequences,
  secured: checkSecured,
  sessions: checkSessions,
  suites: runSuites,
  tools: compareTools,
  requests: async (report, isChosen) => {
    await using reference = await startApacheKafka()
    await using stratalog = await startStratalog(1)
    await compareRequests([reference.brokers, stratalog.brokers], report, isChosen)
  },
  differential: async (report, isChosen) => {
    await using reference = await startApacheKafka()
    await using stratalog = await startStratalog(1)
    await compareRandomRequests([reference.brokers, stratalog.brokers], report, isChosen)
  },
  rights: async (report, isChosen) => {
    await using reference = await startApacheKafka({ users: USERS })
    await using stratalog = await startSecuredStratalog(USERS)
    const addresses = [reference.brokers, stratalog.bootstrap] as const
    await compareAuthentication(addresses, report, isChosen)
    await comparePermissions(addresses, report, isChosen)
    await compareAcls(addresses, report, isChosen)
  },
  schemas: checkSchemaClients,
  engines: checkEngines,
}

async function main(args: readonly string[]): Promise<number> {
  const report = new Report()
  if (args[0] === 'record') {
    await recordMessages(report)
    return report.finish()
  }
  const parts = Object.keys(PARTS).filter((name) => args.includes(name))
  const nameFilters = args.filter((arg) => !(arg in PARTS))
  const isChosen = (name: string) => nameFilters.length === 0 || nameFilters.some((part) => name.includes(part))
  for (const part of parts.length === 0 ? Object.keys(PARTS) : parts) await PARTS[part]?.(report, isChosen)
  return report.finish()
}

// Exit on signals, so that the exit handlers kill all child processes.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(1))

process.exitCode = await main(process.argv.slice(2))
