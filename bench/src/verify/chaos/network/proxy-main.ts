/**
 * Entry point of the child process that runs the fault-injecting proxy. The parent first sends the brokers to proxy,
 * then fault rules. Each message is acknowledged once it has taken effect.
 */
import { FaultProxy, type ProxyTarget } from './fault-proxy.ts'
import type { LinkFault } from './link-rules.ts'

export type ProxyCommand =
  | { readonly kind: 'listen'; readonly targets: readonly ProxyTarget[] }
  | { readonly kind: 'rules'; readonly faults: readonly LinkFault[] }
  | { readonly kind: 'rename'; readonly from: number; readonly to: number }

let proxy: FaultProxy | null = null

process.on('message', (command: ProxyCommand) => {
  void execute(command).then(
    (ports) => process.send?.({ ports }),
    (error: unknown) => {
      console.error(error)
      process.exit(1)
    },
  )
})
process.once('disconnect', () => process.exit(0))

/** Returns the proxy's port for each broker id after `listen`, and an empty object otherwise. */
async function execute(command: ProxyCommand): Promise<Record<number, number>> {
  if (command.kind === 'rules') proxy?.setRules(command.faults)
  if (command.kind === 'rename') proxy?.renameTarget(command.from, command.to)
  if (command.kind !== 'listen') return {}
  const started = await FaultProxy.start(command.targets)
  proxy = started
  return Object.fromEntries(command.targets.map(({ brokerId }) => [brokerId, started.portOf(brokerId)]))
}
