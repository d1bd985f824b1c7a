/** A Beanstalkd client with one tube (queue) and one connection per partition. The protocol has no batches. */
import { BeanstalkdConnection } from './beanstalkd-connection.ts'
import type { Client, ClientTarget } from './client.ts'
import { WindowWriter } from './window-writer.ts'

/** Maximum number of `put` commands in flight per tube. */
const WINDOW_MAX = 500
/** Pending `reserve` commands per tube. */
const READ_AHEAD = 100
/** Seconds after which a reserved job that was not deleted is redelivered. This is longer than any benchmark runs. */
const TIME_TO_RUN_S = 86_400

export const beanstalkdClient: Client = {
  openWriter: async (target) => {
    const connections = await openConnections(target, async (connection, tube) => {
      await connection.call(`use ${tube}`, 'USING')
    })
    return new WindowWriter({
      partitionCount: target.partitionCount,
      inFlightRecordsMax: WINDOW_MAX * target.partitionCount,
      sendRecord: (partition, value) =>
        connections[partition]!.call(`put 0 0 ${TIME_TO_RUN_S} ${value.length}`, 'INSERTED', value),
      close: async () => closeAll(connections),
    })
  },
  openReader: async (target) => {
    const connections = await openConnections(target, async (connection, tube) => {
      await connection.call(`watch ${tube}`, 'WATCHING')
      await connection.call('ignore default', 'WATCHING')
    })
    return {
      read: async (take) => {
        const reserveLoops = connections.flatMap((connection, partition) =>
          Array.from({ length: READ_AHEAD }, () => takeJobs(connection, (value) => take(partition, value))),
        )
        // One loop finishes when all records have arrived. The others wait for jobs until the connections are closed.
        await Promise.race(reserveLoops)
      },
      [Symbol.asyncDispose]: async () => closeAll(connections),
    }
  },
}

function openConnections(
  { address, topic, partitionCount }: ClientTarget,
  prepare: (connection: BeanstalkdConnection, tube: string) => Promise<void>,
): Promise<BeanstalkdConnection[]> {
  const opening = Array.from({ length: partitionCount }, async (_, partition) => {
    const connection = await BeanstalkdConnection.open(address)
    await prepare(connection, `${topic}-${partition}`)
    return connection
  })
  return Promise.all(opening)
}

function closeAll(connections: readonly BeanstalkdConnection[]): void {
  for (const connection of connections) connection.close()
}

/** Reserves jobs, passes them to `take` and deletes them, until `take` returns false. */
async function takeJobs(connection: BeanstalkdConnection, take: (value: Buffer) => boolean): Promise<void> {
  let deleted: Promise<unknown> = Promise.resolve()
  for (;;) {
    const { line, job } = await connection.call('reserve', 'RESERVED')
    const [, id] = line.split(' ')
    if (!take(job!)) return
    await deleted
    deleted = connection.call(`delete ${id}`, 'DELETED')
    // The next iteration awaits this promise. Until then, a failure must not count as an unhandled rejection.
    deleted.catch(() => {})
  }
}
