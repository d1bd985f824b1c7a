/** Handlers for broker settings. */
import type { BrokerSetting, BrokerSettingList, SettingsOperations } from '@stratalog/proto/http-api'
import type { DescribedSetting, SettingSource } from '../../../config/described-setting.ts'
import { allSettings } from '../../../config/load-config.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import type { HttpCall } from '../http-call.ts'

/** Maps the internal name for the origin of a setting's value to its name in the HTTP API. */
const SOURCES: Readonly<Record<SettingSource, BrokerSetting['source']>> = {
  'dynamic-broker': 'broker',
  'dynamic-default': 'all-brokers',
  broker: 'start',
  default: 'default',
  // The next two sources do not occur for broker settings.
  topic: 'default',
  group: 'default',
}

export function settingsHandlers({ services }: HandlerOptions): Handlers<SettingsOperations> {
  const { configs } = services
  const describe = async (call: HttpCall, brokerId: number | null): Promise<BrokerSettingList> => {
    const definitions = allSettings()
    const settings = await configs.nativeBrokerSettings(call, brokerId)
    return { settings: settings.map((setting) => toApiSetting(setting, definitions.get(setting.name)?.allowed ?? '')) }
  }
  const change = async (
    call: HttpCall,
    brokerId: number | null,
    { set = {}, unset = [] }: SettingsOperations['changeSharedSettings']['body'],
    dryRun: boolean,
  ): Promise<BrokerSettingList> => {
    await configs.changeBrokerSettings(call, brokerId, { set, unset }, dryRun)
    return await describe(call, brokerId)
  }
  return {
    describeSharedSettings: (call) => describe(call, null),
    changeSharedSettings: (call, { dryRun }, body) => change(call, null, body, dryRun),
    describeBrokerSettings: (call, { brokerId }) => describe(call, brokerId),
    changeBrokerSettings: (call, { brokerId, dryRun }, body) => change(call, brokerId, body, dryRun),
  }
}

function toApiSetting(
  { name, value, source, isReadOnly, documentation }: DescribedSetting,
  allowed: string,
): BrokerSetting {
  return { name, value, source: SOURCES[source], isChangeable: !isReadOnly, text: documentation, allowed }
}
