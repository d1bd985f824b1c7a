/** Problems of consumer groups: a record that is never done, partitions that nobody reads on, groups without members. */
import { shellWord } from '@stratalog/proto/terminal-text'
import type { GroupProgress } from '../group-progress.ts'
import { counted, grouped, joined, roughly } from '../wording.ts'
import type { Problem } from './problem.ts'

/** Consumers report a record after 5 s; many take longer on purpose. */
const STUCK_MS = 60_000
/** Kafka's clients report nothing: a partition with waiting records and the same committed offset for so long is suspicious. */
const STOPPED_MS = 10 * 60_000
/** A service that is being deployed has no members for a while. */
const EMPTY_MS = 60_000
/** More problems of one kind are told as one. */
const TOLD_MAX = 10

export function groupProblems(groups: readonly GroupProgress[], nowMs: number): Problem[] {
  return [
    ...summarised(
      groups.flatMap((group) => stuck(group, nowMs)),
      'are stuck',
    ),
    ...summarised(
      groups.flatMap((group) => stopped(group, nowMs)),
      'make no progress',
    ),
    ...summarised(
      groups.flatMap((group) => empty(group, nowMs)),
      'have no members, and records wait for them',
    ),
  ]
}

export function isStuck({ stalls }: GroupProgress, nowMs: number): boolean {
  const [longest] = stalls
  return longest !== undefined && nowMs - longest.sinceAtMs >= STUCK_MS
}

function stuck(progress: GroupProgress, nowMs: number): Problem[] {
  const { groupId: group, stalls, lagRecords } = progress
  const [longest] = stalls
  if (longest === undefined || !isStuck(progress, nowMs)) return []
  const { memberId, topic, partition, offset, sinceAtMs } = longest
  const others = new Set(stalls.map((stall) => `${stall.topic}-${stall.partition}`)).size - 1
  const where = `${topic}-${partition}`
  const more = others === 0 ? '' : ` and ${counted(others, 'other partition')}`
  const duration = roughly(nowMs - sinceAtMs)
  const waiting = lagRecords === null || lagRecords <= 1 ? '' : ` ${grouped(lagRecords)} records of the group wait.`
  return [
    {
      kind: 'stuck-group',
      severity: 'urgent',
      title: `Consumer group ${group} is stuck on ${where}${more}`,
      text: `Member ${memberId} has been processing the record at offset ${offset} for ${duration}.${waiting}`,
      sinceAtMs,
      place: { group, topic, partition, offset, memberId },
      command: commandFor(group),
    },
  ]
}

function stopped(progress: GroupProgress, nowMs: number): Problem[] {
  const { groupId: group, memberCount, stop, lagRecords } = progress
  if (memberCount === 0 || stop === null || nowMs - stop.sinceAtMs < STOPPED_MS || isStuck(progress, nowMs)) return []
  const { topic, partition, offset, sinceAtMs } = stop
  return [
    {
      kind: 'lagging-group',
      severity: 'warning',
      title: `Consumer group ${group} makes no progress on ${topic}-${partition}`,
      text: `It has ${counted(memberCount, 'member')}, and has committed offset ${offset} for ${roughly(nowMs - sinceAtMs)} although records wait: ${grouped(lagRecords ?? 0)} in all.`,
      sinceAtMs,
      place: { group, topic, partition, offset },
      command: commandFor(group),
    },
  ]
}

function empty({ groupId: group, memberCount, emptySinceMs, lagRecords }: GroupProgress, nowMs: number): Problem[] {
  if (memberCount > 0 || emptySinceMs === null || !lagRecords || nowMs - emptySinceMs < EMPTY_MS) return []
  return [
    {
      kind: 'group-without-members',
      severity: 'warning',
      title: `Consumer group ${group} has no members`,
      text: `${counted(lagRecords, 'record')} ${lagRecords === 1 ? 'waits' : 'wait'} for it. Start its members, or delete the group if it is not needed any more.`,
      sinceAtMs: emptySinceMs,
      place: { group },
      command: commandFor(group),
    },
  ]
}

function commandFor(group: string): string {
  return `stratalog group describe ${shellWord(group)}`
}

/** One problem in place of very many. */
function summarised(problems: readonly Problem[], predicate: string): readonly Problem[] {
  const [first] = problems
  if (first === undefined || problems.length <= TOLD_MAX) return problems
  const times = problems.flatMap(({ sinceAtMs }) => sinceAtMs ?? [])
  return [
    {
      ...first,
      title: `${counted(problems.length, 'consumer group')} ${predicate}`,
      text: `${joined(problems.map(({ place }) => place.group ?? ''))}.`,
      sinceAtMs: times.length === 0 ? null : Math.min(...times),
      place: {},
      command: 'stratalog group lag',
    },
  ]
}
