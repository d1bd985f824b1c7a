/**
 * The scenario `admin`: the clients and checks of the scenario `chaos`, on five brokers whose partitions are moved and
 * whose members are decommissioned while links are cut. Any change may be refused, but none may lose a record or leave
 * a partition without a leader.
 */
import { FaultRun, type FaultRunOptions } from '../fault-run.ts'
import { checkFaultNames } from '../nemesis/faults.ts'
import { type ClientLoad, PARTITIONS } from '../produce-consume.ts'
import { type ChaosReport, renderReport } from '../report.ts'
import { ChaosRun } from '../run-chaos.ts'
import { ADMIN_FAULTS } from './admin-faults.ts'
import type { ChangeCounts } from './change-counts.ts'
import { Operator } from './operator.ts'

export interface AdminReport extends ChaosReport {
  readonly changes: ChangeCounts
}

export const ADMIN_BROKER_COUNT = 5
const CONTROLLER_COUNT = 3

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runAdmin(options: FaultRunOptions & ClientLoad): Promise<AdminReport> {
  const { brokerCount, healthTimeoutMs } = options
  if (brokerCount < ADMIN_BROKER_COUNT) {
    throw new Error(`--brokers is ${brokerCount}; the scenario admin needs at least ${ADMIN_BROKER_COUNT}`)
  }
  const names = options.faults ?? Object.keys(ADMIN_FAULTS)
  checkFaultNames(names, Object.keys(ADMIN_FAULTS), (name) => name in ADMIN_FAULTS)
  await using run = await FaultRun.start(options, PARTITIONS, { hasProxy: true, controllerCount: CONTROLLER_COUNT })
  const operator = new Operator(run.cluster, (line) => run.log(line))
  const report = await new ChaosRun(options, run).run({
    names,
    kinds: ADMIN_FAULTS,
    contextOf: (context) => ({ ...context, operator, healthTimeoutMs }),
  })
  const problems = [...report.problems, ...operator.counts.problems()]
  return { ...report, problems, valid: report.valid && problems.length === 0, changes: operator.counts }
}

export function renderAdminReport(report: AdminReport): string {
  return `\n${report.changes.render()}\n${renderReport(report, ADMIN_FAULTS)}`
}
