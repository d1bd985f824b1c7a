import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { StratalogError } from '@stratalog/client'
import type { Heartbeat, MemberEffect, MemberPartition } from './member-effects.ts'
import { Membership } from './membership.ts'

const TOPIC_ID = Buffer.alloc(16, 7)
const place = (partition: number): MemberPartition => ({ topic: 't', topicId: TOPIC_ID, partition })
const numbers = (partitions: readonly MemberPartition[]): number[] => partitions.map(({ partition }) => partition)

/** A member with a clock, and its last heartbeat at hand. */
class Driven {
  readonly member: Membership
  nowMs = 0
  heartbeat: Heartbeat | null = null

  constructor(isStatic = false) {
    const settings = { isStatic, sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 10_000, random: () => 0.5 }
    this.member = new Membership(settings)
  }

  /** Effects as text, so that a test reads like a trace. */
  see(effects: readonly MemberEffect[]): string[] {
    return effects.map((effect) => {
      if (effect.kind === 'send') {
        this.heartbeat = effect.heartbeat
        const { memberEpoch, isFull, owned } = effect.heartbeat
        const reported = owned === null ? '' : ` owned ${numbers(owned).join(',') || 'none'}`
        return `send ${memberEpoch}${isFull ? ' full' : ''}${reported}`
      }
      if (effect.kind === 'lose') return `lose ${numbers(effect.partitions)} ${effect.reason.code}`
      if (effect.kind === 'fail') return `fail ${effect.error.code}`
      return 'partitions' in effect ? `${effect.kind} ${numbers(effect.partitions)}` : effect.kind
    })
  }

  answer(memberEpoch: number, partitions: readonly number[] | null, heartbeatIntervalMs = 3_000): string[] {
    const assignment = partitions === null ? null : partitions.map(place)
    return this.see(
      this.member.onHeartbeatResponse(this.heartbeat!.id, { memberEpoch, heartbeatIntervalMs, assignment }, this.nowMs),
    )
  }

  fail(code: ConstructorParameters<typeof StratalogError>[0]): string[] {
    return this.see(this.member.onHeartbeatFailed(this.heartbeat!.id, new StratalogError(code), this.nowMs))
  }

  /** Advances to the next deadline. */
  next(): string[] {
    this.nowMs = this.member.nextDeadlineMs
    return this.see(this.member.tick(this.nowMs))
  }

  notify(event: 'onProcessed' | 'onCommitted' | 'onReleased', ...partitions: number[]): string[] {
    return this.see(this.member[event](partitions.map(place), this.nowMs))
  }

  /** A member with partitions 0 and 1 at epoch 3. */
  static joined(isStatic = false): Driven {
    const driven = new Driven(isStatic)
    assert.deepEqual(driven.see(driven.member.start(0)), ['send 0 full owned none'])
    // At once: it may wait at the coordinator for what comes next.
    assert.deepEqual(driven.answer(3, [0, 1]), ['joined', 'assign 0,1', 'send 3 owned 0,1'])
    return driven
  }
}

describe('a member of a group', () => {
  it('joins, acknowledges its partitions under the new epoch, and then sends minimal heartbeats', () => {
    const driven = Driven.joined()
    assert.deepEqual(driven.answer(3, null), [])
    assert.equal(driven.member.nextDeadlineMs, 3_000)
    assert.deepEqual(driven.next(), ['send 3'])
    // Kept by the coordinator for the whole interval: the next one is due at once.
    driven.nowMs += 3_000
    assert.deepEqual(driven.answer(3, null), ['send 3'])
    assert.equal(driven.nowMs, 6_000)
  })

  it('suspends delivery after a process pause until a new heartbeat gets a response', () => {
    const driven = Driven.joined()
    const before = driven.heartbeat!
    driven.nowMs += 40_000
    assert.deepEqual(driven.see(driven.member.onClockGap(driven.nowMs)), ['suspend', 'send 3 owned 0,1'])
    assert.deepEqual(driven.see(driven.member.onClockGap(driven.nowMs)), ['send 3 owned 0,1'])
    const stale = { memberEpoch: 3, heartbeatIntervalMs: 3_000, assignment: null }
    assert.deepEqual(driven.see(driven.member.onHeartbeatResponse(before.id, stale, driven.nowMs)), [])
    assert.deepEqual(driven.fail('NETWORK_EXCEPTION'), [])
    driven.next()
    assert.deepEqual(driven.answer(4, [1]), ['revoke 0', 'resume', 'send 4 owned 0,1'])
  })

  it('loses its partitions and rejoins when it was removed during a process pause', () => {
    const driven = Driven.joined()
    assert.deepEqual(driven.see(driven.member.onClockGap(60_000)), ['suspend', 'send 3 owned 0,1'])
    driven.nowMs = 60_000
    const effects = driven.fail('UNKNOWN_MEMBER_ID')
    assert.deepEqual(effects.slice(0, 2), ['lose 0,1 UNKNOWN_MEMBER_ID', 'resume'])
    assert.deepEqual(driven.see(driven.member.onClockGap(driven.nowMs)), [])
  })

  it('reports a partition as released immediately after it is finished, committed and released, and not before', () => {
    const driven = Driven.joined()
    assert.deepEqual(driven.answer(4, [1]), ['revoke 0', 'send 4 owned 0,1'])
    assert.equal(driven.member.isOwned(place(0)), true)
    assert.deepEqual(driven.notify('onCommitted', 0), [], 'an out-of-order notification is ignored')
    assert.deepEqual(driven.notify('onReleased', 0), [], 'an out-of-order notification is ignored')
    assert.deepEqual(driven.notify('onProcessed', 0, 1), ['commit 0'], 'only the revoked partition is committed')
    driven.answer(4, null)
    assert.deepEqual(driven.next(), ['send 4'], 'the session continues meanwhile')
    assert.deepEqual(driven.notify('onCommitted', 0), ['release 0'])
    // Supersedes the heartbeat in flight, which a coordinator may hold for a while.
    assert.deepEqual(driven.notify('onReleased', 0), ['send 4 owned 1'])
    assert.deepEqual(driven.answer(5, [1, 2]), ['assign 2', 'send 5 owned 1,2'])
  })

  it('loses a partition that is not released in time', () => {
    const driven = Driven.joined()
    driven.answer(4, [1], 60_000)
    driven.answer(4, null, 60_000)
    assert.deepEqual(driven.next(), ['lose 0 REQUEST_TIMED_OUT', 'send 4 owned 1'])
    assert.equal(driven.nowMs, 8_000)
    assert.deepEqual(driven.notify('onProcessed', 0), [])
  })

  it('keeps a partition that is reassigned while it is being revoked', () => {
    const driven = Driven.joined()
    driven.answer(4, [1])
    assert.deepEqual(driven.answer(5, [0, 1]), ['send 5 owned 0,1'])
    driven.answer(5, null)
    driven.notify('onProcessed', 0)
    driven.notify('onCommitted', 0)
    assert.deepEqual(driven.notify('onReleased', 0), ['assign 0'])
    assert.deepEqual(
      driven.next(),
      ['send 5'],
      'the owned partitions equal the assignment, so the heartbeat omits them',
    )
  })

  it('sends a full heartbeat after a failure', () => {
    const driven = Driven.joined()
    assert.deepEqual(driven.fail('NETWORK_EXCEPTION'), [])
    assert.deepEqual(driven.next(), ['send 3 full owned 0,1'])
    assert.ok(driven.nowMs < 100)
    assert.deepEqual(driven.fail('UNKNOWN_SERVER_ERROR'), [])
  })

  it('reports its partitions as lost and joins again when it is fenced', () => {
    for (const code of ['FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER_ID'] as const) {
      const driven = Driven.joined()
      assert.deepEqual(driven.fail(code), [`lose 0,1 ${code}`, 'send 0 full owned none'])
      assert.deepEqual(driven.answer(9, [1]), ['joined', 'assign 1', 'send 9 owned 1'])
    }
  })

  it('ignores the response to a superseded heartbeat', () => {
    const driven = Driven.joined()
    const { id } = driven.heartbeat!
    // What it said of its partitions may never have arrived: it is said again.
    assert.deepEqual(driven.see(driven.member.heartbeatNow(driven.nowMs)), ['send 3 owned 0,1'])
    const late = { memberEpoch: 7, heartbeatIntervalMs: 0, assignment: [] }
    assert.deepEqual(driven.see(driven.member.onHeartbeatResponse(id, late, driven.nowMs)), [])
    assert.equal(driven.member.memberEpoch, 3)
  })

  it('releases all partitions gracefully before it leaves', () => {
    const driven = Driven.joined()
    assert.deepEqual(driven.see(driven.member.close(0, 1_000)), ['revoke 0,1'])
    driven.notify('onProcessed', 1)
    driven.notify('onCommitted', 1)
    assert.deepEqual(driven.notify('onReleased', 1), ['send 3 owned 0'])
    driven.notify('onProcessed', 0)
    driven.notify('onCommitted', 0)
    assert.deepEqual(driven.notify('onReleased', 0), ['send -1'])
    assert.deepEqual(driven.answer(-1, null), ['left'])
    assert.equal(driven.member.nextDeadlineMs, Number.POSITIVE_INFINITY)
  })

  it('abandons stuck partitions at the close timeout, whether or not the leave request succeeds', () => {
    const driven = Driven.joined()
    driven.answer(3, null)
    driven.see(driven.member.close(driven.nowMs, 1_000))
    assert.deepEqual(driven.next(), ['lose 0,1 REQUEST_TIMED_OUT', 'send -1'])
    assert.deepEqual(driven.fail('NETWORK_EXCEPTION'), ['left'])
  })

  it('waits for a join in flight before it leaves', () => {
    const driven = new Driven()
    driven.see(driven.member.start(0))
    assert.deepEqual(driven.see(driven.member.close(0, 1_000)), [])
    assert.deepEqual(driven.answer(1, [0]), ['joined', 'send -1'])
  })

  it('leaves temporarily when it is static, and permanently when it is stalled', () => {
    const closing = Driven.joined(true)
    closing.see(closing.member.close(0, 0))
    assert.deepEqual(closing.next(), ['lose 0,1 REQUEST_TIMED_OUT', 'send -2'])

    const stuck = Driven.joined(true)
    const reason = new StratalogError('STALLED')
    assert.deepEqual(stuck.see(stuck.member.leaveWhileStalled([place(0)], reason, 0)), ['lose 0 STALLED', 'revoke 1'])
    stuck.notify('onProcessed', 1)
    stuck.notify('onCommitted', 1)
    assert.deepEqual(stuck.notify('onReleased', 1), ['send -1'])
    assert.deepEqual(stuck.answer(-1, null), [])
    assert.equal(stuck.member.nextDeadlineMs, Number.POSITIVE_INFINITY)
    assert.deepEqual(stuck.see(stuck.member.rejoin(0)), ['send 0 full owned none'])
  })

  it('waits for the previous static member for up to its session timeout', () => {
    const driven = new Driven(true)
    driven.see(driven.member.start(0))
    let effects = driven.fail('UNRELEASED_INSTANCE_ID')
    while (effects.length === 0) {
      assert.deepEqual(driven.next(), ['send 0 full owned none'])
      effects = driven.fail('UNRELEASED_INSTANCE_ID')
    }
    assert.deepEqual(effects, ['fail UNRELEASED_INSTANCE_ID'])
    assert.ok(driven.nowMs >= 50_000)
    assert.equal(driven.member.isDone, true)
  })

  it('fails when the group rejects it', () => {
    const driven = new Driven()
    driven.see(driven.member.start(0))
    assert.deepEqual(driven.fail('INVALID_REGULAR_EXPRESSION'), ['fail INVALID_REGULAR_EXPRESSION'])
  })
})
