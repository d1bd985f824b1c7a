/** The child process of small-disk-cluster.ts. It prints the brokers' addresses, and runs until its input ends. */
import { once } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { mountSmallDisk } from '@stratalog/broker/testing'
import { DevCluster } from 'stratalog'
import type { SmallDiskOptions } from './small-disk-cluster.ts'

const { directory, brokerCount, diskBytes } = JSON.parse(process.argv[2]!) as SmallDiskOptions
for (let id = 1; id <= brokerCount; id++) await mountSmallDisk(join(directory, `broker-${id}`), diskBytes)
const settings = { 'remote.storage.url': pathToFileURL(join(directory, 'bucket')).href }
await using cluster = await DevCluster.start({ brokerCount, dataDir: directory, basePort: 0, settings })
console.log(cluster.bootstrap)
await once(process.stdin.resume(), 'end')
