/** Peer requests to the leader of the schema registry's partition. */
import * as v from '@badrap/valita'
import type { CommandResult, FeedCursor, FeedPage, RegistryCommand } from '@stratalog/registry/state'
import { list, wholeNumber } from '../../metadata/metadata-codec.ts'
import { jsonBody, type PeerRequestType } from '../../peer/peer-requests.ts'

const count = wholeNumber(0)
const subject = v.string()
const cursor = v.object({ feedId: v.string(), position: count })
/** Entries and schemas are validated before they are applied, by code that is loaded on first use. */
const entries = list(v.unknown())

/** Requests the changes after a cursor. */
export const SCHEMA_CHANGES: PeerRequestType<FeedCursor, FeedPage> = {
  kind: 'schema-changes',
  timeoutMs: 3000,
  request: jsonBody(cursor),
  response: jsonBody(v.object({ entries, cursor, isComplete: v.boolean() }) as v.Type<FeedPage>),
}

const command = v.union(
  v.object({
    type: v.literal('register'),
    subject,
    schema: v.unknown(),
    isNormalized: v.boolean(),
    id: count.nullable(),
    version: count.nullable(),
    basis: v.string(),
  }),
  v.object({ type: v.literal('delete-version'), subject, version: count, isPermanent: v.boolean() }),
  v.object({ type: v.literal('delete-subject'), subject, lastVersion: count, isPermanent: v.boolean() }),
  v.object({ type: v.literal('set-config'), subject: subject.nullable(), config: v.unknown() }),
  v.object({ type: v.literal('set-mode'), subject: subject.nullable(), mode: v.unknown(), isForced: v.boolean() }),
  v.object({ type: v.literal('restore'), entries }),
)

/** Changes the registry. The sender has authorized the command. */
export const SCHEMA_COMMAND: PeerRequestType<RegistryCommand, CommandResult> = {
  kind: 'schema-command',
  timeoutMs: 5000,
  request: jsonBody(command as v.Type<RegistryCommand>),
  response: jsonBody<CommandResult>(v.object({ isOutdated: v.boolean(), id: count.nullable(), versions: list(count) })),
}
