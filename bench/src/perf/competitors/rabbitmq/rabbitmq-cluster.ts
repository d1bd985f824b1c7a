/** Starts a cluster of RabbitMQ nodes with a dedicated Erlang port mapper (epmd), which is stopped with them. */
import { execFile } from 'node:child_process'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from 'stratalog'
import type { ServerGroup } from '../server-group.ts'
import { prepareRabbitmqNode, type RabbitmqNode } from './rabbitmq-node.ts'

const PORTS_PER_NODE = 2
const VERSIONS_DIRECTORY = '/usr/lib/rabbitmq/lib'
const VERSION_PREFIX = 'rabbitmq_server-'

export async function installedVersion(): Promise<string | null> {
  const directories = await readdir(VERSIONS_DIRECTORY).catch(() => [])
  return directories.find((directory) => directory.startsWith(VERSION_PREFIX))?.slice(VERSION_PREFIX.length) ?? null
}

/**
 * Resolves when every node accepts requests.
 *
 * @param directory an empty directory for the nodes' files
 */
export async function startRabbitmqCluster(
  servers: ServerGroup,
  directory: string,
  nodeCount: number,
): Promise<readonly RabbitmqNode[]> {
  const [epmdPort, ...ports] = (await freePorts(1 + PORTS_PER_NODE * nodeCount)) as [number, ...number[]]
  const nodes = Array.from({ length: nodeCount }, (_, index) => {
    const [amqpPort, distributionPort] = ports.slice(PORTS_PER_NODE * index) as [number, number]
    return { name: `rabbit${index + 1}@localhost`, amqpPort, distributionPort }
  })
  // Start the port mapper first. Otherwise the nodes start one in the background and leave it running.
  const mapper = { command: 'epmd', args: ['-port', String(epmdPort), '-address', '127.0.0.1'], directory }
  await servers.start({ 'port mapper': { ...mapper, logPath: `${directory}/epmd.log`, port: epmdPort } })
  // Use RabbitMQ's own scripts. The wrappers on the PATH run everything as the service user, in its directories.
  const scriptsDirectory = `${VERSIONS_DIRECTORY}/${VERSION_PREFIX}${await installedVersion()}/sbin`
  const nodeOptions = { scriptsDirectory, directory, epmdPort }
  const [first, ...others] = await Promise.all(
    nodes.map(async (node) => [node.name, await prepareRabbitmqNode(node, nodes, nodeOptions)] as const),
  )
  await servers.start(Object.fromEntries([first!]))
  await servers.start(Object.fromEntries(others))
  // Wait until the cluster has formed. A node that has not found the others runs alone, and its queues get too few
  // replicas.
  const [, { env }] = first!
  const args = ['--node', nodes[0]!.name, 'await_online_nodes', String(nodeCount), '--timeout', '60']
  await promisify(execFile)(join(scriptsDirectory, 'rabbitmqctl'), args, { env: { ...process.env, ...env } })
  return nodes
}
