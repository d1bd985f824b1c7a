/**
 * Encodes and decodes the frames that brokers exchange.
 *
 * ```
 *  uint32  bytes that follow: 4 + header + payload
 *  uint32  bytes of the header
 *  header  stratalog.v1.PeerFrame, protobuf
 *  payload batches of the messages, or the body of a request, a response or an announcement
 * ```
 * The payload is never copied.
 */
import {
  fromErrorDetail,
  InvariantError,
  invariant,
  messageOf,
  type StratalogError,
  stratalog,
  toErrorDetail,
} from '@stratalog/proto'
import type { Message } from 'raft-ts'
import { BROKER_ID_MAX } from '../replication/raft-ids.ts'
import { enableRefCounting } from '../runtime/frame-memory.ts'
import { assertWellFormed, MalformedFrame } from './malformed-frame.ts'
import { decodeMessages, encodeMessages } from './message-codec.ts'
import type { PeerAddress, PeerIdentity } from './peer-network.ts'
import { agreedVersion, PROTOCOL_VERSIONS, type ProtocolVersions } from './protocol-version.ts'

export const FRAME_PREFIX_BYTES = 8

export type ChannelKind = 'control' | 'bulk' | 'request'

/** The first frame that each side sends on a connection. `channel` is null in the hello of the accepting side. */
export interface Hello {
  readonly versions: ProtocolVersions
  readonly channel: ChannelKind | null
  readonly identity: PeerIdentity
  /** Address at which other brokers reach the sender; null if it advertises none. */
  readonly address: PeerAddress | null
}

export type PeerFrame =
  | { readonly kind: 'hello'; readonly hello: Hello }
  /** The sender rejects the connection. `code` is an error name, or empty. */
  | { readonly kind: 'refusal'; readonly reason: string; readonly code: string }
  | { readonly kind: 'raft'; readonly messages: readonly Message<Buffer>[] }
  | { readonly kind: 'request'; readonly id: number; readonly request: string; readonly body: Buffer }
  /** The successful response to the request with this `id`. */
  | { readonly kind: 'answer'; readonly id: number; readonly body: Buffer }
  | { readonly kind: 'error'; readonly id: number; readonly error: StratalogError }
  | { readonly kind: 'announcement'; readonly announcement: string; readonly body: Buffer }
  | { readonly kind: 'ping' }
  | { readonly kind: 'pong' }

/** An encoded frame: `head` is the prefix and header; `payload` holds the caller's Buffers. */
export interface EncodedFrame {
  readonly head: Buffer
  readonly payload: readonly Buffer[]
  readonly sizeBytes: number
}

export type DecodedFrame =
  | { readonly kind: 'frame'; readonly frame: PeerFrame }
  /** The header has no field that this release knows: it is corrupt, or comes from a newer release. */
  | { readonly kind: 'unknown' }
  /** `reason` describes the defect, for the log. */
  | { readonly kind: 'malformed'; readonly reason: string }

type Header = stratalog.v1.PeerFrame.$Properties

/** Encodes a frame. Its Buffers are not copied, so they must not change until they are sent. */
export function encodeFrame(frame: PeerFrame): EncodedFrame {
  const { header, payload } = partsOf(frame)
  const bytes = stratalog.v1.PeerFrame.encode(header).finish()
  let payloadBytes = 0
  for (const chunk of payload) payloadBytes += chunk.length
  const head = Buffer.allocUnsafe(FRAME_PREFIX_BYTES + bytes.length)
  const lengthBytes = 4 + bytes.length + payloadBytes
  invariant(lengthBytes <= 0xffff_ffff, 'the frame is too large for its length field')
  head.writeUInt32BE(lengthBytes, 0)
  head.writeUInt32BE(bytes.length, 4)
  head.set(bytes, FRAME_PREFIX_BYTES)
  return { head, payload, sizeBytes: head.length + payloadBytes }
}

/** Decodes a frame; its Buffers are views of the input. Never throws on malformed input. */
export function decodeFrame(header: Buffer, payload: Buffer): DecodedFrame {
  try {
    const frame = frameOf(stratalog.v1.PeerFrame.decode(header), payload)
    return frame === null ? { kind: 'unknown' } : { kind: 'frame', frame }
  } catch (error) {
    if (error instanceof InvariantError) throw error
    const reason = messageOf(error)
    return { kind: 'malformed', reason: error instanceof MalformedFrame ? reason : `its header is corrupt: ${reason}` }
  }
}

/**
 * Starts reference counting for a frame that contains only appends, so that its memory is freed once its batches are
 * written. Other frames are left to the garbage collector, because their messages may refer to the header's memory.
 *
 * @param payload the frame's payload, in memory that nothing else uses.
 */
export function startRefCounting(frame: PeerFrame, payload: Buffer): void {
  if (frame.kind !== 'raft' || frame.messages.some(({ type }) => type !== 'append')) return
  enableRefCounting(payload, payload.length)
}

interface FrameParts {
  readonly header: Header
  readonly payload: readonly Buffer[]
}

const NO_PAYLOAD: readonly Buffer[] = []

function partsOf(frame: PeerFrame): FrameParts {
  switch (frame.kind) {
    case 'hello':
      return { header: { hello: helloFields(frame.hello) }, payload: NO_PAYLOAD }
    case 'refusal':
      return { header: { refusal: { reason: frame.reason, code: frame.code } }, payload: NO_PAYLOAD }
    case 'raft': {
      const { fields, payload } = encodeMessages(frame.messages)
      return { header: { raft: { messages: fields } }, payload }
    }
    case 'request':
      return { header: { request: { id: frame.id, kind: frame.request } }, payload: bodyOf(frame) }
    case 'answer':
      return { header: { response: { id: frame.id } }, payload: bodyOf(frame) }
    case 'error':
      return { header: { response: { id: frame.id, error: toErrorDetail(frame.error) } }, payload: NO_PAYLOAD }
    case 'announcement':
      return { header: { news: { kind: frame.announcement } }, payload: bodyOf(frame) }
    case 'ping':
      return { header: { ping: {} }, payload: NO_PAYLOAD }
    case 'pong':
      return { header: { pong: {} }, payload: NO_PAYLOAD }
    default:
      return unknownKind(frame)
  }
}

function bodyOf({ body }: { readonly body: Buffer }): readonly Buffer[] {
  return body.length === 0 ? NO_PAYLOAD : [body]
}

/** Returns null if the header has no known field. */
function frameOf(header: Header, payload: Buffer): PeerFrame | null {
  const { raft, request, response, news } = header
  if (raft) return { kind: 'raft', messages: decodeMessages(raft.messages ?? [], payload) }
  if (request) return { kind: 'request', id: request.id ?? 0, request: request.kind ?? '', body: payload }
  if (response?.error) {
    assertWellFormed(payload.length === 0, 'an error with a payload')
    return { kind: 'error', id: response.id ?? 0, error: fromErrorDetail(response.error) }
  }
  if (response) return { kind: 'answer', id: response.id ?? 0, body: payload }
  if (news) return { kind: 'announcement', announcement: news.kind ?? '', body: payload }
  const frame = payloadlessFrameOf(header)
  assertWellFormed(frame === null || payload.length === 0, () => `unexpected payload of ${payload.length} bytes`)
  return frame
}

function payloadlessFrameOf({ hello, refusal, ping, pong }: Header): PeerFrame | null {
  if (ping) return { kind: 'ping' }
  if (pong) return { kind: 'pong' }
  if (hello) return { kind: 'hello', hello: helloOf(hello) }
  if (refusal) return { kind: 'refusal', reason: refusal.reason ?? '', code: refusal.code ?? '' }
  return null
}

const CHANNELS: readonly (readonly [ChannelKind, stratalog.v1.PeerChannel])[] = [
  ['control', stratalog.v1.PeerChannel.PEER_CHANNEL_CONTROL],
  ['bulk', stratalog.v1.PeerChannel.PEER_CHANNEL_BULK],
  ['request', stratalog.v1.PeerChannel.PEER_CHANNEL_REQUEST],
]

function helloFields({ versions, channel, identity, address }: Hello): stratalog.v1.PeerHello.$Properties {
  const { clusterId, brokerId, directoryId, runs, registeredAt, version, featureLevelMax, listeners } = identity
  const channelNumber = CHANNELS.find(([name]) => name === channel)?.[1] ?? 0
  return {
    protocolVersion: versions.lowest,
    protocolVersionMax: versions.highest,
    channel: channelNumber,
    clusterId: clusterId ?? '',
    brokerId,
    directoryId,
    version,
    foundingId: identity.foundingId ?? '',
    runs: [...runs],
    registeredAt: registeredAt ?? 0,
    featureLevelMax,
    listeners: [...(listeners ?? [])].map(([name, { host, port }]) => ({ name, host, port })),
    ...(address === null ? {} : { host: address.host, port: address.port }),
  }
}

/**
 * Decodes a hello. If the brokers have no protocol version in common, the fields are not validated, because the hello
 * will be rejected anyway.
 */
function helloOf(fields: stratalog.v1.PeerHello.$Properties): Hello {
  const lowest = fields.protocolVersion ?? 0
  const versions = { lowest, highest: Math.max(lowest, fields.protocolVersionMax ?? 0) }
  const brokerId = fields.brokerId ?? 0
  const runs = fields.runs ?? []
  const registeredAt = fields.registeredAt ?? 0
  if (agreedVersion(PROTOCOL_VERSIONS, versions) !== null) {
    assertWellFormed(Number.isSafeInteger(registeredAt) && registeredAt >= 0, () => `registered at ${registeredAt}`)
    assertWellFormed(brokerId <= BROKER_ID_MAX, () => `broker id ${brokerId}`)
    // `runs` has an id for each recent start of the broker, including the current one (see PeerIdentity).
    assertWellFormed(runs.length > 0, () => 'no runs')
    assertWellFormed((fields.port ?? 0) <= 0xffff, () => `port ${fields.port}`)
  }
  const { clusterId, directoryId, version, host, port } = fields
  return {
    versions,
    channel: CHANNELS.find(([, number]) => number === fields.channel)?.[0] ?? null,
    identity: {
      clusterId: clusterId ? clusterId : null,
      foundingId: fields.foundingId ? fields.foundingId : null,
      brokerId,
      directoryId: directoryId ?? '',
      runs: [...runs],
      registeredAt: registeredAt === 0 ? null : registeredAt,
      version: version ?? '',
      featureLevelMax: fields.featureLevelMax ?? 0,
      ...(fields.listeners?.length ? { listeners: new Map(fields.listeners.map(listenerOf)) } : {}),
    },
    address: host && port ? { host, port } : null,
  }
}

function listenerOf(listener: stratalog.v1.PeerClientListener.$Properties): readonly [string, PeerAddress] {
  const { name, host, port } = listener as stratalog.v1.PeerClientListener
  assertWellFormed(
    name !== '' && host !== '' && port > 0 && port <= 0xffff,
    () => `a listener ${name} at ${host}:${port}`,
  )
  return [name, { host, port }]
}

function unknownKind(frame: never): never {
  invariant(false, () => `no wire format for a frame ${JSON.stringify(frame)}`)
}
