/**
 * Encodes the key of a Raft group, `raft/<topic id>-<partition>`, as a 16-byte topic id and a partition number.
 *
 * Consecutive messages in a frame usually belong to the same topic, so the topic id is sent only when it changes.
 */
import { invariant } from '@stratalog/proto'
import type { GroupId } from 'raft-ts'

const PREFIX = 'raft/'
const TOPIC_ID_BYTES = 16
const TOPIC_ID_END = PREFIX.length + 2 * TOPIC_ID_BYTES
/** Partitions are int32 >= 0. */
const PARTITION_MAX = 0x7fff_ffff

/** The fields of a message that identify its group. `topicId` is omitted if the previous message has the same one. */
export interface GroupFields {
  topicId?: Uint8Array | null
  partition?: number | null
}

/**
 * The topic id that was converted last, in both forms. Most frames are small and belong to the same topic as the
 * previous one, and converting between hex digits and bytes is the slowest step of encoding them.
 */
let lastTopicId: { readonly hex: string; readonly bytes: Buffer } = { hex: '', bytes: Buffer.alloc(0) }

function bytesOfTopicId(hex: string): Buffer {
  if (hex !== lastTopicId.hex) lastTopicId = { hex, bytes: Buffer.from(hex, 'hex') }
  return lastTopicId.bytes
}

function hexOfTopicId(topicId: Uint8Array): string {
  const known = lastTopicId.bytes
  let isKnown = known.length === topicId.length
  for (let i = 0; isKnown && i < known.length; i++) isKnown = known[i] === topicId[i]
  if (!isKnown) {
    const bytes = Buffer.from(topicId)
    lastTopicId = { hex: bytes.toString('hex'), bytes }
  }
  return lastTopicId.hex
}

/** Encodes the group keys of one frame. */
export class GroupKeyWriter {
  #topicId = ''

  /**
   * Writes the group's topic id and partition into `fields`.
   * @param group a key from `groupKey`; anything else violates an invariant.
   */
  write(group: GroupId, fields: GroupFields): void {
    invariant(typeof group === 'string' && group.startsWith(PREFIX), () => `group ${group} is not a partition's`)
    const topicId = group.slice(PREFIX.length, TOPIC_ID_END)
    const partition = Number(group.slice(TOPIC_ID_END + 1))
    invariant(
      group[TOPIC_ID_END] === '-' && isPartition(partition),
      () => `group ${group} is not raft/<32 hex digits>-<partition>`,
    )
    fields.partition = partition
    if (topicId === this.#topicId) return
    const bytes = bytesOfTopicId(topicId)
    invariant(bytes.length === TOPIC_ID_BYTES, () => `topic id ${topicId} is not 32 hex digits`)
    this.#topicId = topicId
    fields.topicId = bytes
  }
}

/** Decodes the group keys of one frame. */
export class GroupKeyReader {
  #prefix: string | null = null

  /** @returns null when the fields name no group. */
  read(topicId: Uint8Array, partition: number): string | null {
    if (topicId.length !== 0) {
      if (topicId.length !== TOPIC_ID_BYTES) return null
      this.#prefix = `${PREFIX}${hexOfTopicId(topicId)}-`
    }
    return this.#prefix === null || !isPartition(partition) ? null : this.#prefix + partition
  }
}

function isPartition(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= PARTITION_MAX
}
