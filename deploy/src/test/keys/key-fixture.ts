/** What the tests of keys share. */
import type { HistoryOptions, KeyStore } from '@stratalog/producer'

export const INDEXED: Readonly<Record<string, string>> = { 'key.index': 'true' }

/** Returns `VERSION VALUE`, or `absent`. */
export async function current(store: KeyStore, topic: string, key: string): Promise<string> {
  const record = await store.get(topic, key)
  return record === null ? 'absent' : `${record.version} ${record.value}`
}

/** Returns `VERSION VALUE` for each record. */
export async function historyOf(
  store: KeyStore,
  topic: string,
  key: string,
  options: HistoryOptions = {},
): Promise<string[]> {
  const found: string[] = []
  for await (const { version, value } of store.history(topic, key, options)) found.push(`${version} ${value}`)
  return found
}

/** Replaces the current value with a conditional append, and returns the record as {@link current} does. */
export async function replace(store: KeyStore, topic: string, key: string, value: string | null): Promise<string> {
  const ifVersion = (await store.get(topic, key))?.version ?? 'absent'
  const { baseOffset } = await store.append(topic, key, [{ value }], { ifVersion })
  return `${baseOffset} ${value}`
}

export function conflictAt(version: number | 'absent'): object {
  return { code: 'VERSION_CONFLICT', metadata: { currentVersion: String(version) } }
}
