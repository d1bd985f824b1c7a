/**
 * The framing of the Arrow IPC file format: a magic number, an IPC stream, and a footer with the schema and the
 * position of each record batch. The package flechette writes this only for a table that is entirely in memory.
 *
 * The footer is a FlatBuffers table. Its references are relative and point forward, so the stream's schema message is
 * appended to it unchanged, and the footer refers to the schema inside.
 */

/** The position of a record batch in the file. */
export interface ArrowBlock {
  readonly offset: number
  /** Including the message's prefix and padding. */
  readonly metadataBytes: number
  readonly bodyBytes: number
}

const MAGIC = Buffer.from('ARROW1')
/** The magic number, padded to 8 bytes. */
export const ARROW_FILE_HEADER: Buffer = Buffer.concat([MAGIC], 8)

const METADATA_VERSION_V5 = 4
/** The index of the field `header` in the table `Message`. */
const MESSAGE_HEADER_FIELD = 2
const BLOCK_BYTES = 24
/** The byte positions in the footer. The elements of a vector follow its length, and are aligned to 8 bytes. */
const AT = {
  root: 0,
  vtable: 4,
  table: 16,
  schemaField: 20,
  dictionariesField: 24,
  batchesField: 28,
  versionField: 32,
  dictionaries: 36,
  batches: 44,
  blocks: 48,
} as const

/**
 * Encodes everything that follows the stream's end-of-stream marker.
 * @param schemaMessage the metadata of the stream's first message, without its prefix.
 */
export function encodeArrowFooter(schemaMessage: Buffer, blocks: readonly ArrowBlock[]): Buffer {
  const head = Buffer.alloc(AT.blocks + blocks.length * BLOCK_BYTES)
  const refer = (from: number, to: number): number => head.writeUInt32LE(to - from, from)
  refer(AT.root, AT.table)
  const fields = [AT.versionField, AT.schemaField, AT.dictionariesField, AT.batchesField]
  const vtable = [AT.table - AT.vtable, AT.dictionaries - AT.table, ...fields.map((position) => position - AT.table)]
  for (const [index, entry] of vtable.entries()) head.writeUInt16LE(entry, AT.vtable + index * 2)
  head.writeInt32LE(AT.table - AT.vtable, AT.table)
  head.writeInt16LE(METADATA_VERSION_V5, AT.versionField)
  refer(AT.schemaField, head.length + schemaPosition(schemaMessage))
  refer(AT.dictionariesField, AT.dictionaries)
  refer(AT.batchesField, AT.batches)
  head.writeUInt32LE(blocks.length, AT.batches)
  for (const [index, { offset, metadataBytes, bodyBytes }] of blocks.entries()) {
    const position = AT.blocks + index * BLOCK_BYTES
    head.writeBigInt64LE(BigInt(offset), position)
    head.writeInt32LE(metadataBytes, position + 8)
    head.writeBigInt64LE(BigInt(bodyBytes), position + 16)
  }
  const length = Buffer.alloc(4)
  length.writeInt32LE(head.length + schemaMessage.length)
  return Buffer.concat([head, schemaMessage, length, MAGIC])
}

function schemaPosition(message: Buffer): number {
  const table = message.readUInt32LE(0)
  const vtable = table - message.readInt32LE(table)
  // A vtable begins with its own size and that of the table.
  const field = table + message.readUInt16LE(vtable + 4 + MESSAGE_HEADER_FIELD * 2)
  return field + message.readUInt32LE(field)
}
