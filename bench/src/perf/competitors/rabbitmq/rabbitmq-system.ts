/** Runs RabbitMQ with quorum queues, which confirm a message once a majority of the replicas has synced it. */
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
  name: 'rabbitmq',
  title: 'RabbitMQ quorum queues',
  classes: ['single-fsync', 'majority-fsync'],
  clients: ['rabbitmq'],
  recipe,
  installation: () => findInstallation('rabbitmq', PACKAGES, installedVersion),
  start: (options) =>
    startCompetitor('rabbitmq', options, async (servers, { directory, brokerCount }) => {
      const nodes = await startRabbitmqCluster(servers, directory, brokerCount)
      const address = nodes.map(({ amqpPort }) => `127.0.0.1:${amqpPort}`).join(',')
      return {
        address,
        settings: { queueKind: 'quorum', copies: brokerCount },
        createTopic: ({ name: topic, partitionCount }) =>
          declareQueues({ address, topic, partitionCount }, brokerCount),
      }
    }),
}
