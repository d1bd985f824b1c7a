/** The proxy's process: gets its targets first, then rules, and acknowledges each message when it has taken effect. */
import { FaultProxy, type ProxyTarget } from './fault-proxy.ts'
import type { LinkFault } from './link-rules.ts'

export type ProxyOrder =
  | { readonly kind: 'listen'; readonly targets: readonly ProxyTarget[] }
  | { readonly kind: 'rules'; readonly faults: readonly LinkFault[] }

let proxy: FaultProxy | null = null

process.on('message', (order: ProxyOrder) => {
  void execute(order).then(
    (ports) => process.send?.({ ports }),
    (error: unknown) => {
      console.error(error)
      process.exit(1)
    },
  )
})
process.once('disconnect', () => process.exit(0))

async function execute(order: ProxyOrder): Promise<Record<number, number>> {
  if (order.kind === 'rules') {
    proxy?.setRules(order.faults)
    return {}
  }
  const started = await FaultProxy.start(order.targets)
  proxy = started
  return Object.fromEntries(order.targets.map(({ brokerId }) => [brokerId, started.portOf(brokerId)]))
}
