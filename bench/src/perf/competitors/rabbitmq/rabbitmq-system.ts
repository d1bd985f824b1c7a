/**
 * Installs and starts RabbitMQ, as packaged by Debian, for the benchmarks. Each partition is a queue with a replica on
 * every node. Quorum queues and streams are measured as two separate systems.
 *
 * A publisher confirm guarantees that a majority of the replicas has written the record (RabbitMQ's documentation,
 * "Quorum Queues" and "Streams"). Quorum queues have also synced it (durability class D4). Streams leave syncing to the
 * operating system (D3).
 */
import type { ClientName } from '../../clients/load-client.ts'
import { declareQueues } from '../../clients/rabbitmq-client.ts'
import type { SystemKind } from '../../systems/system.ts'
import { startCompetitor } from '../competitor-system.ts'
import type { Recipe } from '../install.ts'
import { findInstallation, npmInstallCommand } from '../installed.ts'
import { installedVersion, startRabbitmqCluster } from './rabbitmq-cluster.ts'

const PACKAGES = { 'rabbitmq-client': '5.0.8' }

/** The installation commands. They need root on Debian or a derivative, and stop the service that apt starts. */
const recipe: Recipe = {
  commands: [
    'test -x /usr/sbin/rabbitmq-server || (apt-get install -y rabbitmq-server && service rabbitmq-server stop)',
    npmInstallCommand(PACKAGES),
  ],
}

export const rabbitmqSystem: SystemKind = {
  ...systemKindFor('quorum', 'rabbitmq'),
  title: 'RabbitMQ quorum queues',
  classes: ['D2', 'D4'],
}

export const rabbitmqStreamSystem: SystemKind = {
  ...systemKindFor('stream', 'rabbitmq-stream'),
  title: 'RabbitMQ streams over AMQP',
  classes: ['D3'],
}

/** @param name the name of both the system and its client */
function systemKindFor(queueKind: 'quorum' | 'stream', name: ClientName): Omit<SystemKind, 'title' | 'classes'> {
  return {
    name,
    clients: [name],
    recipe,
    installation: () => findInstallation(name, PACKAGES, installedVersion),
    start: (options) =>
      startCompetitor(name, options, async (servers, { directory, brokerCount }) => {
        const nodes = await startRabbitmqCluster(servers, directory, brokerCount)
        const address = nodes.map(({ amqpPort }) => `127.0.0.1:${amqpPort}`).join(',')
        return {
          address,
          settings: { queueKind, copies: brokerCount },
          createTopic: ({ name: topic, partitionCount }) =>
            declareQueues(queueKind, { address, topic, partitionCount }, brokerCount),
        }
      }),
  }
}
