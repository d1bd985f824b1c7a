/** Peer requests about a broker itself: its certificate and its settings. */
import * as v from '@badrap/valita'
import type { DescribedSetting, SettingSource, SettingType } from '../config/described-setting.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../peer/peer-requests.ts'
import type { CertificateIdentity } from '../runtime/certificate-identity.ts'

const settingSource = v.union(
  ...(['topic', 'dynamic-broker', 'dynamic-default', 'broker', 'default'] as const).map((source) => v.literal(source)),
) as v.Type<SettingSource>
const settingType = v.union(
  ...(['boolean', 'string', 'int', 'long', 'double', 'list'] as const).map((type) => v.literal(type)),
) as v.Type<SettingType>
const settings: v.Type<DescribedSetting[]> = v.array(
  v.object({
    name: v.string(),
    value: v.string().nullable(),
    source: settingSource,
    isReadOnly: v.boolean(),
    type: settingType,
    documentation: v.string(),
    origins: v.array(v.object({ name: v.string(), value: v.string(), source: settingSource })),
  }),
)

/** Returns the certificate that a broker presents to its peers; null without peer TLS. */
export const PEER_CERTIFICATE: PeerRequestType<null, { readonly certificate: CertificateIdentity | null }> = {
  kind: 'peer-certificate',
  timeoutMs: 2000,
  request: EMPTY_BODY,
  response: jsonBody(
    v.object({
      certificate: v
        .object({
          serial: v.string(),
          keyHash: v.string(),
          commonName: v.string(),
          notBeforeS: v.number(),
          issuer: v.string(),
        })
        .nullable(),
    }),
  ),
}

/** A broker's own settings, which only it knows. */
export const BROKER_SETTINGS: PeerRequestType<null, readonly DescribedSetting[]> = {
  kind: 'broker-settings',
  timeoutMs: 5000,
  request: EMPTY_BODY,
  response: jsonBody<readonly DescribedSetting[]>(settings),
}

/** Announces the hashed id of a client that reads from a standby replica; see standby-readers.ts. */
export const STANDBY_READER: PeerRequestType<string, null> = {
  kind: 'standby-reader',
  timeoutMs: 2000,
  request: jsonBody(v.string()),
  response: EMPTY_BODY,
}
