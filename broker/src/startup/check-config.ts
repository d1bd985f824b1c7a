/** The checks of a broker's start that need neither its files nor the network. */
import type { BrokerConfig } from '../config/load-config.ts'
import { checkDefaultTableLocation } from './default-table-location.ts'
import { loadTiering } from './tiered-storage.ts'

/** Errors: StartupError (`CONFIG_INVALID`). */
export async function checkConfig({ settings, topicDefaults }: BrokerConfig): Promise<void> {
  await checkDefaultTableLocation(topicDefaults)
  await loadTiering(settings)
}
