/**
 * Resolves subscriptions to topics. Members with equal subscriptions share one array of topics, because assignors
 * compare these arrays by identity.
 */
import { sortedIncludes } from './assignment.ts'
import type { MemberValue } from './group-records.ts'
import type { Member } from './member.ts'
import type { TopicCatalog, TopicSummary } from './topic-catalog.ts'
import type { TopicPatterns } from './topic-patterns.ts'

/** Returns each member's topics, sorted by name. */
export function resolveSubscriptions(
  members: Iterable<Member>,
  topics: TopicCatalog,
  patterns: TopicPatterns,
): Map<Member, readonly TopicSummary[]> {
  const byNames = new Map<readonly string[], Map<string | null, readonly TopicSummary[]>>()
  const resolved = new Map<Member, readonly TopicSummary[]>()
  for (const member of members) {
    const { topics: names, topicPattern } = member.value
    const byPattern = byNames.getOrInsertComputed(names, () => new Map())
    const list = byPattern.getOrInsertComputed(topicPattern, () => resolve(names, topicPattern, topics, patterns))
    resolved.set(member, list)
  }
  return resolved
}

export function isSubscribed(members: Iterable<Member>, name: string, patterns: TopicPatterns): boolean {
  let lastChecked: MemberValue | null = null
  for (const { value } of members) {
    if (lastChecked !== null && lastChecked.topics === value.topics && lastChecked.topicPattern === value.topicPattern)
      continue
    lastChecked = value
    if (value.topicPattern !== null && patterns.matches(value.topicPattern).has(name)) return true
    if (sortedIncludes(value.topics, name)) return true
  }
  return false
}

/** Sorts and deduplicates topic names. Group records store them in this form. */
export function sortedNames(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort()
}

function resolve(
  names: readonly string[],
  pattern: string | null,
  topics: TopicCatalog,
  patterns: TopicPatterns,
): readonly TopicSummary[] {
  const matched = pattern === null ? null : patterns.matches(pattern)
  const all = matched === null || matched.size === 0 ? names : sortedNames([...names, ...matched])
  return all.map((name) => topics.byName.get(name)).filter((topic) => topic !== undefined)
}
