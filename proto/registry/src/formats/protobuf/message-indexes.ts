/** Maps between messages and the message indexes that precede a payload. */
import { allMessages, fullName, localName, type Message, type ProtoFile, type Scope } from './schema/model.ts'
import type { Pool } from './schema/pool.ts'

/** The file whose messages the indexes denote. A file that only re-exports one other file stands for that file. */
export function indexedFile(file: ProtoFile, pool: Pool): ProtoFile {
  const chain = new Set([file])
  let last = file
  for (last of chain) {
    const exported = last.imports.filter(({ modifier }) => modifier === 'public')
    const isWrapper = last.messages.length === 0 && last.enums.length === 0 && exported.length === 1
    const next = isWrapper ? pool.files.get(exported[0]!.path) : undefined
    if (next !== undefined) chain.add(next)
  }
  return last
}

/**
 * Clients disagree on whether map entries count: those for Java and Python count the entries of their descriptor, and
 * the one for JavaScript does not. The registered schema decides, as in Confluent's deserializer for Java. An entry is
 * never a record, so an index that denotes one was counted in another way: without the entries, or else with entries
 * that precede the declared messages.
 */
export function messageAt(file: ProtoFile, indexes: readonly number[]): Message | null {
  let message: Message | undefined
  for (const index of indexes.length === 0 ? [0] : indexes) {
    const { messages }: Scope = message ?? file
    message = messages[index]
    if (message?.isMapEntry) {
      const declared: Message[] = messages.filter((each) => !each.isMapEntry)
      message = declared[index] ?? declared[index - (messages.length - declared.length)]
    }
    if (message === undefined) return null
  }
  return message ?? null
}

/** Accepts a full name, a name without the package, or the simple name of a nested message if it is unique. */
export function indexesOf(file: ProtoFile, name: string): number[] | null {
  const messages = allMessages(file).filter((message) => !message.isMapEntry)
  const bySimpleName = messages.filter((message) => message.name === name)
  const found =
    messages.find((message) => fullName(message) === name.replace(/^\./, '')) ??
    messages.find((message) => localName(message) === name) ??
    (bySimpleName.length === 1 ? bySimpleName[0] : undefined)
  if (found === undefined) return null
  const indexes: number[] = []
  for (let each: Message | null = found; each !== null; each = each.parent) {
    indexes.unshift((each.parent ?? file).messages.indexOf(each))
  }
  return indexes
}
