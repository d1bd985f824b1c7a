/**
 * Positions of the header fields of a RecordBatch v2.
 *
 * ```
 *  0 baseOffset int64            21 attributes int16           43 producerId int64
 *  8 batchLength int32           23 lastOffsetDelta int32      51 producerEpoch int16
 * 12 partitionLeaderEpoch int32  27 baseTimestamp int64        53 baseSequence int32
 * 16 magic int8 = 2              35 maxTimestamp int64         57 recordCount int32
 * 17 crc uint32                                                61 records
 * ```
 * All integers are big endian. batchLength counts from byte 12 to the end; crc is CRC-32C of byte 21 to the end, so
 * baseOffset and partitionLeaderEpoch can be stamped without a new CRC.
 * Source: Kafka DefaultRecordBatch; docs/log-format.md "RecordBatch v2".
 */

export const RECORD_BATCH_OVERHEAD_BYTES = 61
/** The size of the fields baseOffset and batchLength. The value of batchLength excludes these bytes. */
export const LOG_OVERHEAD_BYTES = 12
export const RECORD_BATCH_MAGIC = 2
/** The maximum size of a batch, which no setting can raise. A larger size on the wire or on disk is corruption. */
export const BATCH_BYTES_MAX: number = 256 * 1024 * 1024
/** Marks a missing timestamp, as in batches from other clients. Decoders keep it as -1 instead of null. */
export const NO_TIMESTAMP = -1
/** The leader epoch of a batch that no leader has stamped yet. */
export const NO_LEADER_EPOCH = -1

export const BASE_OFFSET_POSITION = 0
export const BATCH_LENGTH_POSITION = 8
export const LEADER_EPOCH_POSITION = 12
export const MAGIC_POSITION = 16
export const CRC_POSITION = 17
export const ATTRIBUTES_POSITION = 21
export const LAST_OFFSET_DELTA_POSITION = 23
export const BASE_TIMESTAMP_POSITION = 27
export const MAX_TIMESTAMP_POSITION = 35
export const PRODUCER_ID_POSITION = 43
export const PRODUCER_EPOCH_POSITION = 51
export const BASE_SEQUENCE_POSITION = 53
export const RECORD_COUNT_POSITION = 57

/** attributes bits 0-2: codec. */
export const CODEC_MASK = 0x07
/** attributes bit 3: timestamps are the leader's append time. */
export const APPEND_TIME_BIT = 0x08
/** attributes bit 4: part of a transaction. */
export const TRANSACTIONAL_BIT = 0x10
/** attributes bit 5: control batch. */
export const CONTROL_BIT = 0x20
/**
 * attributes bit 7 (a Stratalog extension): compaction has removed tombstones that were not superseded by a later
 * record.
 */
export const TOMBSTONES_REMOVED_BIT = 0x80
