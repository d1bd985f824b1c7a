/** Matches the table names in a query with topics. DuckDB ignores the case of names, but topic names do not. */
import { isTopicId } from '@stratalog/bucket'
import { nearestName, StratalogError } from '@stratalog/proto'
import { queryFailed } from '../engine.ts'
import type { TopicSource } from './topic-data.ts'

const LISTED_NAMES_MAX = 10

/** Prefers the exact name. Returns null if no topic matches. Errors: QUERY_FAILED if the name is ambiguous. */
export async function findTopic(source: TopicSource, name: string): Promise<string | null> {
  const matches = await topicsIgnoringCase(source, name)
  if (matches.includes(name) || (source.acceptsIds && isTopicId(name))) return name
  if (matches.length <= 1) return matches[0] ?? null
  throw queryFailed(`${name} is ambiguous: there are the topics ${matches.join(' and ')}`, 'Use the exact name.')
}

export async function topicsIgnoringCase(source: TopicSource, name: string): Promise<string[]> {
  return (await source.names()).filter((topic) => topic.toLowerCase() === name.toLowerCase()).sort()
}

/** Returns the topics in order of name, except internal ones. */
export async function listedTopics(source: TopicSource): Promise<string[]> {
  return (await source.names()).filter((name) => !name.startsWith('__')).sort()
}

export function caseConflict(topics: readonly string[]): StratalogError {
  return queryFailed(
    `the topics ${topics.join(' and ')} cannot be used together, because SQL ignores the case of names`,
    `Copy one in a statement of its own: CREATE TABLE copied AS FROM "${topics[0]}";`,
  )
}

export async function unknownTopic(source: TopicSource, name: string): Promise<StratalogError> {
  const names = await listedTopics(source)
  const nearest = nearestName(name, names)
  const more = names.length > LISTED_NAMES_MAX ? ', and others that `SHOW TABLES` lists' : ''
  const list =
    names.length === 0
      ? 'There are no topics.'
      : `The topics are ${names.slice(0, LISTED_NAMES_MAX).join(', ')}${more}.`
  const hint = nearest === null ? list : `Did you mean "${nearest}"?`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `there is no topic ${name}`, { topic: name, hint })
}
