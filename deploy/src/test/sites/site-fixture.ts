/** A cluster in the sites A and B, of which A starts as the active one. */
import assert from 'node:assert/strict'
import { eventually } from '@stratalog/test-support'
import { InProcessCluster, type InProcessOptions, type Site } from '../cluster/in-process-cluster.ts'

/** By default, each site has one broker. */
export function startSites(options: InProcessOptions = {}): Promise<InProcessCluster> {
  const settingsOf = (brokerId: number) => ({ 'offsets.topic.partitions': 1, ...options.settingsOf?.(brokerId) })
  return InProcessCluster.start({ standbyCount: 1, ...options, settingsOf })
}

/** Waits until every standby replica has everything that is committed. */
export async function caughtUp({ client: { admin } }: InProcessCluster): Promise<void> {
  await eventually(async () => {
    const { sites, standby } = await admin.sites.describe()
    assert.deepEqual(standby?.worstPartitions, [])
    assert.equal(standby?.lagBytes, 0)
    // That lag is the one of the most advanced replicas.
    const partitions = await admin.describePartitions({ includeInternal: true })
    const { observers } = await admin.describeQuorum()
    const ofMetadata = observers.filter(({ brokerId }) => sites[1]!.brokerIds.includes(brokerId))
    for (const replica of [...ofMetadata, ...partitions.flatMap(({ standbys = [] }) => standbys)])
      assert.equal(replica.lagOffsets, 0, `the lag of broker ${replica.brokerId}`)
  })
}

/** Switches to a site, and waits until the other one has caught up as its standby. */
export async function switchTo(cluster: InProcessCluster, site: Site): Promise<void> {
  const { sites } = cluster.client.admin
  await sites.switch(site)
  await eventually(async () => {
    const status = await sites.describe()
    assert.deepEqual([status.switch, status.sites[0]?.name], [null, site])
  })
  await caughtUp(cluster)
}
