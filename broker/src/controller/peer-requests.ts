/**
 * The wire format of commands to the active controller and of its responses.
 *
 * A body is a version byte followed by JSON. Unknown fields are rejected.
 */

import * as v from '@badrap/valita'
import { StratalogError } from '@stratalog/proto'
import {
  decodeVersioned,
  encodeVersioned,
  list,
  profileSchema,
  replicaSchema,
  resultSchema,
  settingsScopeSchema,
  topicRow,
  topicSchema,
  wholeNumber,
} from '../metadata/metadata-codec.ts'
import { MetadataError } from '../metadata/metadata-error.ts'
import type { TopicImage } from '../metadata/metadata-image.ts'
import type { CommandResult } from '../metadata/metadata-records.ts'
import { securityRecordSchema } from '../metadata/security-schema.ts'
import { topicOriginSchema } from '../metadata/topic-origin.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { BrokerRegistration, Command } from './commands.ts'

/** Only the active controller issues the other commands. */
export type RemoteCommand = Exclude<Command, { type: 'found-cluster' | 'migrate-level' | 'reconcile' }>

export interface ControllerRequest {
  /** Random; the same in each retry of the command. */
  readonly commandId: string
  readonly command: RemoteCommand
  /** Validates the command and returns its result without applying it. */
  readonly validateOnly: boolean
  /** Response timeout in ms, above 0. */
  readonly timeoutMs: number
  /** Whether a non-leader may forward the request. It is forwarded at most once, to prevent loops. */
  readonly mayForward: boolean
  /** The requesting user. */
  readonly user?: string | undefined
}

export interface ControllerResponse {
  readonly clusterId: string
  /**
   * End offset of the command's records in the metadata log. If the command wrote none, the offset of the metadata
   * image against which the command was evaluated.
   */
  readonly metadataOffset: number
  readonly result: CommandResult
  /** The topic as it would be after the command. Set only with `validateOnly`. */
  readonly topic: TopicImage | null
}

const text = v.string()
const number = v.number()
const stringRecord = v.record(text)
const assignments = list(list(number)).optional()

export const registrationSchema: v.Type<BrokerRegistration> = v.object({
  brokerId: number,
  clusterId: text.nullable(),
  host: text,
  port: number,
  rack: text,
  site: text.optional(),
  peerHost: text,
  peerPort: number,
  directoryId: text,
  runs: list(text),
})

/** Checks only types. The controller's `decide...` functions validate the values and report specific errors. */
const commandSchema: v.Type<RemoteCommand> = v.union(
  v.object({
    type: v.literal('create-topic'),
    name: text,
    partitionCount: number,
    replicationFactor: number.nullable(),
    configs: stringRecord,
    assignments,
    origin: topicOriginSchema.optional(),
  }),
  v.object({ type: v.literal('ensure-offsets-topic'), partitionCount: number }),
  v.object({ type: v.literal('ensure-transactions-topic') }),
  v.object({ type: v.literal('ensure-schemas-topic') }),
  v.object({ type: v.literal('delete-topic'), name: text, topicId: text.optional() }),
  v.object({
    type: v.literal('retain-topic'),
    name: text,
    topicId: text.optional(),
    deletedAtMs: wholeNumber(0),
    expiresAtMs: wholeNumber(0),
  }),
  v.object({ type: v.literal('undelete-topic'), topicId: text, name: text }),
  v.object({ type: v.literal('purge-topic'), topicId: text, deletedAtMs: number.optional() }),
  v.object({ type: v.literal('reclaim-retained-replicas'), topicId: text, brokerId: number }),
  v.object({ type: v.literal('change-replication-factor'), name: text, replicationFactor: number }),
  v.object({ type: v.literal('alter-topic-config'), name: text, set: stringRecord, unset: list(text) }),
  v.object({ type: v.literal('add-partitions'), name: text, partitionCount: number, assignments }),
  v.object({ type: v.literal('allocate-producer-ids') }),
  v.object({
    type: v.literal('register-broker'),
    registration: registrationSchema,
    featureLevelMax: wholeNumber(1),
  }),
  v.object({ type: v.literal('upgrade-cluster'), featureLevel: number }),
  v.object({ type: v.literal('name-broker-host'), brokerId: number, hostName: text }),
  v.object({ type: v.literal('configure-broker'), brokerId: number, profile: profileSchema }),
  v.object({ type: v.literal('drain-broker'), brokerId: number, drained: v.boolean(), force: v.boolean() }),
  v.object({ type: v.literal('decommission-broker'), brokerId: number, decommissioning: v.boolean() }),
  v.object({ type: v.literal('maybe-remove-broker'), brokerId: number }),
  v.object({ type: v.literal('move-partition'), topic: text, partition: number, brokerIds: list(number) }),
  v.object({ type: v.literal('cancel-move'), topic: text, partition: number }),
  v.object({ type: v.literal('approve-promotion'), topicId: text, partition: number, target: list(replicaSchema) }),
  v.object({
    type: v.literal('complete-reassignment'),
    topicId: text,
    partition: number,
    target: list(replicaSchema),
    metadataOffset: wholeNumber(0).optional(),
  }),
  v.object({ type: v.literal('renew-replica'), topicId: text, partition: number, lost: replicaSchema }),
  v.object({ type: v.literal('change-security'), records: list(securityRecordSchema) }),
  v.object({ type: v.literal('switch-site'), site: text }),
  v.object({ type: v.literal('request-balancing') }),
  v.object({ type: v.literal('pause-balancing'), paused: v.boolean() }),
  v.object({
    type: v.literal('change-broker-settings'),
    broker: settingsScopeSchema,
    set: stringRecord,
    unset: list(text),
  }),
  v.object({
    type: v.literal('recover-controllers'),
    controllerId: number,
    survivors: list(replicaSchema),
    lostBrokerIds: list(number),
    promotedSite: text.optional(),
  }),
  v.object({ type: v.literal('promote-site'), site: text, lostBrokerIds: list(number) }),
  v.object({
    type: v.literal('recover-partitions'),
    partitions: list(
      v.object({
        topicId: text,
        partition: wholeNumber(0),
        brokerId: number,
        sourceGeneration: wholeNumber(0).nullable(),
        endOffset: wholeNumber(0),
        leaderEpoch: wholeNumber(0, 2 ** 31 - 1),
      }),
    ),
  }),
  v.object({ type: v.literal('complete-recovery') }),
  v.object({ type: v.literal('barrier') }),
)

const requestSchema: v.Type<ControllerRequest> = v.object({
  commandId: text.assert((value) => value.length >= 1 && value.length <= 64),
  command: commandSchema,
  validateOnly: v.boolean(),
  timeoutMs: wholeNumber(1),
  mayForward: v.boolean(),
  user: text.optional(),
})

const responseSchema: v.Type<ControllerResponse> = v.object({
  clusterId: text,
  metadataOffset: wholeNumber(0),
  result: resultSchema,
  topic: topicSchema.nullable(),
})

/** Sends a command to the active controller, or to a broker that forwards it. */
export const CONTROLLER_REQUEST: PeerRequestType<ControllerRequest, ControllerResponse> = {
  kind: 'controller',
  timeoutMs: 5000,
  request: {
    encode: encodeVersioned,
    decode: (bytes) => decodeBody(bytes, requestSchema, "the controller's request"),
  },
  response: {
    encode: (response) =>
      encodeVersioned({ ...response, topic: response.topic === null ? null : topicRow(response.topic) }),
    decode: (bytes) => decodeBody(bytes, responseSchema, "the controller's response"),
  },
}

function decodeBody<Value>(bytes: Buffer, schema: v.Type<Value>, description: string): Value {
  try {
    return decodeVersioned(bytes, schema, description)
  } catch (cause) {
    if (!(cause instanceof MetadataError)) throw cause
    throw new StratalogError('INVALID_REQUEST', cause.message, { cause })
  }
}
