/**
 * Configures one of several RabbitMQ nodes on a machine. Each has its own name, ports and directories, and ignores
 * /etc/rabbitmq.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { ServerOptions } from '../server-group.ts'

export interface RabbitmqNode {
  /** Name of the Erlang node: `rabbit1@localhost`. */
  readonly name: string
  readonly amqpPort: number
  readonly distributionPort: number
}

export interface RabbitmqNodeOptions {
  readonly scriptsDirectory: string
  /** Home directory of all nodes, where they find their shared Erlang cookie. */
  readonly directory: string
  /** Port of Erlang's port mapper. */
  readonly epmdPort: number
}

/**
 * Writes the node's files and returns the options for starting it. The first node must be up before the others start,
 * because they join it.
 */
export async function prepareRabbitmqNode(
  node: RabbitmqNode,
  cluster: readonly RabbitmqNode[],
  { scriptsDirectory, directory, epmdPort }: RabbitmqNodeOptions,
): Promise<ServerOptions> {
  const [nodeName = ''] = node.name.split('@')
  const nodeDirectory = join(directory, nodeName)
  await mkdir(nodeDirectory)
  await writeFile(join(nodeDirectory, 'rabbitmq.conf'), renderRabbitmqConfig(node, cluster))
  await writeFile(join(nodeDirectory, 'plugins'), '[].\n')
  const env = {
    HOME: directory,
    ERL_EPMD_PORT: String(epmdPort),
    RABBITMQ_NODENAME: node.name,
    RABBITMQ_DIST_PORT: String(node.distributionPort),
    RABBITMQ_CONF_ENV_FILE: join(nodeDirectory, 'none'),
    RABBITMQ_CONFIG_FILE: join(nodeDirectory, 'rabbitmq.conf'),
    RABBITMQ_ENABLED_PLUGINS_FILE: join(nodeDirectory, 'plugins'),
    RABBITMQ_MNESIA_BASE: join(nodeDirectory, 'data'),
    RABBITMQ_LOG_BASE: nodeDirectory,
    RABBITMQ_LOGS: '-',
    // Makes the start script `exec` the server, so that signals reach the server.
    RUNNING_UNDER_SYSTEMD: 'true',
  }
  const command = join(scriptsDirectory, 'rabbitmq-server')
  return { command, args: [], directory, env, logPath: `${nodeDirectory}.log`, port: node.amqpPort }
}

/** Renders a configuration with default settings, except for addresses, cluster members and the log level. */
export function renderRabbitmqConfig(node: RabbitmqNode, cluster: readonly RabbitmqNode[]): string {
  // The first node lists only itself. Otherwise it would wait for the other nodes while they wait for it.
  const discoveryNodes = node === cluster[0] ? [node] : cluster
  const members = discoveryNodes.map(
    ({ name }, index) => `cluster_formation.classic_config.nodes.${index + 1} = ${name}`,
  )
  return [
    `listeners.tcp.1 = 127.0.0.1:${node.amqpPort}`,
    'cluster_formation.peer_discovery_backend = classic_config',
    ...members,
    'log.console.level = warning',
    '',
  ].join('\n')
}
