/** The description of a group includes its settings only for callers who may describe them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { IncrementalAlterConfigs } from '@stratalog/kafka'
import { GroupsService, type stratalog } from '@stratalog/proto'
import { AclCluster } from '../testing/permissions/acl-cluster.ts'
import { GROUP } from '../testing/permissions/permission-rows.ts'

const GROUP_RESOURCE = 32

test('the settings in the description of a group require DescribeConfigs', async (t) => {
  const cluster = await AclCluster.start()
  t.after(() => cluster.stop())
  await cluster.restore()
  await cluster.grant(['alter-configs group'])
  const configs = [{ name: 'share.isolation.level', value: 'read_committed', configOperation: 0 }]
  const resources = [{ resourceType: GROUP_RESOURCE, resourceName: GROUP, configs }]
  assert.equal((await cluster.kafka(IncrementalAlterConfigs, 1, { resources })).responses[0]!.errorCode, 0)
  const describe = async () => {
    const response = await cluster.grpc(GroupsService.describeGroup, { groupId: GROUP })
    const { groupId, settings } = response as stratalog.v1.DescribeGroupResponse
    return { groupId, settings }
  }

  await cluster.grant(['describe group', 'describe topic'])
  assert.deepEqual(await describe(), { groupId: GROUP, settings: {} })
  await cluster.grant(['describe group', 'describe topic', 'describe-configs group'])
  assert.deepEqual(await describe(), { groupId: GROUP, settings: { 'share.isolation.level': 'read_committed' } })
})
