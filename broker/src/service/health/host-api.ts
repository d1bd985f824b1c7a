/** Collects host and process information from all brokers, for troubleshooting. */

import * as v from '@badrap/valita'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { list } from '../../metadata/metadata-codec.ts'
import { EMPTY_BODY, jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'
import { current } from '../../runtime/live.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { type HostInfo, readHostInfo } from './host-info.ts'

export interface BrokerHost {
  readonly brokerId: number
  /** How far this broker's clock is ahead of the responding broker's, accurate to half the round-trip time. */
  readonly clockAheadMs: number
  readonly roundTripMs: number
  readonly info: HostInfo
}

export interface HostsDescription {
  /** The responding broker. */
  readonly brokerId: number
  /** ms since 1970. */
  readonly nowMs: number
  /** Ordered by broker id. A broker that did not report has an error. */
  readonly hosts: ReadonlyArray<BrokerHost | { readonly brokerId: number; readonly error: StratalogError }>
}

const number = v.number()
const text = v.string()

const HOST_INFO_REQUEST: PeerRequestType<null, HostInfo> = {
  kind: 'host',
  timeoutMs: 2000,
  request: EMPTY_BODY,
  response: jsonBody(
    v.object({
      nowMs: number,
      openFiles: number,
      openFilesMax: number,
      threadPoolSize: number,
      cpuCount: number,
      nodeVersion: text,
      platform: text,
      processMemoryBytes: number,
      hostMemoryBytes: number,
      certificates: list(v.object({ setting: text, expiresAtMs: number })),
      settings: v.record(text),
    }),
  ),
}

export class HostApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
    const { requests, certificates, brokerSettings, clock } = broker
    requests.serve(HOST_INFO_REQUEST, () =>
      readHostInfo(() => clock.nowMs(), certificates?.() ?? [], current(brokerSettings)),
    )
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  async describe(context: RequestContext): Promise<HostsDescription> {
    const { access, cluster, brokerId, clock } = this.#broker
    access.assertOnCluster(context, 'describe')
    const ids = [...cluster.liveness().keys()].sort((a, b) => a - b)
    const hosts = await Promise.all(ids.map((id) => this.#requestHost(id)))
    return { brokerId, nowMs: clock.nowMs(), hosts }
  }

  async #requestHost(brokerId: number): Promise<HostsDescription['hosts'][number]> {
    const { requests, clock } = this.#broker
    const startedMs = clock.monotonicMs()
    const info = await resultOrError(() => requests.send(brokerId, HOST_INFO_REQUEST, null))
    if (isStratalogError(info)) return { brokerId, error: info }
    const roundTripMs = clock.monotonicMs() - startedMs
    // A broker reads its clock just before it responds, so only the return trip has elapsed since.
    const clockAheadMs = info.nowMs - (clock.nowMs() - roundTripMs / 2)
    return { brokerId, roundTripMs, clockAheadMs, info }
  }
}
