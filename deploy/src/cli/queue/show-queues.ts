/** `stratalog queue list` and `queue stats`. They create nothing. */
import { listQueues, type QueueGroupSummary, type QueueSummary } from '@stratalog/consumer'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printAll, printDocument } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { left, renderPairs, renderTable, right } from '../output/table.ts'
import { controlPairs, controlsAsData, readControls } from './group-controls.ts'
import { type QueueOptions, withExistingQueue } from './open-queue.ts'

interface Row {
  readonly queue: QueueSummary
  /** Null if the user may describe none of the queue's groups. */
  readonly group: QueueGroupSummary | null
}

const NONE = '-'
const COLUMNS = [
  left<Row>('QUEUE', ({ queue }) => queue.name),
  left<Row>('GROUP', ({ group }) => group?.group ?? NONE),
  left<Row>('STATE', ({ group }) => (group === null ? NONE : group.paused ? 'paused' : 'active')),
  right<Row>('READY', ({ group }) => group?.ready ?? NONE),
  right<Row>('TAKEN', ({ group }) => group?.taken ?? NONE),
  right<Row>('DELAYED', ({ group }) => group?.delayed ?? NONE),
  right<Row>('SCHEDULED', ({ queue }) => queue.scheduled ?? NONE),
  right<Row>('DEAD', ({ queue }) => queue.dead ?? NONE),
  right<Row>('OLDEST', ({ group }) => ageText(group?.oldestAt ?? null)),
  right<Row>('IDLE WORKERS', ({ group }) => group?.waitingWorkers ?? NONE),
]

export async function showQueues(options: ClusterOptions): Promise<void> {
  const queues = await withClient(options, async (client) => {
    // Fails quickly if no broker is reachable, whereas listQueues would retry.
    await client.admin.describeCluster()
    return await listQueues(client)
  })
  const rows = queues.flatMap((queue) =>
    (queue.groups.length === 0 ? [null] : queue.groups).map((group): Row => ({ queue, group })),
  )
  printAll(queues, () => renderTable(COLUMNS, rows), options.output)
}

export async function showStats(name: string, options: QueueOptions): Promise<void> {
  const [stats, controls] = await withExistingQueue(name, options, (queue) =>
    Promise.all([queue.stats(), readControls(queue, options.group)]),
  )
  // Scripts written for release 0.2.0 parse these labels.
  const render = (): string =>
    renderPairs([
      ['ready', String(stats.ready)],
      ['worked on', String(stats.taken)],
      ['come again later', String(stats.delayed)],
      ['to be put later', String(stats.scheduled)],
      ['with the dead letters', String(stats.dead ?? NONE)],
      ['oldest', stats.oldestAt === null ? NONE : `${ageText(stats.oldestAt)} ago`],
      ['workers that wait', String(stats.waitingWorkers)],
      ...controlPairs(controls),
    ])
  printDocument({ queue: name, ...stats, controls: controlsAsData(controls) }, render, options.output)
}

function ageText(atMs: number | null): string {
  return atMs === null ? NONE : formatDuration(Math.max(0, Date.now() - atMs))
}
