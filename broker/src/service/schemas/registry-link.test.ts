/** Tests a broker's link to the registry's leader while its metadata lags, or no leader responds. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ChangeFeed, type FeedCursor } from '@stratalog/registry/state'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { SCHEMAS_TOPIC } from '../../metadata/schemas-topic.ts'
import { SCHEMA_CHANGES } from './peer-requests.ts'
import { RegistryLink, type RegistryLinkOptions } from './registry-link.ts'

const CURRENT = { topicsByName: new Map([[SCHEMAS_TOPIC, { topicId: 'ab' }]]) }
const WITHOUT_TOPIC = { topicsByName: new Map() }

/** The leader has the mode READONLY. The broker's metadata is `initial` until it catches up. */
function setUp(initial: object) {
  const clock = new ManualClock()
  const cluster = { image: initial, leaderId: 2 as number | null }
  const feed = new ChangeFeed('1', [{ kind: 'mode', subject: null, value: 'READONLY' }])
  const catchUp = async () => Object.assign(cluster, { image: CURRENT })
  const options = {
    clock,
    image: () => cluster.image,
    controller: () => ({ catchUp, ensureSchemasTopic: catchUp }),
    cluster: { leaderOf: () => cluster },
    requests: {
      send: async (_: number, type: unknown, cursor: FeedCursor) =>
        type === SCHEMA_CHANGES ? feed.pageAfter(cursor) : { isOutdated: false, id: null, versions: [] },
    },
  }
  return { link: new RegistryLink(options as unknown as RegistryLinkOptions), clock, cluster }
}

test("a broker that has not yet learned of the registry's topic neither denies content nor rejects a change", async () => {
  assert.equal((await setUp(WITHOUT_TOPIC).link.current()).mode(null), 'READONLY')
  const result = await setUp(WITHOUT_TOPIC).link.execute({ type: 'set-config', subject: null, config: null })
  assert.equal(result.isOutdated, false)
})

test('without a leader, a sufficient copy is served after 250 ms, and other reads fail after 8 s', async () => {
  const { link, clock, cluster } = setUp(CURRENT)
  await link.current()
  cluster.leaderId = null
  const outcomes: string[] = []
  for (const isSufficient of [false, true]) {
    link
      .currentOrSufficient(() => isSufficient)
      .then(
        (state) => outcomes.push(state.mode(null)),
        (error) => outcomes.push(error instanceof StratalogError ? error.code : error),
      )
  }
  await turn()
  await clock.advance(250, turn)
  assert.deepEqual(outcomes, ['READONLY'])
  await clock.advance(7750, turn)
  assert.deepEqual(outcomes, ['READONLY', 'SCHEMA_REGISTRY_UNAVAILABLE'])
})
