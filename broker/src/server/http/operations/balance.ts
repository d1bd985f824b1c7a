/** Handlers for cluster balancing. */
import type { BalanceOperations } from '@stratalog/proto/http-api'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function balanceHandlers({ services }: HandlerOptions): Handlers<BalanceOperations> {
  const { balance } = services
  return {
    describeBalance: async (call, { withPlan }) => {
      const { brokers, plan, ...otherFields } = await balance.describe(call, withPlan)
      const steps = (plan?.steps ?? []).map((step) => ({ ...step, from: [...step.from], to: [...step.to] }))
      return { ...otherFields, brokers: [...brokers], plan: plan && { ...plan, steps } }
    },
    startBalancing: async (call) => {
      await balance.start(call)
      return null
    },
    pauseBalancing: async (call) => {
      await balance.setPaused(call, true)
      return null
    },
    resumeBalancing: async (call) => {
      await balance.setPaused(call, false)
      return null
    },
  }
}
