/** The input of the programs in `bench/programs/schemas`. */
import type { SchemaType } from '@stratalog/registry'

/** A value in a form that is independent of the format and the language. */
export interface Order {
  /** A long, in decimal. */
  readonly id: string
  /** The name in the referenced type. */
  readonly customer: string
  /** Milliseconds since 1970. */
  readonly placedAt: number
  /** A decimal with two fractional digits. */
  readonly total: string
  /** Absent in the first version of the schema. */
  readonly note?: string
}

export interface OrderSchema {
  readonly schema: string
  readonly reference: { readonly name: string; readonly subject: string; readonly schema: string }
  /** Holds the Protobuf schema as `order.proto`, with its import, for clients that need a compiler. */
  readonly directory: string
}

export interface JobRecord extends OrderSchema {
  readonly order: Order
  /** Selects the Protobuf message `shop.Archive.Entry` instead of `shop.Order`. */
  readonly isNested: boolean
  /** Puts the schema's GUID into a header, instead of its id before the payload. */
  readonly isIdInHeader: boolean
}

export interface Job {
  readonly brokers: string
  readonly registryUrls: readonly string[]
  readonly topic: string
  readonly schemaType: SchemaType
  /** The mode `admin` gets only schemas: two versions, and an incompatible one. */
  readonly records: readonly (JobRecord | OrderSchema)[]
}
