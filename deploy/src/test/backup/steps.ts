/** The steps of randomized backup tests: for each kind of cluster state, a function that changes it at random. */
import type { StateKind } from '@stratalog/proto'
import { changeClassicGroup, changeConsumerGroup, changeShareGroup } from './group-steps.ts'
import { type History, PASSWORDS, PLAIN_TOPICS, USERS } from './history.ts'
import {
  addDeadLetters,
  changeDelayedJobs,
  changeQueue,
  changeQueueControls,
  changeRoutedQueue,
  changeSchedule,
} from './queue-steps.ts'
import { changeSchemas } from './schema-steps.ts'
import { changeCompactedTopic, changeTopic, runTransaction } from './topic-steps.ts'

export const STEPS: Readonly<Record<StateKind, (history: History) => Promise<void>>> = {
  topic: changeTopic,
  'compacted-topic': changeCompactedTopic,
  transaction: runTransaction,
  'consumer-group': changeConsumerGroup,
  'classic-group': changeClassicGroup,
  'share-group': changeShareGroup,
  queue: changeQueue,
  'queue-controls': async (history) => {
    await changeQueueControls(history)
    await changeRoutedQueue(history)
  },
  'dead-letter': addDeadLetters,
  'delayed-job': changeDelayedJobs,
  schedule: changeSchedule,
  schema: changeSchemas,
  user: changeUser,
  acl: changeAcl,
  quota: changeQuota,
  'dynamic-setting': changeSetting,
}

async function changeUser(history: History): Promise<void> {
  const { security } = history.cluster.client.admin
  const user = history.pick(USERS)
  await security.setPassword(user, history.pick(PASSWORDS))
  if (history.chance(0.2)) await security.removeUser(user)
}

async function changeAcl(history: History): Promise<void> {
  const { security } = history.cluster.client.admin
  const principal = `User:${history.pick(USERS)}`
  if (history.chance(0.2)) await security.deleteAcls([{ principal }])
  const operation = history.pick(['read', 'write'] as const)
  const permission = history.pick(['allow', 'deny'] as const)
  await security.createAcls(
    [{ resourceType: 'topic', name: history.pick(PLAIN_TOPICS), principal, operation, permission }],
    { allowUnenforced: true },
  )
}

async function changeQuota(history: History): Promise<void> {
  const entity = history.pick([{ user: 'ann' }, { clientId: 'reports' }, { user: 'bob', clientId: null }])
  const key = history.pick(['producer_byte_rate', 'consumer_byte_rate'] as const)
  const change = history.chance(0.2) ? { unset: [key] } : { set: { [key]: history.between(1, 9) * 1_000_000 } }
  await history.cluster.client.admin.security.setQuotas(entity, change)
}

async function changeSetting(history: History): Promise<void> {
  const [brokerId, key, value] = history.pick([
    [null, 'topic.defaults.retention.ms', String(history.between(40, 90) * 86_400_000)],
    [null, 'group.max.size', String(history.between(100, 900))],
    [1, 'log.scrub.interval.ms', String(history.between(1, 9) * 86_400_000)],
  ] as const)
  const change = history.chance(0.2) ? { unset: [key] } : { set: { [key]: value } }
  await history.cluster.client.admin.alterBrokerConfig(brokerId, change)
}
