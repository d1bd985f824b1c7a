/** The types of decoded records and of values to encode. Importing them loads no schema code. */
import type { LogRecord } from '@stratalog/proto/records'
import type { SchemaKey } from '@stratalog/registry'
import type { DecodedJson } from '@stratalog/registry/decoded-json'
import type { RegistryCaller, VersionSelector } from '../registry-parts.ts'

/** Only `unavailable` is transient. `unknown_schema` often means binary data that begins like a schema id. */
export type FailureCause = 'unknown_schema' | 'not_authorized' | 'unavailable' | 'invalid' | 'limit'

export interface DecodeFailure {
  readonly cause: FailureCause
  readonly reason: string
}

/** A decoded key or value that is only passed on, and so need never become a string. */
export class DecodedBytes implements DecodedJson {
  readonly bytes: Buffer
  readonly message: string | null
  readonly schemaKey: SchemaKey

  constructor(bytes: Buffer, message: string | null, schemaKey: SchemaKey) {
    this.bytes = bytes
    this.message = message
    this.schemaKey = schemaKey
  }

  get text(): string {
    return this.bytes.toString()
  }
}

export type PartDecoding = DecodedJson | DecodeFailure

/** `sent` gives {@link DecodedBytes}, which keep their whole chunk in memory. `compared` gives what filters need. */
export type DecodingUse = 'sent' | 'compared'

export interface DecodedRecord extends LogRecord {
  /** Absent if the key names no schema, or was not decoded. Likewise for the value. */
  readonly decodedKey?: PartDecoding | undefined
  readonly decodedValue?: PartDecoding | undefined
}

/** A client that reads or writes the records of one topic. */
export interface TopicCaller {
  readonly caller: RegistryCaller
  readonly topic: string
}

export type SchemaSelector =
  { readonly key: SchemaKey } | { readonly subject: string; readonly version: VersionSelector }

export interface ValueToEncode {
  /** Valid JSON. */
  readonly text: string
  readonly schema: SchemaSelector
  /** The name of a Protobuf message; null for the first. */
  readonly message: string | null
  /** The value's position in the request, for error messages. */
  readonly location: string
}

export interface EncodedValue {
  /** The schema id or GUID, and Protobuf's message indexes. */
  readonly prefix: Buffer
  readonly payload: Buffer
}
