/** Conversions between the protocol's job messages and the values that applications use. */
import { headerList, type RecordHeaders } from '@stratalog/producer'
import { bufferOf, JOB_HEADERS, type stratalog } from '@stratalog/proto'
import type { RecordBytes, RecordHeader } from '@stratalog/proto/records'

/** The broker sends every job with its `delivery`. */
export type JobMessage = stratalog.v1.Job
export type JobDelivery = stratalog.v1.JobDelivery
export type JobOutcome = Omit<stratalog.v1.JobResult.$Properties, 'delivery'>

/** Returns a job's id, which consists of its partition and offset. */
export function idOf({ partition, offset }: { readonly partition: number; readonly offset: number | null }): string {
  return `${partition}@${offset ?? 0}`
}

/** Returns the job's attempt number. The broker omits `countedAttempts` if it equals the number of deliveries. */
export function attemptOf({ countedAttempts, delivery }: JobMessage): number {
  return countedAttempts ?? delivery!.attempt
}

export function bytesOf(content: RecordBytes | undefined): Uint8Array | null {
  return typeof content === 'string' ? Buffer.from(content) : (content ?? null)
}

export function headersOf(messages: readonly stratalog.v1.JobHeader[]): RecordHeader[] {
  return messages.map(({ key, value }) => ({ key, value: bufferOf(value) }))
}

export function headerMessages(headers: RecordHeaders | undefined): { key: string; value: Uint8Array | null }[] {
  return (headerList(headers) ?? []).map(({ key, value }) => ({ key, value: bytesOf(value) }))
}

/** The value of the last header with this name. */
export function headerText(headers: readonly RecordHeader[], name: string): string | null {
  return headers.findLast(({ key }) => key === name)?.value?.toString() ?? null
}

/** Returns the id that the producer gave to the job or to its schedule; null if there is none. */
export function putIdOf(headers: readonly RecordHeader[]): string | null {
  return headers.length === 0 ? null : headerText(headers, JOB_HEADERS.putId)
}
