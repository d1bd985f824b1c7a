/** The part of the Admin service that balances the cluster. */
import { AdminService, stratalog } from '@stratalog/proto'
import type { BalanceApi, BalanceDescription, BalanceState } from '../../service/cluster/balance-api.ts'
import { invalidField } from '../../service/invalid-field.ts'
import type { GrpcServer } from './grpc-server.ts'

const { BalanceAction, BalanceState: State } = stratalog.v1

const STATES: Readonly<Record<BalanceState, stratalog.v1.BalanceState>> = {
  idle: State.BALANCE_STATE_IDLE,
  balancing: State.BALANCE_STATE_BALANCING,
  waiting: State.BALANCE_STATE_WAITING,
  paused: State.BALANCE_STATE_PAUSED,
}

export function bindBalance(server: GrpcServer, balance: BalanceApi): void {
  server.unary(AdminService.describeBalance, async ({ withPlan }, context) => {
    return balanceMessage(await balance.describe(context, withPlan))
  })
  server.unary(AdminService.changeBalance, async ({ action }, context) => {
    switch (action) {
      case BalanceAction.BALANCE_ACTION_START:
        await balance.start(context)
        return {}
      case BalanceAction.BALANCE_ACTION_PAUSE:
      case BalanceAction.BALANCE_ACTION_RESUME:
        await balance.setPaused(context, action === BalanceAction.BALANCE_ACTION_PAUSE)
        return {}
      default:
        throw invalidField('action', `action is ${action}; it must be 1 to start, 2 to pause or 3 to resume`)
    }
  })
}

function balanceMessage(description: BalanceDescription): stratalog.v1.DescribeBalanceResponse.$Properties {
  const { state, obstacle, brokers, movingCount, plan } = description
  return {
    state: STATES[state],
    obstacle: obstacle ?? '',
    brokers: brokers.map((broker) => ({
      ...broker,
      diskBytes: broker.diskBytes ?? -1,
      diskFreeBytes: broker.diskFreeBytes ?? -1,
    })),
    movingCount,
    steps: (plan?.steps ?? []).map((step) => ({ ...step, from: [...step.from], to: [...step.to] })),
    stepCount: plan?.stepCount ?? 0,
    bytes: plan?.bytes ?? 0,
  }
}
