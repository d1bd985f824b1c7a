import { equal } from 'node:assert/strict'
import { test } from 'node:test'
import { type KafkaNode, majorityOf, nodeProperties } from './node-properties.ts'

const node = (id: number): KafkaNode => ({
  id,
  brokerPort: 9090 + id,
  controllerPort: 19_090 + id,
  dataDirectory: `/data/${id}`,
})

test('all nodes are quorum voters, and min.insync.replicas is a majority', () => {
  const nodes = [node(1), node(2), node(3)]
  const properties = nodeProperties(node(2), nodes)
  equal(properties['controller.quorum.voters'], '1@127.0.0.1:19091,2@127.0.0.1:19092,3@127.0.0.1:19093')
  equal(properties['advertised.listeners'], 'PLAINTEXT://127.0.0.1:9092')
  equal(properties['default.replication.factor'], 3)
  equal(properties['min.insync.replicas'], 2)
})

test('a single node uses replication factor 1', () => {
  const properties = nodeProperties(node(1), [node(1)])
  equal(properties['offsets.topic.replication.factor'], 1)
  equal(properties['min.insync.replicas'], majorityOf(1))
})
