/** Network faults between brokers, injected by the proxy that carries their traffic. */
import {
  faultsBetween,
  isolationFaults,
  type LinkFault,
  type LinkRule,
  majoritiesRing,
  oneWayFaults,
} from '../network/link-rules.ts'
import { type ActiveFault, type FaultContext, type FaultKind, pick, randomLeader, shuffled } from './fault.ts'

/** A fault needs at least `brokersMin` brokers, and lasts for a random time between `holdMsMin` and `holdMsMax`. */
const LINK_FAULT_DEFAULTS = { brokersMin: 3, holdMsMin: 1500, holdMsMax: 8000 } as const

/** Returns one of two ways to break a link: silently deliver nothing, or refuse and reset connections. */
function randomCutRule(random: () => number): LinkRule {
  return random() < 0.5 ? { isCut: true } : { isRefused: true }
}

export const NETWORK_FAULTS = {
  cut: {
    ...LINK_FAULT_DEFAULTS,
    text: 'the leader of a partition cut off from all other brokers',
    begin: async (context) => {
      const { brokerId: broker } = await randomLeader(context)
      return applyLinkFaults(
        context,
        isolationFaults(broker, context.cluster.ids, randomCutRule(context.random)),
        `broker ${broker}`,
      )
    },
  },
  'one-way-in': {
    ...LINK_FAULT_DEFAULTS,
    text: 'a broker receives nothing from others, and all receive from it',
    begin: async (context) => {
      const { brokerId: broker } = await randomLeader(context)
      return applyLinkFaults(
        context,
        oneWayFaults(broker, context.cluster.ids, 'in', { isCut: true }),
        `broker ${broker}`,
      )
    },
  },
  'one-way-out': {
    ...LINK_FAULT_DEFAULTS,
    text: 'a broker receives from all others, and none receives from it',
    begin: async (context) => {
      const { brokerId: broker } = await randomLeader(context)
      return applyLinkFaults(
        context,
        oneWayFaults(broker, context.cluster.ids, 'out', { isCut: true }),
        `broker ${broker}`,
      )
    },
  },
  ring: {
    ...LINK_FAULT_DEFAULTS,
    text: 'each broker reaches a majority, but each a different one',
    begin: async (context) => {
      const ring = shuffled(context.random, context.cluster.ids)
      return applyLinkFaults(context, majoritiesRing(ring, randomCutRule(context.random)), `ring ${ring.join(' ')}`)
    },
  },
  split: {
    ...LINK_FAULT_DEFAULTS,
    text: 'no broker reaches another one: there is no majority',
    holdMsMax: 4000,
    begin: async (context) => {
      const { ids } = context.cluster
      return applyLinkFaults(context, faultsBetween(ids, ids, randomCutRule(context.random)), 'all brokers isolated')
    },
  },
  slow: {
    ...LINK_FAULT_DEFAULTS,
    text: 'all links of a broker have high latency and jitter',
    begin: async (context) => {
      const { random, cluster } = context
      const broker = pick(random, cluster.ids)
      const rule = { delayMs: 20 + Math.floor(random() * 180), jitterMs: 100 }
      return applyLinkFaults(
        context,
        isolationFaults(broker, cluster.ids, rule),
        `broker ${broker}, ${rule.delayMs}+100 ms`,
      )
    },
  },
  lossy: {
    ...LINK_FAULT_DEFAULTS,
    text: 'links with retransmission delays and occasional connection resets',
    begin: async (context) => {
      const { ids } = context.cluster
      const rule = { stallChance: 0.05, stallMs: 300, resetChance: 0.002 }
      return applyLinkFaults(context, faultsBetween(ids, ids, rule), 'all links')
    },
  },
  flapping: {
    ...LINK_FAULT_DEFAULTS,
    text: 'a broker repeatedly cut off and reconnected, at intervals close to the election time',
    holdMsMin: 4000,
    holdMsMax: 10_000,
    begin: async (context) => {
      const { random, cluster } = context
      const { brokerId: broker } = await randomLeader(context)
      const periodMs = 500 + random() * 1500
      const faults = isolationFaults(broker, cluster.ids, randomCutRule(random))
      let isCut = true
      await cluster.proxy?.setRules(faults)
      const timer = setInterval(() => {
        isCut = !isCut
        void cluster.proxy?.setRules(isCut ? faults : [])
      }, periodMs)
      return {
        detail: `broker ${broker}, every ${Math.round(periodMs)} ms`,
        end: async () => {
          clearInterval(timer)
          await cluster.proxy?.setRules([])
        },
      }
    },
  },
} as const satisfies Record<string, FaultKind>

async function applyLinkFaults(
  context: FaultContext,
  faults: readonly LinkFault[],
  target: string,
): Promise<ActiveFault> {
  const { proxy } = context.cluster
  await proxy?.setRules(faults)
  const suffix = faults[0]?.rule.isRefused === true ? ', refused' : ''
  return { detail: target + suffix, end: async () => proxy?.setRules([]) }
}
