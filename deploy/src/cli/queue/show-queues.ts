/** The commands `stratalog queue list` and `stratalog queue stats`. They never create a queue or a group. */
import { listQueues, type QueueGroupSummary, type QueueSummary } from '@stratalog/consumer'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDocument, printList } from '../output/printer.ts'
import { formatDuration } from '../output/quantity.ts'
import { leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { controlsAsJson, controlsAsRows, readControls } from './group-controls.ts'
import { type QueueOptions, withExistingQueue } from './open-queue.ts'

interface Row {
  readonly queue: QueueSummary
  /** Null if the user is not authorized to describe any of the queue's groups. */
  readonly group: QueueGroupSummary | null
}

const NONE = '-'
const COLUMNS = [
  leftColumn<Row>('QUEUE', ({ queue }) => queue.name),
  leftColumn<Row>('GROUP', ({ group }) => group?.group ?? NONE),
  leftColumn<Row>('STATE', ({ group }) => (group === null ? NONE : group.paused ? 'paused' : 'active')),
  rightColumn<Row>('READY', ({ group }) => group?.ready ?? NONE),
  rightColumn<Row>('TAKEN', ({ group }) => group?.taken ?? NONE),
  rightColumn<Row>('DELAYED', ({ group }) => group?.delayed ?? NONE),
  rightColumn<Row>('SCHEDULED', ({ queue }) => queue.scheduled ?? NONE),
  rightColumn<Row>('DEAD', ({ queue }) => queue.dead ?? NONE),
  rightColumn<Row>('OLDEST', ({ group }) => ageText(group?.oldestAt ?? null)),
  rightColumn<Row>('IDLE WORKERS', ({ group }) => group?.waitingWorkers ?? NONE),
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
  printList(queues, () => renderTable(COLUMNS, rows), options.output)
}

export async function showStats(name: string, options: QueueOptions): Promise<void> {
  const [stats, controls] = await withExistingQueue(name, options, (queue) =>
    Promise.all([queue.stats(), readControls(queue, options.group)]),
  )
  // Scripts parse these labels.
  const render = (): string =>
    renderPairs([
      ['ready', String(stats.ready)],
      ['taken', String(stats.taken)],
      ['awaiting a retry', String(stats.delayed)],
      ['scheduled', String(stats.scheduled)],
      ['dead letters', String(stats.dead ?? NONE)],
      ['oldest', stats.oldestAt === null ? NONE : `${ageText(stats.oldestAt)} ago`],
      ['idle workers', String(stats.waitingWorkers)],
      ...controlsAsRows(controls),
    ])
  printDocument({ queue: name, ...stats, controls: controlsAsJson(controls) }, render, options.output)
}

function ageText(atMs: number | null): string {
  return atMs === null ? NONE : formatDuration(Math.max(0, Date.now() - atMs))
}
