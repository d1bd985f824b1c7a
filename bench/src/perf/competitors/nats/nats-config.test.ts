import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { type NatsNode, renderNatsConfig } from './nats-config.ts'

function node(id: number): NatsNode {
  return { name: `n${id}`, port: id, clusterPort: 10 + id, dataDirectory: `/d/${id}` }
}

test('a single server has no cluster config, and syncs only if the durability class requires it', () => {
  const own = { server_name: 'n1', listen: '127.0.0.1:1' }
  deepEqual(JSON.parse(renderNatsConfig(node(1), [node(1)], false)), { ...own, jetstream: { store_dir: '/d/1' } })
  deepEqual(JSON.parse(renderNatsConfig(node(1), [node(1)], true)), {
    ...own,
    jetstream: { store_dir: '/d/1', sync_interval: 'always' },
  })
})

test('a clustered server has routes to all servers', () => {
  const { cluster } = JSON.parse(renderNatsConfig(node(2), [node(1), node(2)], true))
  deepEqual(cluster, { name: 'bench', listen: '127.0.0.1:12', routes: ['nats://127.0.0.1:11', 'nats://127.0.0.1:12'] })
})
