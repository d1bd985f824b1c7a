/** The part of the Admin service that shows and changes the settings of brokers. */
import { AdminService, stratalog } from '@stratalog/proto'
import type { SettingSource } from '../../config/described-setting.ts'
import type { ConfigApi } from '../../service/cluster/config-api.ts'
import type { GrpcServer } from './grpc-server.ts'

const { BrokerConfigSource } = stratalog.v1

const SOURCES: Readonly<Record<SettingSource, stratalog.v1.BrokerConfigSource>> = {
  'dynamic-broker': BrokerConfigSource.BROKER_CONFIG_SOURCE_BROKER,
  'dynamic-default': BrokerConfigSource.BROKER_CONFIG_SOURCE_ALL_BROKERS,
  broker: BrokerConfigSource.BROKER_CONFIG_SOURCE_START,
  default: BrokerConfigSource.BROKER_CONFIG_SOURCE_DEFAULT,
  // The next two sources do not occur for broker settings.
  topic: BrokerConfigSource.BROKER_CONFIG_SOURCE_UNSPECIFIED,
  group: BrokerConfigSource.BROKER_CONFIG_SOURCE_UNSPECIFIED,
}

export function bindSettings(server: GrpcServer, configs: ConfigApi): void {
  server.unary(AdminService.describeBrokerConfig, async (request, context) => {
    const settings = await configs.nativeBrokerSettings(context, request.brokerId)
    return {
      entries: settings.map(({ name, value, source, isReadOnly, documentation }) => ({
        key: name,
        value,
        source: SOURCES[source],
        changeable: !isReadOnly,
        documentation,
      })),
    }
  })
  server.unary(AdminService.alterBrokerConfig, async ({ brokerId, set, unset, validateOnly, commandId }, context) => {
    await configs.changeBrokerSettings(context, brokerId, { set, unset }, validateOnly, commandId)
    return {}
  })
}
