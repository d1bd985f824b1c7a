/**
 * The entry point of a load process, a child process that runs one benchmark workload. It receives the job over the IPC
 * channel, and sends back the result or exits with status 1.
 */
import { tuneHeapForPayloads } from '@stratalog/client'
import { loadClient } from '../clients/load-client.ts'
import { keyLoad } from '../keys/key-load.ts'
import { bareWriteLoad } from './bare-write-load.ts'
import { auditLoad, consumeLoad, timedConsumeLoad } from './consume-load.ts'
import { measureLatencyFloor } from './floor-load.ts'
import { DEFAULT_BATCHING, type LoadJob, type LoadResult } from './job.ts'
import { Meter } from './meter.ts'
import { pacedProduceLoad } from './paced-produce-load.ts'
import { probeLoad } from './probe-load.ts'
import { produceLoad } from './produce-load.ts'
import { roundTripLoad, singleProduceLoad } from './single-record-loads.ts'

// The heap settings suit every client library, because a load process does nothing but move payloads.
tuneHeapForPayloads()

// Exit when the parent is gone, as the result is no longer needed.
process.once('disconnect', () => process.exit())

process.once('message', (job: LoadJob) => {
  run(job).then(
    (result) => process.send?.(result, () => process.disconnect?.()),
    (cause: unknown) => {
      console.error(cause)
      process.exit(1)
    },
  )
})

async function run(job: LoadJob): Promise<LoadResult> {
  const meter = new Meter(job.serverPids)
  const specificResults = await runLoadOfKind(job, meter)
  const records = job.recordCount - (job.kind === 'consume' ? 0 : (job.warmUpCount ?? 0))
  return {
    ...meter.read(),
    records,
    valueBytes: records * job.valueBytes,
    peakRssBytes: process.resourceUsage().maxRSS * 1024,
    latencies: {},
    ...specificResults,
  }
}

/** The results that are specific to one kind of load. Elapsed time and CPU time are measured for all kinds. */
type KindSpecificResults = Partial<LoadResult>

async function runLoadOfKind(job: LoadJob, meter: Meter): Promise<KindSpecificResults> {
  const { address, topic, partitionCount, batching = DEFAULT_BATCHING } = job
  const target = { address, topic, partitionCount, batching }
  const client = () => loadClient(job.client ?? 'stratalog')
  switch (job.kind) {
    case 'produce': {
      const produced = await produceLoad(job, await client(), target, meter)
      return { ...produced, valueBytes: produced.records * job.valueBytes }
    }
    case 'consume':
      await consumeLoad(job, await client(), target, meter)
      return {}
    case 'bare-write':
      await bareWriteLoad(job)
      return {}
    case 'paced-produce':
      return { latencies: await pacedProduceLoad(job, await client(), target, meter) }
    case 'timed-consume':
      return { latencies: await timedConsumeLoad(job, await client(), target, meter) }
    case 'single-produce':
      return await singleProduceLoad(job, await client(), target, meter)
    case 'round-trip':
      return await roundTripLoad(job, await client(), target, meter)
    case 'probe':
      return { outage: await probeLoad(job, await client(), target) }
    case 'audit':
      return { audit: await auditLoad(job, await client(), target) }
    case 'keys':
      return await keyLoad(job, meter)
    case 'floor':
      return { latencies: await measureLatencyFloor(job, meter) }
  }
}
