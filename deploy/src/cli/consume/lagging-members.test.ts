import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupDescription } from '@stratalog/client'
import { findLaggingMembers } from './lagging-members.ts'

/** Builds a group description with only the relevant fields. */
function group(members: Record<string, number>, lags: readonly [string | null, number | null][]): GroupDescription {
  return {
    members: Object.entries(members).map(([memberId, silentMs]) => ({
      memberId,
      silentMs,
      subscription: { sessionTimeoutMs: 45_000 },
    })),
    partitions: lags.map(([ownerMemberId, lagRecords], partition) => ({
      topic: 'jobs',
      partition,
      ownerMemberId,
      lagRecords,
      logStartOffset: 0,
      visibleEnd: 3,
    })),
  } as unknown as GroupDescription
}

test('reports other members that own unread partitions; silence counts from when this member joined', () => {
  const described = group({ own: 0, idle: 100, dead: 5_000, busy: 100 }, [
    ['own', 5],
    ['idle', 0],
    ['dead', 2],
    ['dead', null],
    ['busy', 7],
    [null, 9],
  ])
  const holders = findLaggingMembers(described, 'own', 1_000)
  assert.deepEqual(
    holders.map(({ member, partitions, isSilent, expiresInMs }) => [
      member.memberId,
      partitions.map(({ partition }) => partition),
      isSilent,
      expiresInMs,
    ]),
    [
      ['dead', [2, 3], true, 40_000],
      ['busy', [4], false, 44_900],
    ],
  )
})
