/** The check of `stratalog doctor` for queues whose jobs are kept for a group without workers. */
import { type Client, isStratalogError } from '@stratalog/client'
import { listQueues } from '@stratalog/consumer'
import { pluralize } from '@stratalog/proto'
import { type Finding, finding } from './finding.ts'

/** Finds nothing if the brokers cannot list queues; other checks report why. */
export async function checkQueues(client: Client): Promise<Finding[]> {
  const queues = await listQueues(client).catch((error: unknown) => {
    if (isStratalogError(error)) return []
    throw error
  })
  return queues.flatMap(({ name, groups }) => {
    const own = groups.find(({ group }) => group === name)
    if (groups.length < 2 || !own?.ready || own.taken !== 0 || own.waitingWorkers !== 0) return []
    const text = `queue ${name} keeps ${pluralize(own.ready, 'job')} for its own group, which has no workers: the oldest job matches no binding, or that group is in use. See "Groups and routing" in docs/queues.md`
    return finding('warning', 'consumers', text, `stratalog queue jobs ${name}`)
  })
}
