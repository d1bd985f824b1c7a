/** Tests that a copy reaches exactly the leader's state, however changes, pages and new feeds interleave. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ChangeFeed, type FeedCursor, type FeedPage, RegistryCopy, START_CURSOR } from './change-feed.ts'
import { keyOfEntry, type RegistryEntry } from './entries.ts'
import { RegistryState } from './registry-state.ts'

/** Two entries fill a page. */
const LIMITS = { pageBytes: 500, deletionCountMax: 3 }

class Leader {
  readonly state = new RegistryState()
  #term = 0
  #feed = new ChangeFeed('0', [], LIMITS)

  /** @param id 0 deletes the version. */
  set(version: number, id: number): void {
    const entry: RegistryEntry = { kind: 'version', subject: 's', version, value: id ? { id, deleted: false } : null }
    this.state.apply(entry)
    this.#feed.add(entry)
  }

  elect(): void {
    this.#feed = new ChangeFeed(String(++this.#term), this.state.entries(), LIMITS)
  }

  readonly fetchPage = async (cursor: FeedCursor): Promise<FeedPage> => this.#feed.pageAfter(cursor)
}

function contentOf(state: RegistryState): Map<string, unknown> {
  return new Map(Array.from(state.entries(), (entry) => [keyOfEntry(entry), entry.value]))
}

test('a catch-up ends with the state of the leader, or fails and changes nothing', async () => {
  const change = fc.tuple(fc.integer({ min: 1, max: 8 }), fc.integer({ min: 0, max: 2 }))
  const step = fc.oneof({ weight: 6, arbitrary: fc.array(change) }, fc.constantFrom('elect', 'fail'))
  await fc.assert(
    fc.property(fc.array(step, { size: 'medium' }), async (steps) => {
      const leader = new Leader()
      const copy = new RegistryCopy()
      const pending = [...steps]
      const fetchPage = (cursor: FeedCursor): Promise<FeedPage> => {
        const next = pending.shift() ?? []
        if (next === 'fail') return Promise.reject(new Error('no leader'))
        if (next === 'elect') leader.elect()
        else for (const [version, id] of next) leader.set(version, id)
        return leader.fetchPage(cursor)
      }
      while (pending.length > 0) {
        const before = contentOf(copy.state)
        const expected = await copy.catchUp(fetchPage).then(
          () => contentOf(leader.state),
          () => before,
        )
        assert.deepEqual(contentOf(copy.state), expected)
      }
    }),
  )
})

test('a page has only the latest entry of each key after the cursor, up to its size', async () => {
  const leader = new Leader()
  for (const version of [1, 2, 3, 1]) leader.set(version, version)
  const versionsOf = ({ entries, isComplete }: FeedPage) => [
    entries.map((e) => 'version' in e && e.version),
    isComplete,
  ]
  const first = await leader.fetchPage(START_CURSOR)
  const second = await leader.fetchPage(first.cursor)
  assert.deepEqual(versionsOf(first), [[2, 3], false])
  assert.deepEqual(versionsOf(second), [[1], true])
  assert.deepEqual(versionsOf(await leader.fetchPage(second.cursor)), [[], true])
})

test('the cursor of a copy is replaced only when its state changes', async () => {
  const leader = new Leader()
  const copy = new RegistryCopy()
  await copy.catchUp(leader.fetchPage)
  const { cursor } = copy
  await copy.catchUp(leader.fetchPage)
  assert.equal(copy.cursor, cursor)
  leader.set(1, 1)
  await copy.catchUp(leader.fetchPage)
  assert.notEqual(copy.cursor, cursor)
})
