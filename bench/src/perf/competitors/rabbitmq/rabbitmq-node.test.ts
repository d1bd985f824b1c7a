import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { renderRabbitmqConfig } from './rabbitmq-node.ts'

const NODES = [1, 2].map((id) => ({ name: `rabbit${id}@localhost`, amqpPort: id, distributionPort: 10 + id }))

function membersOf(config: string): string[] {
  return config.split('\n').flatMap((line) => /classic_config\.nodes\.\d = (.*)/.exec(line)?.[1] ?? [])
}

test('the first node lists only itself as a member, and later nodes also list the first', () => {
  deepEqual(membersOf(renderRabbitmqConfig(NODES[0]!, NODES)), ['rabbit1@localhost'])
  deepEqual(membersOf(renderRabbitmqConfig(NODES[1]!, NODES)), ['rabbit1@localhost', 'rabbit2@localhost'])
})
