/** Fuzz targets for network input: peer frames, and gRPC requests before they reach a handler. */
import {
  AdminService,
  FetchService,
  GatheredMessage,
  GroupsService,
  InvariantError,
  isStratalogError,
  MetadataService,
  ProduceService,
  type RpcMethod,
  StratalogError,
} from '@stratalog/proto'
import { type FuzzTarget, repairBatch } from '@stratalog/proto/fuzzing'
import type { Message } from 'raft-ts'
import { CONTROLLER_REQUEST } from '../../controller/peer-requests.ts'
import { decodeFrame, encodeFrame, FRAME_PREFIX_BYTES, type PeerFrame } from '../../peer/frame-codec.ts'
import { PROTOCOL_VERSIONS } from '../../peer/protocol-version.ts'
import { FrameReader } from '../../peer/tcp/frame-reader.ts'
import { DEFAULT_REQUEST_LIMITS, decodeRequest } from '../../server/grpc/request-limits.ts'
import { dataBatch, leaderChangeBatch } from '../batches.ts'
import { appendMessage, groupOf, heartbeat } from '../raft-messages.ts'

const LIMITS = { frameBytesMax: 1024 * 1024, headerBytesMax: 1024 * 1024 } as const
const ROUTE = { from: 1, to: 2 } as const

function bytesOf(frame: PeerFrame): Buffer {
  const { head, payload } = encodeFrame(frame)
  return Buffer.concat([head, ...payload])
}

function sampleFrames(): Buffer[] {
  const group = groupOf(7, 3)
  const batches = [leaderChangeBatch(0, 1), dataBatch({ baseOffset: 1, recordCount: 3 }), dataBatch({ baseOffset: 4 })]
  const identity = {
    clusterId: 'cluster',
    brokerId: 1,
    directoryId: 'folder',
    runs: ['one'],
    registeredAt: 5,
    foundingId: 'f',
    version: '0.1.0',
    featureLevelMax: 6,
  }
  const messages: Message<Buffer>[] = [
    appendMessage(group, ROUTE, batches, { prev: 0, prevTerm: 0, term: 1 }),
    heartbeat(group, ROUTE),
  ]
  return [
    bytesOf({
      kind: 'hello',
      hello: { versions: PROTOCOL_VERSIONS, channel: 'bulk', identity, address: { host: 'b1', port: 9401 } },
    }),
    bytesOf({ kind: 'refusal', reason: 'no', code: 'BUSY' }),
    bytesOf({ kind: 'raft', messages }),
    bytesOf({ kind: 'request', id: 4, request: 'controller', body: Buffer.from('{}') }),
    bytesOf({ kind: 'error', id: 4, error: new StratalogError('OVERLOADED') }),
    bytesOf({ kind: 'announcement', announcement: 'leaders', body: Buffer.from('[]') }),
    bytesOf({ kind: 'ping' }),
  ]
}

const peerFrames: FuzzTarget = {
  name: 'network/peer-frame',
  samples: sampleFrames,
  parse: (input) => {
    const reader = new FrameReader(LIMITS, (header, payload) => decodeFrame(header, payload).kind === 'frame')
    return reader.push(input)
  },
  isRefusal: () => false,
  // Correct the length prefixes. If the payload looks like a record batch, correct its CRC too.
  repair: (input) => {
    if (input.length < FRAME_PREFIX_BYTES) return input
    input.writeUInt32BE(input.length - 4, 0)
    const headerBytes = Math.min(input.readUInt32BE(4), input.length - FRAME_PREFIX_BYTES)
    input.writeUInt32BE(headerBytes, 4)
    repairBatch(input.subarray(FRAME_PREFIX_BYTES + headerBytes))
    return input
  },
}

const isInvalidRequest = (error: unknown): boolean => isStratalogError(error, 'INVALID_REQUEST')

const controllerRequests: FuzzTarget = {
  name: 'network/controller-request',
  samples: () => {
    const request = { commandId: 'c1', validateOnly: false, timeoutMs: 1_000, mayForward: true } as const
    const topic = { name: 'orders', partitionCount: 3, replicationFactor: 1, configs: { 'retention.ms': '5' } }
    return [
      CONTROLLER_REQUEST.request.encode({ ...request, command: { type: 'create-topic', ...topic } }),
      CONTROLLER_REQUEST.request.encode({ ...request, command: { type: 'barrier' } }),
    ]
  },
  parse: CONTROLLER_REQUEST.request.decode,
  isRefusal: isInvalidRequest,
}

const controllerResponses: FuzzTarget = {
  name: 'network/controller-answer',
  samples: () => [
    CONTROLLER_REQUEST.response.encode({
      clusterId: 'c',
      metadataOffset: 5,
      result: { topicId: 'ab'.repeat(16) },
      topic: null,
    }),
  ],
  parse: CONTROLLER_REQUEST.response.decode,
  isRefusal: isInvalidRequest,
}

type AnyMethod = RpcMethod<never, unknown, never, unknown>
const METHODS = [ProduceService, FetchService, MetadataService, AdminService, GroupsService].flatMap(
  (service) => Object.values(service) as unknown as AnyMethod[],
)

/** Fuzzes the decoding of gRPC requests. The first byte of an input selects the method. */
const grpcRequests: FuzzTarget = {
  name: 'network/grpc-request',
  samples: () => {
    const fields = { topic: 'orders', name: 'orders', partition: 1, groupId: 'g', configs: { a: 'b' }, records: [{}] }
    return METHODS.map(({ requestSerialize }, index) => {
      const bytes = requestSerialize(fields as never)
      return Buffer.concat([Buffer.of(index), bytes instanceof GatheredMessage ? bytes.toBuffer() : bytes])
    })
  },
  parse: (input) => {
    const method = METHODS[(input[0] ?? 0) % METHODS.length]!
    const bytes = input.subarray(1)
    return decodeRequest<unknown>(method, bytes, DEFAULT_REQUEST_LIMITS).request
  },
  // The server turns any decoder exception into INVALID_REQUEST, so this target looks only for hangs and memory leaks.
  isRefusal: (error) => error instanceof Error && !(error instanceof InvariantError),
}

export const networkTargets: readonly FuzzTarget[] = [peerFrames, controllerRequests, controllerResponses, grpcRequests]
