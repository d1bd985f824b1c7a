import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFAULT_PROFILE } from '../../config/shared-settings.ts'
import { DecisionCluster } from '../../testing/decision-cluster.ts'
import { intentNotices } from './intent-notices.ts'
import { intentProblems } from './intent-problems.ts'

function noticesOf(cluster: DecisionCluster): string[] {
  return intentNotices(cluster.image, cluster.brokerStatuses())
}

test('what an earlier release has left is named, each with the command that repairs it', () => {
  const cluster = new DecisionCluster(['a', 'a', 'b', 'c'])
  cluster.createOn('crowded', [[1, 2, 3]])
  cluster.createOn('orders', [[1, 3]])
  cluster.createOn('scratch', [[4]])
  cluster.rewindTo(4)
  cluster.run({ type: 'migrate-level' })
  for (const id of [1, 2, 3, 4]) cluster.configure(id)
  assert.deepEqual(
    noticesOf(cluster).map((notice) => /`stratalog (.*)`$/.exec(notice)?.[1]),
    [
      'cluster upgrade',
      'broker config --set controller.count=3',
      'topic alter scratch --replication-factor 3',
      'topic alter orders --replication-factor 3',
      'cluster balance --now',
    ],
  )
})

test('a single broker has no notices, and two hosts are a limit of the hardware', () => {
  const cluster = new DecisionCluster(['a'])
  cluster.create('t', 1, null)
  assert.deepEqual(noticesOf(cluster), [])
  for (const id of [2, 3]) cluster.register(id, { peerHost: 'b' })
  for (const id of [1, 2, 3]) cluster.configure(id)
  cluster.converge()
  assert.match(noticesOf(cluster).join(), /^the brokers run on only two hosts[^,]*,[^,]*$/)
})

test('a retention outlives the broker that had it, and is reported until a dynamic setting decides', () => {
  const name = 'topic.defaults.retention.ms'
  const cluster = new DecisionCluster(['a', 'a'])
  cluster.configure(1)
  cluster.configure(2, { settings: { [name]: '-1' } })
  assert.match(noticesOf(cluster).join(), /604800000 on broker 1, but -1 on broker 2\. All brokers use -1\./)
  cluster.run({ type: 'decommission-broker', brokerId: 2, decommissioning: true })
  cluster.converge()
  cluster.register(3, { peerHost: 'a' })
  cluster.configure(3)
  assert.match(noticesOf(cluster).join(), /former broker's setting, all brokers use -1\. .*=604800000`$/)
  cluster.configure(3, { settings: { [name]: '2000' } })
  assert.equal(cluster.image.intent?.settings?.[name], '-1', 'a change of one file does not end it')
  cluster.configure(3)
  cluster.run({ type: 'change-broker-settings', broker: 'all', set: { [name]: '1000' }, unset: [] })
  assert.deepEqual(noticesOf(cluster), [])
  cluster.run({ type: 'change-broker-settings', broker: 'all', set: {}, unset: [name] })
  assert.deepEqual([noticesOf(cluster), cluster.image.intent?.settings], [[], {}])
})

test('the numbers of replicas and controllers leave with the broker that asked for them', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c', 'd'])
  for (const id of [1, 2, 3]) cluster.configure(id)
  cluster.configure(4, { settings: { 'topic.defaults.replication.factor': '4', 'controller.count': '5' } })
  cluster.run({ type: 'decommission-broker', brokerId: 4, decommissioning: true })
  cluster.converge()
  assert.deepEqual([noticesOf(cluster), cluster.image.intent?.settings], [[], {}])
})

test('differing cleanup policies, and a default that is set for one broker, are reported with their effect', () => {
  const name = 'topic.defaults.cleanup.policy'
  const cluster = new DecisionCluster(['a', 'a'])
  cluster.configure(1)
  cluster.configure(2, { settings: { [name]: 'compact' } })
  assert.match(noticesOf(cluster).join(), /topics that inherit it keep all records\. Make their settings equal$/)
  cluster.run({ type: 'change-broker-settings', broker: 2, set: { [name]: 'compact' }, unset: [] })
  assert.match(
    noticesOf(cluster).join(),
    /^\S+ is set to compact for broker 2, so the replicas of a partition can differ/,
  )
})

test('a broker that would bootstrap a new cluster after the loss of its disk is named', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  const brokers = cluster.brokerStatuses((id) => ({ profile: { ...DEFAULT_PROFILE, foundsAlone: id === 1 } }))
  assert.match(intentNotices(cluster.image, brokers).join(), /^broker 1 would bootstrap a new cluster[^,]*$/)
})

test('one command repairs all topics, and a topic whose partitions differ says how many are affected', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.create('jobs', 2, 1)
  cluster.createOn('jobs.dead', [[1], [2]])
  cluster.run({ type: 'move-partition', topic: 'jobs.dead', partition: 0, brokerIds: [1, 2, 3] })
  cluster.converge()
  assert.match(
    noticesOf(cluster).join(),
    /topics jobs and jobs\.dead \(in 1 of 2 partitions\) have one replica.*`stratalog topic alter jobs jobs\.dead --/,
  )
})

test('brokers with different buckets are named', () => {
  const cluster = new DecisionCluster(['a', 'a'])
  for (const id of [1, 2]) cluster.configure(id, { bucket: 's3://first' })
  assert.deepEqual(noticesOf(cluster), [])
  cluster.configure(2, { bucket: 's3://second' })
  assert.match(
    noticesOf(cluster).join(),
    /is s3:\/\/first on broker 1, but s3:\/\/second on broker 2\..*bucket check`$/,
  )
})

test('a move to a broker that is down is not reported as progress', () => {
  const cluster = new DecisionCluster(['a', 'b', 'c'])
  cluster.create('t', 1, 1)
  cluster.run({ type: 'change-replication-factor', name: 't', replicationFactor: 3 })
  const textOf = (): string | undefined =>
    intentProblems(cluster.image, cluster.brokerStatuses(), cluster.partitionStatuses(), null).find(
      ({ place }) => place.topic === 't',
    )?.text
  assert.equal(textOf(), 'The cluster is correcting this.')
  cluster.downIds.add(cluster.brokerIdsOf('t')[0]!.at(-1)!)
  assert.match(textOf()!, /^The cluster waits because broker \d is not up\./)
})
