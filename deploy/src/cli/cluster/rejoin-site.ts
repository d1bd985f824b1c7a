/** `stratalog site rejoin`: prepares the fenced brokers of this host to join their cluster again. */
import { loadConfig, prepareRejoin, type Rejoin } from '@stratalog/broker'
import { type ConfigOptions, configInputs } from '../broker/config-inputs.ts'
import { processesOn } from '../broker/host-layout.ts'
import { disksOf, planHost } from '../broker/host-plan.ts'
import { type LocalOptions, printDocument } from '../output/printer.ts'

interface RejoinOptions extends ConfigOptions, LocalOptions {
  readonly join?: string
}

export async function rejoinSite(options: RejoinOptions): Promise<void> {
  const config = loadConfig(configInputs(options))
  const { join } = loadConfig({ flags: { join: options.join } }).settings
  const { settings, effective } = config
  const isIdSet = effective.some(({ name, source }) => name === 'broker.id' && source !== 'default')
  const first = { dataDir: settings['data.dir'], brokerId: isIdSet ? settings['broker.id'] : undefined }
  const planned = (await planHost(config)) ?? []
  const fenced = planned.filter(({ isRemoved }) => isRemoved)
  const brokers: Rejoin[] = []
  for (const { dataDir, brokerId } of fenced.length > 0 ? fenced : [first])
    brokers.push(await prepareRejoin(dataDir, { brokerId, addresses: join, configuredAddresses: settings.join }))
  const firstId = planned[0]?.brokerId ?? brokers[0]!.brokerId
  const found = disksOf(config).flatMap((disk) => processesOn(disk, firstId))
  const skippedIds = found.filter(({ isRemoved }) => isRemoved).map(({ brokerId }) => brokerId)
  const unfencedIds = planned.filter((each) => each.hasJoined && !each.isRemoved).map(({ brokerId }) => brokerId)
  const lines = [
    ...brokers.map((each) => `broker ${each.brokerId} will join through ${each.join}; its data is in ${each.setAside}`),
    ...unfencedIds.map((brokerId) => `broker ${brokerId} is not fenced, and keeps its data`),
    ...skippedIds.map(
      (id) => `broker ${id} is still fenced; to include it, repeat this with the host's --config and --processes`,
    ),
    'Start the broker with its usual settings. `stratalog site status` shows the progress.',
  ]
  printDocument({ brokers, unfencedIds, skippedIds }, () => `${lines.join('\n')}\n`, options.output)
}
