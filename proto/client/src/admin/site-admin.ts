/** Reports the lag of the standby site, and switches the active site. */
import {
  AdminService,
  type PartitionStandby,
  type SiteStatus,
  type SiteSwitch,
  type StandbyLag,
  stratalog,
} from '@stratalog/proto'
import { sendChange, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { checkedString } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'

export class SiteAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /** Also works on a broker of the standby site while the active site is unreachable. */
  async describe(options: CallOptions = {}): Promise<SiteStatus> {
    const response = await sendRequest(this.#client, AdminService.describeSites, {}, options)
    const { brokerId, sites, standby, currentSwitch } = response
    return { brokerId, sites, standby: standby && toLag(standby), switch: currentSwitch as SiteSwitch | null }
  }

  /**
   * Starts a planned switch to `site`, or reverses the switch away from it. The cluster completes the switch by itself,
   * and {@link describe} shows its progress. Does nothing if the site is already active.
   */
  async switch(site: string, options: CallOptions = {}): Promise<void> {
    await sendChange(this.#client, AdminService.switchSite, { site: checkedString('site', site) }, options)
  }
}

function toLag(lag: stratalog.v1.StandbyLag): StandbyLag {
  const metadata = toStandby(lag.metadata ?? stratalog.v1.PartitionStandby.create())
  return { ...lag, metadata, worstPartitions: lag.worstPartitions.map(toStandby) }
}

function toStandby(standby: stratalog.v1.PartitionStandby): PartitionStandby {
  return { ...standby, state: (standby.state || 'unknown') as PartitionStandby['state'] }
}
