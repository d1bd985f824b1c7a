/** The interface that the generated code implements for each message. */
import type { KafkaReader } from './reader.ts'
import type { KafkaWriter, Pieces } from './writer.ts'

/**
 * A message as it is given to an encoder. An omitted field takes its default, and bytes may be given in pieces.
 *
 * 64-bit integers must be safe integers. Kafka uses the largest and smallest int64 for "no limit"; these are written
 * as Infinity and -Infinity.
 * UUIDs are 32 hexadecimal digits, {@link NO_UUID} if there is none.
 */
export type Draft<Value> = Value extends Uint8Array
  ? Pieces
  : Value extends readonly (infer Item)[]
    ? readonly Draft<Item>[]
    : Value extends object
      ? { readonly [Key in keyof Value]?: Draft<Value[Key]> }
      : Value

export interface MessageType<Message> {
  readonly name: string
  readonly versions: VersionRange
  /** Versions with the compact encoding and tagged fields; null = none. */
  readonly flexible: VersionRange | null
  /** Errors: KafkaMessageError. */
  read(reader: KafkaReader, version: number): Message
  /** Errors: KafkaMessageError for a field that this version does not have, unless it may be ignored. */
  write(writer: KafkaWriter, version: number, message: Draft<Message>): void
}

/** The first and last version, both inclusive. */
export type VersionRange = readonly [number, number]

/** A request type and its response type. */
export interface Api<Request, Response> {
  readonly key: number
  readonly name: string
  readonly request: MessageType<Request>
  readonly response: MessageType<Response>
}

/** Whether the range includes the version. A null range includes none. */
export function isIn(range: VersionRange | null, version: number): boolean {
  return range !== null && version >= range[0] && version <= range[1]
}

export const NO_UUID = '00000000000000000000000000000000'
